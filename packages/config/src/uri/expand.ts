import type { Environment } from "../environment.ts";
import { configErrors } from "../errors.ts";

const REFERENCE = /\$\$|\$\{([^{}]*)\}|\$([A-Za-z_]\w*)/g;
const NAME = /^([A-Za-z_]\w*)(?::-(.*))?$/s;

/**
 * Substitutes environment variables before a URI is parsed, so a variable may contain any part of it. Unlike in a file,
 * an unset variable is an error.
 */
export function expandVariables(uri: string, shown: string, environment: Environment): string {
  return uri.replace(REFERENCE, (written: string, braced?: string, bare?: string) => {
    if (written === "$$") return written;
    const [, name, fallback] = bare === undefined ? (NAME.exec(braced ?? "") ?? []) : [bare, bare];
    if (name === undefined) {
      // Message templates pass through. `${env:…}` in another field would be used literally.
      if (!braced?.startsWith("env:")) return written;
      throw configErrors.URI_TEMPLATE({ token: written, escaped: `$%7B${braced}%7D` });
    }
    const value = environment[name];
    if (fallback !== undefined && (value === undefined || value === "")) return fallback;
    // In a masked part of the URI, `$name` may be part of a password.
    const isSecret = value === undefined && bare !== undefined && !shown.match(REFERENCE)?.includes(written);
    if (value === undefined)
      throw configErrors.URI_VARIABLE({ name: isSecret ? "after a $ in a secret" : name, uri: shown });
    return value;
  });
}
