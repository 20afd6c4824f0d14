import { EXTENSIONS, type ExtensionOptions, formatExtension } from "@mqb/formats";
import { fileErrors } from "./errors.ts";

/**
 * Bare paths are not bound to the defaults of mq-bridge: nulls and nested objects survive a round trip, and a row that
 * cannot be read exactly fails the route.
 */
export const LOSSLESS_CSV = {
  input: { null: "", separator: "auto", encoding: "utf-8", on_ragged: "fail" },
  output: { nested: "json" },
} as const;

/** Whether `path` names a standard stream, a file descriptor or `/dev/null`. */
export function isDevice(path: string): boolean {
  return /^\/dev\/(?:std(?:in|out|err)|null|fd\/\d+)$/.test(path);
}

/**
 * The format options that a path implies, ignoring a compression suffix. Devices and pipes carry one payload per line.
 * @throws A `config` error if the extension is not supported.
 */
export function formatOfPath(path: string): ExtensionOptions {
  if (isDevice(path)) return { format: "raw" };
  const extension = formatExtension(path);
  const options = EXTENSIONS.get(extension);
  if (!options) throw fileErrors.UNKNOWN_EXTENSION({ path, extension, supported: [...EXTENSIONS.keys()] });
  return options;
}
