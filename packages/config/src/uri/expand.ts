import type { Environment } from "../environment.ts";
import { configErrors } from "../errors.ts";

const REFERENCE = /\$\$|\$\{([^{}]*)\}|\$([A-Za-z_]\w*)/g;
const NAME = /^([A-Za-z_]\w*)(?::-(.*))?$/s;

/**
 * Puts environment variables into a URI as text, before it is taken apart: a variable may hold a part of it or all of
 * it. Unlike in a file, a variable that is not set is an error: there is nothing else that the text could mean.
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
    // Where it is hidden, a `$` without braces may be a character of a password, and the name the rest of it.
    const isSecret = value === undefined && bare !== undefined && !shown.match(REFERENCE)?.includes(written);
    if (value === undefined)
      throw configErrors.URI_VARIABLE({ name: isSecret ? "behind a $ of a secret" : name, uri: shown });
    return value;
  });
}
