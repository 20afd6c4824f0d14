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
          "The file or folder, relative to the working directory. A source also accepts a pattern such as `logs/*.log`. It reads the files of a pattern, or of a folder and its subfolders, in name order, and a route then follows them. A target accepts a template, such as `out/${payload:country}.csv`. It writes a folder of files if the path ends with `/`, or if you set a `roll_*` or `partition_*` option, `max_open_files` or `name_by: source_position`. In mq-bridge syntax, a folder is read only once unless you set `checkpoint_store` or `delete`.",
        examples: ["/data/orders.jsonl"],
      }),
    mode: z.enum(["consume", "subscribe", "group_subscribe"]).optional().meta({
      "x-mqb-side": "input",
      description:
        "Where reading starts, as in mq-bridge. `consume` reads from the beginning at every start, `subscribe` reads only records that are appended later, and `group_subscribe` resumes at the checkpoint of `group_id`. If you omit it, a route resumes at its own checkpoint; in mq-bridge syntax, the default is `consume`.",
    }),
    delete: z.boolean().nullish().meta({
      "x-mqb-side": "input",
      description:
        "Delete each file of a folder or pattern once all its records are acknowledged and it has not changed for ten seconds. A route keeps the deleted file open for five minutes, and delivers what its writer still adds. For a single file, also set `mode: consume` or `subscribe`: mqb then removes the acknowledged records from the file, so programs that append to it must reopen it for each write.",
      default: false,
    }),
    group_id: z.string().min(1).nullish().meta({
      "x-mqb-side": "input",
      description:
        "The name of the checkpoint. It is stored in `checkpoint_store`, or else next to the file as `<path>.<group_id>.offset`. A route chooses a name for you. In mq-bridge syntax, it needs `mode: group_subscribe` or `checkpoint_store`.",
    }),
    checkpoint_store: z
      .string()
      .min(1)
      .nullish()
      .meta({
        "x-mqb-side": "input",
        "x-mqb-store": true,
        description:
          "The state store for the checkpoint of `group_id`. It also works for a folder or a pattern, and needs no `mode`. A route without `group_id` uses a file under `.mqb/` by default, except in mq-bridge syntax.",
        examples: ["file:positions.json"],
      }),
    read_from_tail: z.boolean().nullish().meta({
      "x-mqb-side": "input",
      description:
        "If there is no checkpoint yet, start at the end of the file and skip its existing records. It needs a single file, and in mq-bridge syntax also `mode: group_subscribe`.",
      default: false,
    }),
    name_by: z.enum(["auto", "write_time", "source_position"]).default("auto").meta({
      "x-mqb-side": "output",
      description:
        "How written files are named. `auto` and `write_time` append to `path`. With `source_position`, `path` is a folder, and each file is named after the range of the source that it contains, such as Kafka offsets. Redelivered records are then not written twice.",
    }),
    idempotency: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      description:
        "Use `name_by` instead, which takes precedence. `true` means `source_position`, and `false` means `write_time`.",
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
          "Join several lines of text into one record, such as a log entry with its stack trace. This regular expression, in RE2 syntax, matches the first line of each record. A record also ends at `max_message_bytes`, at the end of a finished file, and after two seconds without a new line.",
        examples: ["^\\d{4}-\\d\\d-\\d\\d"],
      }),
    single_line_json: z.boolean().nullish().meta({
      description:
        "With `format: raw`, the file is JSON Lines. A target removes the line breaks from JSON payloads, and rejects any other payload that is empty or contains the delimiter. A source stops if the file is not UTF-8, or starts with JSON that spans several lines. A path such as `orders.jsonl` turns it on.",
      default: false,
    }),
    infer_types: inferTypesConfig,
    csv: csvConfig.nullish().meta({ description: csvConfig.description }),
    schema: parquetSchemaConfig,
    ...rollingFields,
    extension: extensionConfig,
    compression: compressionConfig.meta({ ...compressionConfig.meta(), "x-mqb-suffixes": CODEC_SUFFIX }),
    encryption: encryptionConfig
      .nullish()
      .meta({ description: "Encrypt the file when writing it, and decrypt it when reading." }),
    source_metadata: readFields.source_metadata,
    fsync: z.enum(["shared", "off", "batch", "periodic"]).nullish().meta({
      "x-mqb-side": "output",
      description:
        "When written data is synced to disk. `shared` acknowledges a message after a sync, which many batches share. `batch` syncs each batch before it writes the next. `off` leaves syncing to the operating system, and `periodic` syncs every `fsync_interval_ms`; both acknowledge first, so a power failure can lose messages.",
      default: "shared",
    }),
    fsync_interval_ms: z.int().min(1).max(3_600_000).nullish().meta({
      "x-mqb-side": "output",
      description: "The interval between syncs with `fsync: periodic`.",
      default: 1000,
    }),
    max_message_bytes: z
      .int()
      .min(1)
      .max(1024 * 1024 * 1024)
      .default(DEFAULT_MAX_MESSAGE)
      .meta({
        "x-mqb-side": "input",
        description:
          "The maximum size of a record in the file, before it is decoded. `on_oversize` decides what happens to a larger one.",
      }),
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
