import {
  checkInferTypes,
  checkPartitions,
  checkRecordsAt,
  configuredNaming,
  hasPositions,
  rollingOptionsOf,
  writeModeOf,
} from "@mqb/dataset";
import { checkCsv, checkEncryption, parseDelimiter } from "@mqb/formats";
import { type CheckContext, type Diagnostic, hasTokens, storeScheme } from "@mqb/sdk";
import type { Config } from "./config.ts";
import { directoryOf, type Location, PROVIDERS, parseLocation } from "./location.ts";
import type { problemCodes } from "./problem-codes.ts";

const INPUT_ONLY = [
  "checkpoint_store",
  "cursor_id",
  "max_object_bytes",
  "infer_format",
  "hive_partitioning",
  "records_at",
  "source_metadata",
] as const;
const OUTPUT_ONLY = ["single_object", "idempotency", "date_partition", "extension", "fsync_interval_ms"] as const;
const INVALID = "MQB_INVALID_CONFIG";
const NO_EFFECT = "MQB_CONFIG_NO_EFFECT";
const ON_SIDE = { input: "on a source", output: "on a target" };

type Code = keyof typeof problemCodes | typeof INVALID | typeof NO_EFFECT;
type Report = (level: Diagnostic["level"], code: Code, field: keyof Config, message: string, hint?: string) => void;

export function check(config: Config, context: CheckContext): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const report: Report = (level, code, field, message, hint) =>
    void diagnostics.push({ level, code, path: [field], message, ...(hint && { hint }) });
  const location = parseLocation(config.url, ".");
  if (config.encryption) diagnostics.push(...checkEncryption(config.encryption, context));
  if (config.format === "csv") diagnostics.push(...checkCsv(config.csv ?? undefined, config.delimiter, context.side));
  diagnostics.push(...checkInferTypes(config, context.side));
  if (!parseDelimiter(config.delimiter)) report("error", INVALID, "delimiter", "delimiter must have 1 to 16 bytes");
  if (/^[^/]*\/\/[^/]*@/.test(config.endpoint ?? ""))
    report("error", INVALID, "endpoint", "endpoint must not contain credentials");
  const unused = (field: keyof Config, reason: string): void => {
    if (config[field] != null) report("warning", NO_EFFECT, field, `${field} has no effect ${reason}`);
  };
  if (config.format !== "csv" && !config.infer_format) unused("csv", "without format: csv");
  if (config.format !== "parquet") unused("schema", "without format: parquet");
  else if (context.side === "input") unused("schema", ON_SIDE.input);
  if (config.format === "parquet" || config.format === "json_array")
    unused("delimiter", `with format: ${config.format}`);
  if (location.provider !== "s3") unused("region", "except on S3");
  if (location.provider === "local") unused("endpoint", "on a local directory");
  const otherSide = context.side === "input" ? [...OUTPUT_ONLY, ...rollingOptionsOf(config)] : INPUT_ONLY;
  for (const field of otherSide) unused(field, ON_SIDE[context.side]);
  if (context.side === "output") {
    diagnostics.push(...checkPartitions(config));
    checkSink(config, context, report);
  } else {
    if (config.checkpoint_store == null) unused("cursor_id", "without checkpoint_store: every run reads all objects");
    if (config.cursor_id == null) unused("checkpoint_store", "without cursor_id: every run reads all objects");
    checkSource(config, location, report);
    checkDecoding(config, report);
    diagnostics.push(...checkRecordsAt(config));
    if (context.tables.requiredDelivery != null && context.tables.requiredDelivery !== "at_most_once") {
      const message = `required_delivery does not cover an object that appears more than late_window_ms (${config.late_window_ms}) after its modification time`;
      report(
        "warning",
        "MQB_OBJECT_LATE",
        "late_window_ms",
        message,
        "set late_window_ms above the duration of the longest upload",
      );
    }
  }
  return diagnostics;
}

/** What the input can miss. */
export function omissions({ late_window_ms: windowMs }: Config): string {
  return `An object that appears more than ${windowMs} ms (late_window_ms) after its modification time, such as a longer multipart upload, is not read; nor is one that is deleted or replaced before its turn.`;
}

function checkDecoding(config: Config, report: Report): void {
  const { format, infer_format: infers } = config;
  if (config.on_oversize === "skip" && (infers || ["csv", "json_array", "parquet"].includes(format)))
    report("error", INVALID, "on_oversize", "on_oversize: skip requires a format of delimited records, such as raw");
  if (!infers) return;
  const explicit = {
    format: format !== "normal",
    compression: config.compression !== "none",
    encryption: config.encryption != null,
    delimiter: config.delimiter != null,
  };
  for (const [field, isSet] of Object.entries(explicit))
    if (isSet)
      report(
        "error",
        INVALID,
        field as keyof Config,
        `${field} requires an explicit format`,
        "set format, without infer_format",
      );
}

function checkSource({ url, checkpoint_store: store }: Config, source: Location, report: Report): void {
  if (hasTokens(url)) report("error", INVALID, "url", "the url of a source cannot be a template");
  if (store == null) return;
  const scheme = storeScheme(store);
  if (scheme !== undefined && !PROVIDERS.has(scheme) && !store.startsWith("file:///")) return;
  const { provider, bucket, prefix } = parseLocation(store.split("?")[0]!, ".");
  if (provider !== source.provider || bucket !== source.bucket) return;
  const folder = source.prefix.replace(/(?:^|\/)\*\*(?:\/\*)?$/, "");
  if (!directoryOf(prefix).startsWith(directoryOf(folder))) return;
  const message = "checkpoint_store is inside url, so the checkpoint would be read as data";
  report("error", INVALID, "checkpoint_store", message, "use another prefix or directory");
}

function checkSink(config: Config, context: CheckContext, report: Report): void {
  if (config.idempotency != null) {
    const hint = `write name_by: ${config.idempotency ? "source_position" : "write_time"}`;
    report("note", NO_EFFECT, "idempotency", "idempotency is replaced by name_by", hint);
  }
  const { upstream, routeInput } = context;
  const mode = writeModeOf(config, routeInput);
  const isFolder = /\/$/.test(config.url) || hasTokens(config.url) || parseLocation(config.url, ".").prefix === "";
  if (mode === "single" && (isFolder || rollingOptionsOf(config).length > 0 || configuredNaming(config) !== "auto")) {
    const hint = "remove it, or name one object in url and remove the options for folders";
    report("error", INVALID, "single_object", "single_object cannot write a folder", hint);
  }
  if (mode === "source_position") {
    const hint = "use name_by: auto, or set a rolling option such as roll_interval_ms";
    if (config.format === "csv")
      report("error", INVALID, "format", "format: csv is not supported with name_by: source_position", hint);
    if (config.date_partition === true || config.date_partition_style !== "nested") {
      const message = "date_partition is ignored, because objects are named by source position";
      report("note", NO_EFFECT, "date_partition", message, hint);
    }
  }
  const isUntracked = routeInput?.positions === "replayable" && !routeInput.tracksPositions;
  if (mode === "rolling" && isUntracked && configuredNaming(config) === "auto") {
    const message =
      "name_by: auto works like write_time, because the source tracks no positions; a replay writes records again";
    report("note", "MQB_OBJECT_WRITE_TIME", "name_by", message, "give Kafka a group_id, or a cursor a cursor_id");
  }
  if (mode === "write_time" && routeInput?.hasGaps && configuredNaming(config) === "auto") {
    const message = "name_by: auto uses write_time, because a step removes messages; a replay writes records again";
    const hint = "to recognize replays, set a rolling option such as roll_interval_ms, or name_by: source_position";
    report("note", "MQB_OBJECT_WRITE_TIME", "name_by", message, hint);
  }
  if (mode === "write_time" && upstream && upstream.concurrency > 1) {
    const message = `with concurrency ${upstream.concurrency}, objects can sort in another order than their records`;
    const remedy = hasPositions(routeInput) && config.format !== "csv" ? "name_by: source_position" : "concurrency: 1";
    const hint = `if the order matters, set ${remedy}, or a rolling option such as roll_interval_ms`;
    report("warning", "MQB_OBJECT_ORDER", "name_by", message, hint);
  }
}
