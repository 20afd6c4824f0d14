import {
  type AtRestCipher,
  type CsvConfig,
  type CsvSettings,
  codecOfPath,
  csvConfig,
  csvSettings,
  EXTENSIONS,
  type ExtensionOptions,
  type encryptionConfig,
  type FormatName,
  formatExtension,
  formatOf,
  isJsonLinesPath,
  type Packing,
  parseDelimiter,
  type RecordFormat,
} from "@mqb/formats";
import { type EndpointUri, errors, type Side } from "@mqb/sdk";
import type { CopyRequest, RawConfig } from "@mqb/sdk/commands";
import * as z from "zod";
import { datasetErrors } from "../errors.ts";
import { formatParamsOf } from "../folder-format.ts";

/** The input options that are identical in the schemas of `file` and `object_store`. */
export const readFields = {
  infer_format: z.boolean().nullish().meta({
    "x-mqb-side": "input",
    description:
      "Choose `format` and `compression` for each file by its extension, such as `.csv.gz`. A folder that you write as a plain path, such as `exports/`, turns it on.",
    default: false,
  }),
  hive_partitioning: z.boolean().nullish().meta({
    "x-mqb-side": "input",
    description:
      "Turn folder names into fields: the records in `country=DE/a.csv` get the field `country` with the value `DE`. It applies when you read a folder or a pattern. It is turned on automatically, except in mq-bridge syntax.",
    default: false,
  }),
  records_at: z
    .string()
    .regex(/^(?:|auto|\/.*)$/s, { error: "expected a JSON pointer such as /items, auto, or an empty string" })
    .nullish()
    .meta({
      "x-mqb-side": "input",
      description:
        'Where the array of records is in a JSON file, as a JSON pointer. For `{"data":{"users":[…]}}`, write `/data/users`. `/users/*` reads the values of an object instead, and adds each key as the field `_key`. `auto` finds an array that is the object\'s only field, or the `features` of GeoJSON, and is the usual default for a path such as `users.json`. With an empty string, each top-level object is one record.',
      default: "",
      examples: ["/data/users"],
    }),
  source_metadata: z.boolean().nullish().meta({
    "x-mqb-side": "input",
    description: "Add each record's file and number as the metadata `mqb.src.file_path` and `mqb.src.file_record`.",
    default: false,
  }),
  on_oversize: z.enum(["fail", "skip"]).default("fail").meta({
    "x-mqb-side": "input",
    description:
      "What to do with a record that is larger than `max_message_bytes`. `fail` stops the route with an error that gives its offset. `skip` omits the record and logs its size, and is not available for CSV.",
  }),
};

/** How the records of a file are stored. */
export interface FormatOptions {
  readonly format: FormatName | "parquet";
  readonly compression: NonNullable<Packing["compression"]> | "none";
  readonly csv?: CsvConfig | null | undefined;
  readonly delimiter?: string | null | undefined;
  readonly single_line_json?: boolean | null | undefined;
}

/** The options of an input, as both endpoints name them. */
export interface ReadOptions extends FormatOptions, z.output<z.ZodObject<typeof readFields>> {
  readonly encryption?: z.output<typeof encryptionConfig> | null | undefined;
  readonly max_message_bytes: number;
  readonly record_start?: string | null | undefined;
  readonly max_object_bytes?: number | null | undefined;
  readonly on_decode_error?: "fail" | "skip";
}

/** Record settings shared by sources and sinks. */
export interface RecordSettings {
  readonly format: RecordFormat;
  readonly delimiter: Buffer;
  readonly csv: CsvSettings;
  readonly packing: Packing;
  /** Records are compressed, encrypted or transcoded, so their offsets are not those of the stored bytes. */
  readonly isPacked: boolean;
}

/** Resolves validated options. */
export function settingsOf(options: FormatOptions, cipher: AtRestCipher | undefined): RecordSettings {
  const compression = options.compression === "none" ? undefined : options.compression;
  // The `csv` block is ignored for other formats.
  const csv = csvSettings(options.format === "csv" ? (options.csv ?? undefined) : undefined);
  const { encoding } = csv;
  return {
    format: formatOf(options.format as FormatName),
    delimiter: parseDelimiter(options.delimiter)!,
    csv,
    packing: { encoding, compression, cipher },
    isPacked: (encoding ?? compression ?? cipher) !== undefined,
  };
}

/**
 * A format that follows from a name is not bound to the defaults of mq-bridge: nulls and nested objects survive a round trip,
 * and a file is read as people save it.
 */
const LOSSLESS_CSV = {
  input: { null: "", separator: "auto", skip: "auto", empty_rows: "skip", trim: true },
  output: { nested: "json" },
} as const;

/** The `csv` block of a URI whose extension or `format` parameter selects CSV. */
export function csvOfUri(implied: Partial<ExtensionOptions>, params: EndpointUri["params"], side: Side): object {
  const isCsv = implied.format === "csv" || params.some(([name, value]) => name === "format" && value === "csv");
  return isCsv ? { csv: { ...LOSSLESS_CSV[side], ...implied.csv } } : {};
}

/**
 * Between CSV and a database, an unquoted `\N` is null unless the user has chosen the null marker. A step that reads fields sees
 * that null for every target.
 */
export function withBackslashNull(config: RawConfig, { peer, steps, uri }: CopyRequest, side: Side): RawConfig {
  const csv = config["csv"] as RawConfig | undefined;
  const format = config["format"] ?? formatExtension(String(config["url"]).replace(/[?#].*/, ""));
  const isCsv = /^\.?[ct]sv$/.test(String(format)) || config["infer_format"] === true;
  // A URI implies the empty marker, so only its parameters show that the user wrote that one.
  const isChosen = csv?.["null"] || uri.params.some(([name]) => /^(?:csv\.)?null(?:str|_value)?$/.test(name));
  const hasNulls = peer.storage === "database" || (side === "input" && steps.readsFields);
  return isCsv && hasNulls && !isChosen ? { ...config, csv: { backslash_null: true, ...csv } } : config;
}

/**
 * The format options that a path implies, ignoring a compression suffix.
 * @throws A `config` error if the extension is not supported.
 */
export function formatOfPath(path: string): ExtensionOptions {
  const extension = formatExtension(path);
  const options = EXTENSIONS.get(extension);
  if (!options) throw datasetErrors.UNKNOWN_EXTENSION({ path, extension, supported: [...EXTENSIONS.keys()] });
  return options;
}

/** The error for a target such as `out/*.parquet`. */
export function patternAsTarget(path: string): Error {
  const folder = path.replace(/[^/]*\*.*$/, "") || "./";
  const hint = `name one file, or write a folder of files with '${folder}?${formatParamsOf(path)}'`;
  return errors.INVALID_CONFIG({ target: path, reason: "a target cannot be a pattern" }, { hint });
}

/** Whether `path` may be a folder, or is a pattern such as `in/*`, `*.csv*` or `*.{csv,json}`. */
export function hasVaryingExtension(path: string): boolean {
  const extension = formatExtension(path);
  const isPartition = /=[^/]*$/.test(path) && !EXTENSIONS.has(extension);
  return path.endsWith("/") || isPartition || /^$|[*?[\]{}]/.test(extension);
}

/**
 * Applies `infer_format` to one file.
 * @throws A `config` error if the extension is not supported.
 */
export function optionsOfFile<Options extends ReadOptions>(options: Options, path: string): Options {
  if (!options.infer_format) return options;
  const implied = formatOfPath(path);
  const compression = implied.format === "parquet" ? "none" : (codecOfPath(path) ?? "none");
  const isJsonLines = options.single_line_json ?? isJsonLinesPath(path);
  return { ...options, ...optionsOfFormat(implied, options.csv), compression, single_line_json: isJsonLines };
}

/** The options for a format that was inferred. The configured `csv` block takes precedence. */
export function optionsOfFormat(
  { format, csv }: ExtensionOptions,
  configured: FormatOptions["csv"],
): Pick<FormatOptions, "format" | "csv"> {
  return { format, csv: csvConfig.parse({ ...LOSSLESS_CSV.input, ...csv, ...configured }) };
}
