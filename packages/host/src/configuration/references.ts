import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Configuration } from "@mqb/config";
import { isMap } from "@mqb/core";
import type { HostContext } from "../context.ts";
import { statOf } from "./protected-paths.ts";

/** Options that name a file which a plugin reads when it opens. The `file` endpoint is a map, so it does not match. */
const FILE_OPTION = /(?:^|_)file$|^(?:handler|proto_path|descriptor_set_path)$/;
/** These name files inside a spool, which mqb writes. */
const SPOOL_OPTION = /^(?:done|producer|consumer)_file$/;
const TOKEN = /\$\{(env|file):([^{}]+)\}/g;
const MAX_SECRET_FILE_BYTES = 64 * 1024;

/**
 * Protects the files that a trusted configuration refers to, and registers the values of its `${env:…}` and `${file:…}`
 * tokens as secrets. Plugins resolve these tokens, so they are not among the secrets of the configuration.
 */
export function registerReferences({ document }: Configuration, context: HostContext): void {
  const { cwd, environment, redactor, protectedPaths } = context;
  const visit = (value: unknown, key: string): void => {
    if (Array.isArray(value)) for (const item of value) visit(item, key);
    else if (isMap(value)) for (const [name, member] of Object.entries(value)) visit(member, name);
    if (typeof value !== "string" || value === "") return;
    for (const file of filesNamedBy(key, value)) protectedPaths.add(resolve(cwd, file));
    for (const [, kind, name = ""] of value.matchAll(TOKEN)) {
      redactor.add(kind === "env" ? (environment[name] ?? "") : readSecret(resolve(cwd, name)));
    }
  };
  visit(document, "");
}

/** The files that an option names: as its value, or in `${file:…}` tokens. */
export function filesNamedBy(key: string, value: string): string[] {
  const tokens = [...value.matchAll(TOKEN)].filter(([, kind]) => kind === "file").map(([, , name]) => name!);
  return value !== "" && FILE_OPTION.test(key) && !SPOOL_OPTION.test(key) ? [value, ...tokens] : tokens;
}

/** The plugin reports a file that cannot be read. A pipe is skipped, because it can be read only once. */
function readSecret(path: string): string {
  try {
    const stats = statOf(path);
    return stats?.isFile() && stats.size <= MAX_SECRET_FILE_BYTES ? readFileSync(path, "utf8").trim() : "";
  } catch {
    return "";
  }
}
