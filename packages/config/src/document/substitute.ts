import { isSecretName, isSecretVariable } from "../redact/secret-names.ts";
import { type Insertion, interpolate } from "./interpolate.ts";
import type { Substitution } from "./source-map.ts";
import { unmarkText } from "./verbatim.ts";

/** Environment variables, such as `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** A reference to a variable: `${NAME}`, `${NAME:-default}` or `$NAME`. `$$` is skipped: it escapes a template. */
const REFERENCE = /\$\$|\$\{([A-Za-z_]\w*)(?::-([^}]*))?\}|\$([A-Za-z_]\w*)/g;

/** References that are resolved after variables. */
const SECRET_REFERENCE = /\$\{file:|^\$\{env:\w+\}$/;
const URL_OR_FILE = /^[a-z][\w+.-]*:\/\/|^\$\{file:[^{}]+\}$/i;

interface Context {
  /** The text is a secret, whatever its variables are called. */
  readonly isSecret?: boolean;
  /** Whether a variable comes from the document's `env_vars`, and not from the environment. */
  readonly isInDocument?: ((name: string) => boolean) | undefined;
}

export interface Substituted {
  /** A `${` that must not be evaluated is marked, see `verbatim.ts`. */
  readonly text: string;
  /** The references that were replaced by a value or a default. */
  readonly used: readonly Substitution[];
  /** Unset `${NAME}` references. An unset `$name` is not listed, because it is often literal text. */
  readonly unknown: readonly string[];
}

/**
 * Substitutes variables, non-recursively. A default applies if the variable is unset or empty. Unresolved references
 * are left unchanged.
 */
export function substitute(
  text: string,
  lookup: (name: string) => string | undefined,
  context: Context = {},
): Substituted {
  const unknown: string[] = [];
  const used: Substitution[] = [];
  const resolve = ([written, braced, fallback, bare]: RegExpExecArray): Insertion | undefined => {
    if (written === "$$") return undefined;
    const name = (braced ?? bare)!;
    const insertion = variableInsertion(name, lookup(name), fallback, context);
    if (insertion) used.push({ name, text: unmarkText(insertion.text) });
    else if (braced !== undefined) unknown.push(braced);
    return insertion;
  };
  // Hide the braces that are never closed. They would otherwise take quadratic time.
  const end = text.lastIndexOf("}") + 1;
  const references = (text.slice(0, end) + text.slice(end).replaceAll("{", " ")).matchAll(REFERENCE);
  return { text: interpolate(text, references, resolve), used, unknown };
}

/** Returns `undefined` for an unset variable without a default. */
export function variableInsertion(
  name: string,
  value: string | undefined,
  fallback: string | undefined,
  { isSecret = false, isInDocument }: Context = {},
): Insertion | undefined {
  if (fallback !== undefined && !value) return { text: fallback, kind: "written" };
  // A name such as `__proto__` finds a member of the prototype.
  if (typeof value !== "string") return undefined;
  if (isInDocument?.(name) && SECRET_REFERENCE.test(value)) return { text: value, kind: "written" };

  // A variable such as `CACHE_KEY` or `WEBHOOK_URL` is redacted to be safe, but is just as likely to hold a template.
  const isCredential = isSecretVariable(name) && (isSecretName(name) || /pass|pw/i.test(name));
  return { text: value, kind: (isSecret || isCredential) && !URL_OR_FILE.test(value) ? "secret" : "plain" };
}

/** Removes the default values from references, because they may be secrets. */
export function withoutDefaults(text: string): string {
  return text.replace(/(\$\{[A-Za-z_]\w*:-)[^}]*\}/g, "$1…}");
}
