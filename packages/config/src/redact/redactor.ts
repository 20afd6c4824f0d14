import { maskSecret } from "./mask.ts";
import { isSecretName, isSecretPair } from "./secret-names.ts";
import { secretText } from "./secret-text.ts";
import { redactUri } from "./uri.ts";
import { userInfos } from "./user-info.ts";
import { nonStandardPasswords } from "./user-passwords.ts";

/** Masks secrets in output. Create one per process and apply it immediately before writing. */
export interface Redactor {
  /** Registers a secret. Values shorter than four characters are ignored. */
  add(secret: string): void;
  /** Registers the secrets in a configuration: members with secret names and URL passwords, at any depth. */
  learn(value: unknown): void;
  /** Registers secrets lazily: the function is called when text is first redacted. */
  addLater(secrets: () => readonly string[]): void;
  text(text: string): string;
  /**
   * Redacts every string and key of a JSON value separately, which preserves its structure. A secret number becomes a
   * string.
   */
  json<T>(value: T): T;
}

const MIN_SECRET_LENGTH = 4;
/** A string in place of this map is probably the key itself. */
const KEY_MAP = "encryption";

export function createRedactor(): Redactor {
  const secrets = new Set<string>();
  let deferred: (() => readonly string[])[] = [];
  let ordered: readonly string[] | undefined = [];
  const add = (secret: string): void => {
    // A reference to a secret is not a secret, and diagnostics have to quote it.
    if (/^\$\{env:\w+\}$/.test(secret)) return;
    for (const form of formsOf(secret)) {
      if (form.length < MIN_SECRET_LENGTH || secrets.has(form)) continue;
      secrets.add(form);
      ordered = undefined;
    }
  };
  const learn = (value: unknown, name = ""): void => {
    if (typeof value !== "object") {
      const secret = isSecretName(name) || name === KEY_MAP ? secretText(value, name) : undefined;
      if (secret !== undefined) add(secret);
      if (typeof value !== "string" || !value.includes("://")) return;
      for (const { user, password } of userInfos(value)) {
        add(password);
        // A URL parser splits such a password into a port, a host and a path, and errors quote these separately.
        const [head, ...tail] = password.split(/[/?#]/);
        if (tail.length > 0)
          for (const part of [`${user}:${head}`, ...password.split(/[/?#@]/), `${tail.at(-1)}@`]) add(part);
        // A short password alone would match ordinary words.
        if (password.length < MIN_SECRET_LENGTH) add(`:${password}@`);
      }
      for (const { from, to } of nonStandardPasswords(value)) add(value.slice(from, to));
    } else if (value !== null) {
      if (isSecretPair(value)) learn(value[1], "secret");
      const secret = isSecretName(name) ? name : undefined;
      for (const [key, member] of Object.entries(value)) learn(member, secret ?? key);
    }
  };
  const resolveDeferred = (): void => {
    const pending = deferred;
    deferred = [];
    for (const secret of pending.flatMap((item) => item())) add(secret);
  };
  const text = (text: string): string => {
    resolveDeferred();
    // Longest first, because one secret may contain another.
    ordered ??= [...secrets].sort((a, b) => b.length - a.length);
    let redacted = text;
    for (const secret of ordered) if (redacted.includes(secret)) redacted = maskSecret(redacted, secret);
    return redactUri(redacted);
  };
  const json = (value: unknown): unknown => {
    if (typeof value === "string") return text(value);
    if (typeof value === "number" || typeof value === "bigint") {
      resolveDeferred();
      return secrets.has(String(value)) ? "***" : value;
    }
    if (Array.isArray(value)) return value.map(json);
    if (typeof value !== "object" || value === null) return value;
    const redacted: [string, unknown][] = [];
    const names = new Set<string>();
    for (const [key, member] of Object.entries(value)) {
      let name = text(key);
      // Keep masked keys distinct.
      while (names.has(name)) name += "*";
      names.add(name);
      redacted.push([name, json(member)]);
    }
    return Object.fromEntries(redacted);
  };
  return {
    add,
    // Deferred, because the process may never print anything.
    learn: (value) =>
      void deferred.push(() => {
        learn(value);
        return [];
      }),
    addLater: (secrets) => void deferred.push(secrets),
    text,
    json: <T>(value: T) => json(value) as T,
  };
}

/** The forms in which a secret may appear: raw, percent-encoded, or escaped as in JavaScript and JSON. */
function formsOf(secret: string): string[] {
  const plain = [secret, tryConvert(decodeURIComponent, secret)];
  const quoted = plain.flatMap((text) => {
    const escaped = JSON.stringify(text).slice(1, -1);
    return [escaped, escaped.replaceAll('\\"', '"'), escaped.replaceAll('\\"', '"').replaceAll("'", "\\'")];
  });
  const asParameter = new URLSearchParams({ "": secret }).toString().slice(1);
  const asPath = new URL(`x://host/${secret.replace(/[?#]/g, encodeURIComponent)}`).pathname.slice(1);
  const encoded = [tryConvert(encodeURIComponent, secret), tryConvert(encodeURI, secret), asParameter, asPath];
  return [
    ...plain,
    ...quoted,
    ...encoded,
    ...encoded.map((text) => text.replace(/%../g, (code) => code.toLowerCase())),
  ];
}

/** Returns the input unchanged if it cannot be encoded or decoded, such as a lone surrogate. */
function tryConvert(change: (text: string) => string, text: string): string {
  try {
    return change(text);
  } catch {
    return text;
  }
}
