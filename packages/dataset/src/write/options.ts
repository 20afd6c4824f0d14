import type { EncryptionSettings } from "@mqb/formats";
import {
  type CheckContext,
  type Diagnostic,
  diagnosticOf,
  type InputCapabilities,
  integer,
  milliseconds,
  type OutputCapabilities,
  systemClock,
} from "@mqb/sdk";
import type { RawConfig } from "@mqb/sdk/commands";
import * as z from "zod";
import type { ParquetOptions } from "./parquet-format.ts";
import { compileLevels, type PartitionOptions } from "./partition-levels.ts";
import type { RecordOptions } from "./record-format.ts";

const output = (description: string, more?: object) => ({ description, "x-mqb-side": "output" as const, ...more });

export const DEFAULT_ROLL_BYTES = 128 * 1024 ** 2;
export const DEFAULT_ROLL_INTERVAL_MS = 30_000;
export const DEFAULT_MAX_OPEN_FILES = 512;

const FILE_RECORD = "mqb.src.file_record";
/** The `originKeys` of the inputs whose positions can name a part. */
const PART_NAME_KEY = /^mqb\.src\.(?:(?:kafka|postgres|mysql|mongodb|sqlx)_|snapshot$)/;

/** The options of an output that writes rolling files. Setting any of them selects rolling. */
export const rollingFields = {
  roll_bytes: integer(1, 64 * 1024 ** 3)
    .nullish()
    .meta(
      output("When writing a folder, finish all open files and start new ones once a file reaches this size.", {
        default: DEFAULT_ROLL_BYTES,
      }),
    ),
  roll_rows: integer(1)
    .nullish()
    .meta(output("When writing a folder, finish all open files and start new ones once a file has this many records.")),
  roll_interval_ms: milliseconds(1)
    .nullish()
    .meta(
      output(
        "When writing a folder, finish all open files and start new ones once the oldest has been open for this long. Messages are acknowledged only when their file is finished. By default, there is no time limit in a run with `--drain` whose source has an end, such as a file or table.",
        { default: DEFAULT_ROLL_INTERVAL_MS },
      ),
    ),
  max_open_files: integer(1, 10_000)
    .nullish()
    .meta(
      output(
        "When writing a folder, the maximum number of open files, such as one for each `partition_by` value. If another is needed, all open files are finished first.",
        {
          default: DEFAULT_MAX_OPEN_FILES,
        },
      ),
    ),
  partition_by: z
    .union([
      z.string().regex(/^\s*[^\s[]/, { error: "expected the name of a field" }),
      z.array(z.string().min(1)).min(1),
    ])
    .nullish()
    .meta(
      output(
        "Sort records into Hive-style folders by these payload fields: `country` writes to folders such as `country=DE/`. Give a list, or separate the fields with commas. To choose the folder's name, write `NAME=path.to.field` or `NAME=TEMPLATE`.",
        { examples: ["country,city"], "x-mqb-template": true },
      ),
    ),
  partition_time: z
    .string()
    .min(1)
    .nullish()
    .meta(
      output(
        "Sort records into folders such as `dt=2026-01-31/` by the UTC date in this payload field or template. Its value must be an ISO 8601 or Unix time.",
        { examples: ["created_at", "${metadata:mqb.kafka.timestamp}"], "x-mqb-template": true },
      ),
    ),
  partition_granularity: z
    .enum(["day", "hour"])
    .nullish()
    .meta(output("Whether the date folders are per `day`, or have a subfolder for each `hour`.", { default: "day" })),
};

export const extensionConfig = z
  .string()
  .regex(/^\.?[a-z0-9]+(?:\.[a-z0-9]+)*$/i, { error: "expected letters, digits and dots" })
  .max(32)
  .nullish()
  .meta(
    output(
      "The extension of the files that are written to a folder. By default it follows from `format`, `compression` and `encryption`, as in `.jsonl.gz`.",
    ),
  );

const ROLLING_FIELDS = Object.keys(rollingFields) as readonly (keyof typeof rollingFields)[];

/** What the `file` and `object_store` outputs have in common. */
export interface WriteOptions
  extends z.output<z.ZodObject<typeof rollingFields>>,
    Pick<PartitionOptions, "date_partition" | "date_partition_style">,
    RecordOptions,
    Pick<ParquetOptions, "schema" | "infer_types"> {
  readonly name_by: "auto" | "write_time" | "source_position";
  readonly single_object?: "create" | "replace" | null | undefined;
  readonly idempotency?: boolean | null | undefined;
  readonly compression: "none" | "gzip" | "lz4" | "zstd";
  readonly encryption?: EncryptionSettings | null | undefined;
  readonly extension?: string | null | undefined;
}

/** `write_time` is one file per batch, and `source_position` one per run of consecutive positions. `single` is one per drain. */
export type WriteMode = "rolling" | "write_time" | "source_position" | "single";

/** Resolves `name_by` and its predecessor `idempotency`. */
export function configuredNaming({ name_by: nameBy, idempotency }: WriteOptions): WriteOptions["name_by"] {
  if (nameBy !== "auto" || idempotency == null) return nameBy;
  return idempotency ? "source_position" : "write_time";
}

/** The rolling options that are set. */
export function rollingOptionsOf(options: WriteOptions): (keyof typeof rollingFields)[] {
  return ROLLING_FIELDS.filter((name) => options[name] != null);
}

export function hasPositions(input: InputCapabilities | undefined): boolean {
  return input !== undefined && (input.positions !== "none" || input.tracksPositions === true);
}

/** How an object store writes the messages of `input`. */
export function writeModeOf(options: WriteOptions, input: InputCapabilities | undefined): WriteMode {
  if (options.single_object != null) return "single";
  if (rollingOptionsOf(options).length > 0) return "rolling";
  const naming = configuredNaming(options);
  if (naming !== "auto") return naming;

  // With gaps, each run of positions would be an object of its own.
  if (!input || input.positions === "none" || input.hasGaps) return "write_time";

  // Do not name the objects of a file by position: a replaced file repeats them, so its records would be skipped as a replay.
  const { originKeys = [] } = input;
  if (originKeys.includes(FILE_RECORD)) return "rolling";

  const canNameParts = originKeys.length > 0 && originKeys.every((key) => PART_NAME_KEY.test(key));
  return canNameParts && options.format !== "csv" ? "source_position" : "write_time";
}

/** Lets the object store of a short route roll its files, unless the user has chosen how objects are written. */
export function withRolling(config: RawConfig, input: InputCapabilities | undefined): RawConfig {
  const isChosen =
    (config["name_by"] ?? "auto") !== "auto" ||
    ["single_object", "idempotency", ...ROLLING_FIELDS].some((name) => config[name] != null);
  const rolls = config["format"] === "parquet" || hasPositions(input);
  return rolls && !isChosen ? { ...config, roll_bytes: DEFAULT_ROLL_BYTES } : config;
}

/** The capabilities of an output that uses `openWriter`. */
export function writeCapabilities(
  mode: WriteMode,
  options: WriteOptions,
  { routeInput: input, tables }: Pick<CheckContext, "routeInput" | "tables">,
): Partial<OutputCapabilities> {
  const byPosition = { key: ["position" as const] };
  if (mode === "single") {
    const load = {
      setting: "a single object",
      alternative: "end the URL with / to write a folder of objects",
      replaces: options.single_object === "replace",
    };
    return { confirms: true, ordered: true, load };
  }
  if (mode === "write_time") return { confirms: true, ordered: false };
  const naming = configuredNaming(options);
  if (mode === "source_position") {
    const requiresPositions = `name_by: source_position${naming === "auto" ? " (chosen by auto)" : ""}`;
    return { confirms: true, ordered: false, idempotent: byPosition, requiresPositions };
  }
  const rolling = { confirms: true, ordered: true, defersAcks: true };
  if (naming === "write_time") return rolling;
  if (naming === "auto" && !input?.tracksPositions) {
    const remedy = "give the source a group_id or cursor_id, or set name_by: source_position without rolling options";
    const hazard = { reason: "has no stored positions for this source, so a replay writes records again", remedy };
    return { ...rolling, ...(input?.positions === "replayable" && { hazard }) };
  }
  const guaranteeSetting = tables.requiredDelivery === "effectively_once" ? "required_delivery" : undefined;
  const requiredBy = naming === "source_position" ? "name_by: source_position with rolling files" : guaranteeSetting;
  const storesPositions = requiredBy === undefined ? {} : { requiredBy };
  if (input?.positions !== "transient") return { ...rolling, storesPositions, idempotent: byPosition };
  return { ...rolling, storesPositions, hazard: { reason: "writes the rows of a repeated snapshot again" } };
}

/** Validates the partition options of an output. */
export function checkPartitions(options: WriteOptions): Diagnostic[] {
  try {
    compileLevels(options, false, { clock: systemClock, target: "the target" });
    return [];
  } catch (error) {
    return [diagnosticOf([options.partition_by == null ? "partition_time" : "partition_by"], error)];
  }
}
