import { extname } from "node:path";
import { CODEC_SUFFIX, type CodecName } from "@mqb/codecs";
import type { FormatName } from "./format.ts";

/** The endpoint options that a file extension implies. */
export interface ExtensionOptions {
  readonly format: FormatName | "parquet";
  readonly csv?: { readonly separator: "tab" };
}

const LINES: ExtensionOptions = { format: "raw" };

/** The supported file extensions. */
export const EXTENSIONS: ReadonlyMap<string, ExtensionOptions> = new Map([
  [".csv", { format: "csv" }],
  [".tsv", { format: "csv", csv: { separator: "tab" } }],
  [".parquet", { format: "parquet" }],
  [".json", { format: "json_array" }],
  [".jsonl", LINES],
  [".ndjson", LINES],
  [".txt", LINES],
  [".log", LINES],
]);

/** The codec that the last extension of `path` names, such as `gzip` for `.gz`. */
export function codecOfPath(path: string): CodecName | undefined {
  return Object.entries(CODEC_SUFFIX).find(([, suffix]) => path.endsWith(suffix))?.[0] as CodecName | undefined;
}

/** The lowercase extension of `path` before any compression suffix, such as `.csv` for `a.CSV.gz`. */
export function formatExtension(path: string): string {
  return extname(codecOfPath(path) === undefined ? path : path.slice(0, path.lastIndexOf("."))).toLowerCase();
}

/** Whether the extension of `path` promises one JSON value per line. */
export function isJsonLinesPath(path: string): boolean {
  return [".jsonl", ".ndjson"].includes(formatExtension(path));
}
