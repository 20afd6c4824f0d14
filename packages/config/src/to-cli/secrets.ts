import type { Path, Registry } from "@mqb/core";
import { findTokens, percentDecode } from "@mqb/core/plugin";
import { type Environment, substitute } from "../document/substitute.ts";
import { keyOfPath } from "../fields/coerce.ts";
import type { Schemas } from "../fields/schemas.ts";
import { walkRoute } from "../fields/walk.ts";
import { findEscaped } from "../redact/forms.ts";
import { isSecretName, mayBeSecretName } from "../redact/secret-names.ts";
import { redactUri } from "../redact/uri.ts";
import { nonStandardPasswords, type Range, userInfos } from "../redact/user-info.ts";

const REFERENCE_ONLY = /^(?:(?:Bearer|Basic)(?: |%20))?\$(?:\{\w+\}|\{file:[^{}]+\}|[A-Za-z_]\w*)$/;

/** Replaces secrets with variables and records their values. */
export class SecretVariables {
  readonly values = new Map<string, string>();
  private readonly environment: Environment;
  private readonly known: readonly string[];
  private readonly names: ReadonlyMap<string, string>;

  /**
   * @param known Values that are secret in any field.
   * @param names Existing variables by their values. They are preferred to generated ones.
   */
  constructor(environment: Environment, known: readonly string[] = [], names: ReadonlyMap<string, string> = new Map()) {
    this.environment = environment;
    this.known = known;
    this.names = names;
  }

  /**
   * Copies the route configuration at `at`, with `replace(name)` in place of `marked` paths, members with secret names
   * and URL passwords. Strings that look like variable references are replaced too, so that they are not substituted
   * twice.
   */
  hide(
    config: unknown,
    marked: ReadonlySet<string>,
    name: string,
    replace: (variable: string) => string,
    at: Path = [],
  ): unknown {
    const visit = (value: unknown, path: Path, isSecret: boolean): unknown => {
      const secret = isSecret || marked.has(keyOfPath(path));
      if (typeof value === "string") return this.text(value, [name, ...path], secret, replace);
      if (secret && (typeof value === "number" || typeof value === "bigint"))
        return replace(this.variable([name, ...path], String(value)));
      if (Array.isArray(value)) return value.map((item: unknown, at) => visit(item, [...path, at], secret));
      if (typeof value !== "object" || value === null) return value;
      return Object.fromEntries(
        Object.entries(value).map(([key, member]) => [
          key,
          visit(member, [...path, key], secret || (isSecretName(key) && typeof member !== "boolean")),
        ]),
      );
    };
    return visit(config, at, false);
  }

  private text(text: string, path: Path, isSecret: boolean, replace: (variable: string) => string): string {
    if (text === "") return text;
    const changed = substitute(text, (name) => this.environment[name]).text !== text;
    const [, scheme, credential = ""] = /^(Bearer|Basic) (.+)$/.exec(text) ?? [];
    if (this.names.has(credential)) return `${scheme} ${replace(this.variable(path, credential))}`;
    if (isSecret || changed) return replace(this.variable(path, text));
    return this.inUri(text, path, replace);
  }

  /** Replaces only the secret parts of a text, such as the password of a URL. */
  inUri(text: string, path: Path, replace: (variable: string) => string): string {
    const parts: string[] = [];
    let at = 0;
    for (const { name, from, to } of secretsIn(text, this.known)) {
      if (from < at) continue;
      // A variable was encoded when it was inserted, and will be again.
      const written = text.slice(from, to);
      const value = this.names.has(percentDecode(written)) ? percentDecode(written) : written;
      parts.push(text.slice(at, from), replace(this.variable([...path, name], value)));
      at = to;
    }
    return parts.join("") + text.slice(at);
  }

  /** Avoid the `MQB__` prefix, which denotes an override. */
  private variable(path: Path, value: string): string {
    const generated =
      `MQB_SECRET_${path.map((part) => String(part).replace(/[^A-Za-z0-9]/g, "_")).join("_")}`.toUpperCase();
    const base = this.names.get(value) ?? generated;
    for (let count = 1; ; count++) {
      const name = count === 1 ? base : `${base}_${count}`;
      const known = this.values.get(name);
      if (known === undefined) this.values.set(name, value);
      if (known === undefined || known === value) return name;
    }
  }
}

/** The ranges of passwords, tokens and secret parameters, in order. */
function secretsIn(text: string, known: readonly string[]): (Range & { readonly name: string })[] {
  const standard = userInfos(text).map(({ start, user, end }) => ({
    from: user === undefined ? start : start + user.length + 1,
    to: end,
  }));
  const passwords = [...standard, ...nonStandardPasswords(text)].map((entry) => ({ ...entry, name: "password" }));
  const params = text.includes("://") || /^\S*\?/.test(text) ? paramsWithSecrets(text, known) : [];
  const tokens = [...findTokens(text), ...known.flatMap((secret) => occurrences(text, secret))];
  return [...passwords, ...params, ...tokens.map((range) => ({ ...range, name: "token" }))]
    .filter(({ from, to }) => to > from)
    .sort((a, b) => a.from - b.from || b.to - a.to);
}

/** A parameter may hold a secret in an encoded form, as a nested URI or a JSON literal does, so its whole value is replaced. */
function paramsWithSecrets(uri: string, known: readonly string[]): (Range & { readonly name: string })[] {
  return [...uri.matchAll(/[?&#]([^=&?|#\s]+)=([^&|]+)/g)].flatMap(
    ({ 0: param, 1: name = "", 2: value = "", index }) => {
      const decoded = percentDecode(percentDecode(value));
      const isKey = /^(?:key|decrypt_keys)\b/.test(name) && uri.startsWith("|encryption?", uri.lastIndexOf("|", index));
      const isNamed = /^[[{]/.test(decoded) ? literalHasSecret(name, decoded) : redactUri(param) !== param;
      const isKnown = known.some((secret) => secret === decoded || occurrences(decoded, secret).length > 0);
      const to = index + param.length;
      return isKey || isNamed || isKnown ? { name: percentDecode(name), from: to - value.length, to } : [];
    },
  );
}

/** The text need not be JSON: a body may have templates in place of values. */
function literalHasSecret(param: string, text: string): boolean {
  if (param.split(".").some(isSecretName) || param.startsWith("encryption") || redactUri(text) !== text) return true;

  const members = [...text.matchAll(/(?<![\w.-])([\w.-]+)["']?\s*[:,]\s*(?=["']?([^"',]*))/g)];
  return members.some(([, name = "", value = ""]) => isSecretName(name) && !REFERENCE_ONLY.test(value));
}

/** Short secrets are omitted, because they would match ordinary words. */
function occurrences(text: string, secret: string): Range[] {
  return secret.length < 4 ? [] : findEscaped(text, secret);
}

/**
 * Replaces the literal secrets in the URIs of a short route with `${NAME}`, so that it can be saved. Also returns the sorted
 * variable names.
 * @param known Values that are secret wherever they appear.
 */
export function withReferences<Uris extends Readonly<Record<string, string>>>(
  uris: Uris,
  known: readonly string[],
  name: string,
): { readonly uris: Uris; readonly names: readonly string[] } {
  const secrets = new SecretVariables(
    {},
    known.filter((secret) => !REFERENCE_ONLY.test(secret)),
  );
  const reference = (variable: string): string => {
    const value = secrets.values.get(variable) ?? "";
    if (!REFERENCE_ONLY.test(value)) return `\${${variable}}`;
    secrets.values.delete(variable);
    return value;
  };

  const masked = Object.entries(uris).map(([key, uri]) => [key, secrets.inUri(uri, [name, key], reference)]);
  return { uris: Object.fromEntries(masked), names: [...secrets.values.keys()].sort() };
}

/**
 * The paths of known and possible secrets in a route. Works for disabled and invalid routes and for plugins that are
 * not installed.
 */
export function secretPaths(route: unknown, registry: Registry, schemas: Schemas): ReadonlySet<string> {
  const found = new Set<string>();
  walkRoute(route, registry, schemas, ({ path, field, isSecret }) => {
    const name = path.at(-1);
    const isPossibleSecret = !field && path.length > 1 && typeof name === "string" && mayBeSecretName(name);
    if (isSecret || isPossibleSecret) found.add(keyOfPath(path));
  });
  return found;
}

/** Quotes an argument for a POSIX shell. */
export function shellQuoted(word: string): string {
  if (/^[A-Za-z0-9_./:=@%+,-]+$/.test(word)) return word;
  return `'${word.replaceAll("'", `'\\''`)}'`;
}
