import { resolve } from "node:path";
import { CODEC_SUFFIX } from "@mqb/codecs";
import {
  configuredNaming,
  extensionConfig,
  FILE_OPTION_HINTS,
  inferTypesConfig,
  parquetSchemaConfig,
  type RecordSettings,
  readFields,
  rollingFields,
  rollingOptionsOf,
  settingsOf,
  type WriteMode,
} from "@mqb/dataset";
import {
  compressionConfig,
  csvConfig,
  delimiterConfig,
  encryptionConfig,
  formatConfig,
  openEncryption,
} from "@mqb/formats";
import type { OpenContext } from "@mqb/sdk";
import * as z from "zod";

/** Maximum size of a CSV header. */
export const MAX_HEADER_BYTES = 1024 * 1024;

/** After this time without a change, a followed file is no longer taken to be in the middle of a write. */
export const QUIET_MS = 10_000;

/** After this time without more input, a record that could have further lines is complete. */
export const HELD_RECORD_MS = 2000;

export const DEFAULT_MAX_MESSAGE = 64 * 1024 * 1024;

export const fileConfig = z
  .strictObject({
    path: z
      .string()
      .min(1)
      .meta({
        "x-mqb-file": true,
        "x-mqb-template": "required",
        description:
          "The file, relative to the working directory. A source also accepts a directory (with its subdirectories) or a glob pattern, whose files it reads in name order and then follows; a directory is read once unless it has a position or `delete`. A sink accepts a template. With a trailing slash, a rolling option or `name_by: source_position`, the directory that receives the files.",
        examples: ["/data/orders.jsonl"],
      }),
    mode: z.enum(["consume", "subscribe", "group_subscribe"]).optional().meta({
      "x-mqb-side": "input",
      description:
        "Source: `consume` (default) reads from the start, `subscribe` reads only newly appended records, and `group_subscribe` resumes at the stored position of `group_id`.",
    }),
    delete: z.boolean().nullish().meta({
      "x-mqb-side": "input",
      description:
        "Source: in a folder or pattern, delete each file once it is acknowledged to its end and has not changed for ten seconds. For a single file with an explicit `mode: consume` or `subscribe`, remove acknowledged records from it; writers must reopen that file for each write.",
      default: false,
    }),
    group_id: z.string().min(1).nullish().meta({
      "x-mqb-side": "input",
      description: "Source, `group_subscribe`: name of the position, which is stored in `<path>.<group_id>.offset`.",
    }),
    checkpoint_store: z
      .string()
      .min(1)
      .nullish()
      .meta({
        "x-mqb-side": "input",
        "x-mqb-store": true,
        description:
          "Source: the state store for the position of `group_id`, instead of a file next to the source. It needs no `mode`, and also follows a directory or a pattern.",
        examples: ["file:positions.json"],
      }),
    read_from_tail: z.boolean().nullish().meta({
      "x-mqb-side": "input",
      description: "Source, `group_subscribe`: begin at the end of the file when no position is stored.",
      default: false,
    }),
    name_by: z.enum(["auto", "write_time", "source_position"]).default("auto").meta({
      "x-mqb-side": "output",
      description:
        "Sink: `write_time` (the meaning of `auto`) appends to `path`; `source_position` writes part files named after their records' source positions, so that redelivered records are not written twice.",
    }),
    idempotency: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      description:
        "Sink: deprecated alias of `name_by`; `true` is `source_position` and `false` is `write_time`. `name_by` takes precedence.",
      deprecated: true,
    }),
    delimiter: delimiterConfig,
    format: formatConfig,
    infer_format: readFields.infer_format,
    hive_partitioning: readFields.hive_partitioning,
    records_at: readFields.records_at,
    record_start: z
      .string()
      .min(1)
      .nullish()
      .meta({
        "x-mqb-side": "input",
        description:
          "Source, for raw text: a JavaScript regular expression that matches the first line of each record, so that other lines, such as a stack trace, join the record before them. A record also ends at `max_message_bytes`, at the end of a finished file and after two seconds without input.",
        examples: ["^\\d{4}-\\d\\d-\\d\\d"],
      }),
    single_line_json: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      description: "Sink with `format: raw`: remove the line breaks from JSON payloads, so that each is one line.",
      default: false,
    }),
    infer_types: inferTypesConfig,
    csv: csvConfig.nullish(),
    schema: parquetSchemaConfig,
    ...rollingFields,
    extension: extensionConfig,
    compression: compressionConfig.meta({ ...compressionConfig.meta(), "x-mqb-suffixes": CODEC_SUFFIX }),
    encryption: encryptionConfig.nullish().meta({ description: "Encryption of the file at rest." }),
    source_metadata: readFields.source_metadata,
    fsync: z.enum(["off", "batch", "periodic"]).nullish().meta({
      "x-mqb-side": "output",
      description:
        "Sink: when data is synced to disk: when the operating system decides, before each batch is acknowledged, or every `fsync_interval_ms`.",
      default: "off",
    }),
    fsync_interval_ms: z.int().min(1).max(3_600_000).nullish().meta({
      "x-mqb-side": "output",
      description: "Sink, `fsync: periodic`: milliseconds between two syncs.",
      default: 1000,
    }),
    max_message_bytes: z
      .int()
      .min(1)
      .max(1024 * 1024 * 1024)
      .default(DEFAULT_MAX_MESSAGE)
      .meta({ "x-mqb-side": "input", description: "Source: maximum record size in bytes, before decoding." }),
    on_oversize: readFields.on_oversize,
  })
  .meta({
    "x-mqb-position-hint":
      "for one plain file set mode: group_subscribe and a group_id, or write the route with from and to",
    "x-mqb-examples": [{ path: "orders.csv", format: "csv" }],
    "x-mqb-groups": {
      common: "path format compression csv.separator csv.header csv.encoding csv.decimal csv.date_format records_at",
      CSV: "csv",
      "target folder":
        "partition_by partition_time partition_granularity extension roll_rows roll_bytes roll_interval_ms max_open_files",
      encryption: "encryption",
    },
    "x-mqb-option-hints": FILE_OPTION_HINTS,
    "x-mqb-source": { identifiedBy: ["path"], exclusive: ["delete"], mustDiffer: ["group_id"] },
  });

/** A validated configuration. */
export type FileConfig = z.output<typeof fileConfig>;
/** The configuration before defaults are applied. */
export type FileOptions = z.input<typeof fileConfig>;

export type SourceMode = "consume" | "subscribe" | "group_subscribe";

export type { RecordSettings };

/**
 * Resolves the settings and loads encryption keys. Call once per open.
 * @throws A `config` error.
 */
export function recordSettings(config: FileConfig, context: Pick<OpenContext, "service" | "baseDir">): RecordSettings {
  return settingsOf(config, openEncryption(config.encryption, context));
}

/** Returns the absolute path. Relative paths start at the bridge's base directory. */
export function pathOf(config: FileConfig, { baseDir }: { readonly baseDir: string }): string {
  // Windows would resolve the name of a standard stream to a file on the current drive.
  return /^\/dev\/std(?:in|out)$/.test(config.path) ? config.path : resolve(baseDir, config.path);
}

export function modeOf(config: FileConfig): SourceMode {
  return config.mode ?? "consume";
}

/** Whether the options suggest a folder or a pattern. A bare path without an extension, such as `inbox`, has `infer_format`. */
export function mayNameFileSet({
  path,
  infer_format: infersFormat,
}: {
  path?: unknown;
  infer_format?: unknown;
}): boolean {
  return /\*|\/$/.test(String(path)) || infersFormat === true;
}

/** Whether acked records or files are removed. As in mq-bridge, a single file requires an explicit `mode`. */
export function deletes(config: FileConfig): boolean {
  return config.delete === true && (config.mode !== undefined || mayNameFileSet(config));
}

/** How the sink writes into a directory, or `undefined` if `path` is one file. */
export function folderModeOf(config: FileConfig): WriteMode | undefined {
  if (rollingOptionsOf(config).length > 0) return "rolling";
  if (configuredNaming(config) === "source_position") return "source_position";
  return config.path.endsWith("/") ? "rolling" : undefined;
}
