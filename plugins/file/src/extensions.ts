import { extname } from "node:path";
import { CODEC_SUFFIX } from "@mqb/codecs";
import type { FileOptions } from "./config.ts";
import { fileErrors } from "./errors.ts";

type FormatOptions = Pick<FileOptions, "format" | "csv">;

const LINES: FormatOptions = { format: "raw" };

/** The format of a bare path, by file extension. */
const FORMATS: ReadonlyMap<string, FormatOptions> = new Map([
  [".csv", { format: "csv" }],
  [".tsv", { format: "csv", csv: { separator: "tab" } }],
  [".parquet", { format: "parquet" }],
  [".jsonl", LINES],
  [".ndjson", LINES],
  [".txt", LINES],
  [".log", LINES],
]);

/** The codec that the last extension of `path` names, such as `gzip` for `.gz`. */
export function codecOfPath(path: string): string | undefined {
  return Object.entries(CODEC_SUFFIX).find(([, suffix]) => path.endsWith(suffix))?.[0];
}

/** Whether the extension of `path` promises one JSON value per line. */
export function isJsonLinesPath(path: string): boolean {
  return [".jsonl", ".ndjson"].includes(formatExtension(path));
}

function formatExtension(path: string): string {
  return extname(codecOfPath(path) === undefined ? path : path.slice(0, path.lastIndexOf("."))).toLowerCase();
}

/**
 * The format options that a path implies, ignoring a compression suffix. Devices and pipes carry one payload per line.
 * @throws A `config` error if the extension is not supported.
 */
export function formatOfPath(path: string): FormatOptions {
  if (/^\/dev\/(?:std(?:in|out|err)|null|fd\/\d+)$/.test(path)) return LINES;
  const extension = formatExtension(path);
  const options = FORMATS.get(extension);
  if (!options) throw fileErrors.UNKNOWN_EXTENSION({ path, extension, supported: [...FORMATS.keys()] });
  return options;
}
