/** The format of the files in a target folder, and their extension. Local folders and object stores share these rules. */
import { CODEC_SUFFIX, type CodecName } from "@mqb/codecs";
import { codecOfPath, EXTENSIONS, type ExtensionOptions, formatExtension, isJsonLinesPath } from "@mqb/formats";
import { type EndpointUri, errors, isTemplate } from "@mqb/sdk";
import type { CopyRequest, RawConfig } from "@mqb/sdk/commands";

/** The extensions that `format` accepts in the short form, because they have no format of the same name. */
export const FORMAT_ALIASES: ReadonlyMap<unknown, ExtensionOptions> = new Map(
  ["jsonl", "ndjson", "tsv"].map((name) => [name, EXTENSIONS.get(`.${name}`)!]),
);

/** The extension of each format. Those that are not listed hold envelopes, and get `jsonl`. */
const FORMAT_EXTENSIONS: Readonly<Record<string, string>> = {
  raw: "bin",
  csv: "csv",
  parquet: "parquet",
  json_array: "json",
};

/** The parameters that only locate a bucket. */
const LOCATION_PARAMS = ["endpoint", "region"];

export const COPY_FILES_HINT = "to copy files as they are, use cp or rclone";

interface NamingOptions {
  readonly format?: unknown;
  readonly single_line_json?: unknown;
  readonly compression?: unknown;
  readonly encryption?: unknown;
  readonly extension?: unknown;
}

/** The extension of the files in a folder, without a leading dot. As in mq-bridge, `extension` is used as it is written. */
export function fileExtension(options: NamingOptions): string {
  const { format, single_line_json: isLines, extension } = options;
  if (extension != null) return String(extension).replace(/^\./, "");

  const records = format === "raw" && isLines === true ? undefined : FORMAT_EXTENSIONS[String(format)];
  return (records ?? "jsonl") + packingSuffix(options);
}

/** Parquet compresses its columns, not the file. */
function packingSuffix({ format, compression, encryption }: NamingOptions): string {
  const codec = format === "parquet" ? undefined : CODEC_SUFFIX[compression as CodecName];
  return (codec ?? "") + (encryption == null ? "" : ".enc");
}

/**
 * Gives every spelling of a folder's format the same options. `format=jsonl&compression=gzip`, `extension=jsonl.gz`,
 * `extension=jsonl&compression=gzip` and the folder `a.jsonl.gz/` all write `.jsonl.gz` files.
 * @param infers Without a `format`, the extension selects one, and the default is JSON Lines instead of envelopes.
 */
export function withFolderFormat(written: RawConfig, { params }: EndpointUri, infers: boolean): RawConfig {
  // An alias among the parameters has already been replaced in `written`.
  const spelled = params.find(([name]) => name === "format")?.[1];
  const alias = FORMAT_ALIASES.get(spelled);
  const folder = String(written["url"] ?? written["path"]).replace(/\/+$/, "");
  const ownExtension = spelled === undefined && infers ? knownExtension(folder) : undefined;
  const { extension: given = alias ? spelled : ownExtension, ...options } = written;
  const name = given == null ? "" : `file.${String(given).replace(/^\./, "")}`;

  const named = EXTENSIONS.get(formatExtension(name));
  const isInferred = infers && options["format"] === undefined;
  const implied = alias ?? (isInferred ? (named ?? { format: "raw" }) : undefined);
  const resolved: Record<string, unknown> = { ...options };
  if (implied) resolved["format"] = implied.format;
  if (implied?.csv) resolved["csv"] = { ...implied.csv, ...(options["csv"] as RawConfig | undefined) };

  const isLines = alias !== undefined || isJsonLinesPath(name) || (isInferred && !named);
  if (resolved["format"] === "raw" && isLines) resolved["single_line_json"] ??= true;
  const codec = codecOfPath(written["extension"] == null ? folder : name);
  if (codec) resolved["compression"] ??= codec;

  // A reader takes the codec from the name, so a known extension must name the one that is used.
  const stem = name.slice("file.".length, codecOfPath(name) && name.lastIndexOf("."));
  const extension = named ? stem + packingSuffix(resolved) : given;
  return extension == null || extension === fileExtension(resolved) ? resolved : { ...resolved, extension };
}

/** The end of a name such as `a.tsv.gz`, if it selects a format. */
function knownExtension(name: string): string | undefined {
  const extension = formatExtension(name);
  if (!EXTENSIONS.has(extension)) return undefined;

  const codec = codecOfPath(name);
  return extension.slice(1) + (codec ? CODEC_SUFFIX[codec] : "");
}

/** The URI parameters with which a folder gets files like `path`, for a hint. */
export function formatParamsOf(path: string): string {
  const extension = formatExtension(path);
  const format = FORMAT_ALIASES.has(extension.slice(1)) ? extension.slice(1) : EXTENSIONS.get(extension)?.format;
  const codec = codecOfPath(path);
  return `format=${format ?? "csv"}${codec ? `&compression=${codec}` : ""}`;
}

/**
 * `mqb copy in/ out/` looks like `cp -r`, but would merge the records of all files into new JSON Lines files.
 * @throws A `config` error if files are copied to a folder that has neither a format nor other options.
 */
export function requireFolderFormat(target: RawConfig, { uri, peer }: CopyRequest): void {
  const readsFiles = peer.storage === "files" && peer.content !== "envelopes";
  if (!readsFiles) return;

  const location = String(target["url"] ?? target["path"]);
  const isBucket = /^\w+:\/\/[^/]+$/.test(location);
  const extension = formatExtension(location.replace(/\/$/, ""));
  const isPrefix = target["url"] !== undefined && extension === "";
  const isFolder = location.endsWith("/") || isBucket || isPrefix;
  const hasOptions = uri.params.some(([name]) => !LOCATION_PARAMS.includes(name));
  if (!isFolder || isTemplate(location) || hasOptions || EXTENSIONS.has(extension)) return;

  throw errors.INVALID_CONFIG(
    { target: "the target folder", reason: "it needs a format, because mqb copies records and not files" },
    { hint: `add ?format=csv, jsonl or parquet to the target; ${COPY_FILES_HINT}` },
  );
}
