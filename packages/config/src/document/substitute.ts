import type { Substitution } from "./source-map.ts";

/** Environment variables, such as `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** A reference to a variable: `${NAME}`, `${NAME:-default}` or `$NAME`. `$$` is skipped: it escapes a template. */
const REFERENCE = /\$\$|\$\{([A-Za-z_]\w*)(?::-([^}]*))?\}|\$([A-Za-z_]\w*)/g;
const BARE_REFERENCE = /\$\$|\$([A-Za-z_]\w*)/g;

export interface Substituted {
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
export function substitute(text: string, lookup: (name: string) => string | undefined): Substituted {
  const unknown: string[] = [];
  const used: Substitution[] = [];
  const replace = (written: string, braced?: string, fallback?: string, bare?: string): string => {
    if (written === "$$") return written;
    const name = (braced ?? bare)!;
    const value = lookup(name);
    const isEmpty = value === undefined || value === "";
    if (value === undefined && fallback === undefined) {
      if (braced !== undefined) unknown.push(braced);
      return written;
    }
    const replacement = isEmpty && fallback !== undefined ? fallback : value!;
    used.push({ name, text: replacement });
    return replacement;
  };
  // Stop at the last brace. Unclosed references would otherwise take quadratic time.
  const end = text.lastIndexOf("}") + 1;
  const head = text.slice(0, end).replace(REFERENCE, replace);
  const tail = text
    .slice(end)
    .replace(BARE_REFERENCE, (written, name?: string) => replace(written, undefined, undefined, name));
  return { text: head + tail, used, unknown };
}

/** Removes the default values from references, because they may be secrets. */
export function withoutDefaults(text: string): string {
  return text.replace(/(\$\{[A-Za-z_]\w*:-)[^}]*\}/g, "$1…}");
}
