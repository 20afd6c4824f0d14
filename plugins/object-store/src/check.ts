import { checkCsv, checkEncryption, parseDelimiter } from "@mqb/formats";
import { type CheckContext, type Diagnostic, hasTokens, storeScheme } from "@mqb/sdk";
import { type Config, configuredNaming } from "./config.ts";
import { directoryOf, type Location, PROVIDERS, parseLocation } from "./location.ts";
import type { problemCodes } from "./problem-codes.ts";

/** Middlewares that remove or merge messages. Each gap in the positions would start another object. */
const GAP_MIDDLEWARES = ["filter", "deduplication", "weak_join", "transform", "pack", "split", "handler"];
/** Inputs whose positions identify a record. A file's do not: tomorrow's file may have the same path. */
const LOG_INPUTS = ["kafka", "postgres_cdc", "mysql_cdc", "mongodb", "sqlx"];
const INPUT_ONLY = ["checkpoint_store", "cursor_id", "max_object_bytes"] as const;
const OUTPUT_ONLY = ["idempotency", "date_partition", "extension", "fsync_interval_ms"] as const;
const INVALID = "MQB_INVALID_CONFIG";
const NO_EFFECT = "MQB_CONFIG_NO_EFFECT";

type Code = keyof typeof problemCodes | typeof INVALID | typeof NO_EFFECT;
type Report = (level: Diagnostic["level"], code: Code, field: keyof Config, message: string, hint?: string) => void;

/** Whether the sink names objects after source positions. */
export function namesByPosition(config: Config, context: CheckContext): boolean {
  const naming = configuredNaming(config);
  if (naming !== "auto") return naming === "source_position";
  return context.upstream?.input.positions !== "none" && obstacle(config, context) === undefined;
}

/** Returns what makes `auto` fall back to `write_time`. */
function obstacle(config: Config, { upstream, middlewares }: CheckContext): string | undefined {
  if (!upstream) return "the sink is nested in another endpoint, such as a switch";
  const name = [...upstream.middlewares, ...middlewares].find((one) => GAP_MIDDLEWARES.includes(one));
  if (name !== undefined) return `the ${name} middleware can remove or merge messages`;
  if (!LOG_INPUTS.includes(upstream.type))
    return `other records of a ${upstream.type} input can have the same positions`;
  return config.format === "csv" ? "the format is csv" : undefined;
}

export function check(config: Config, context: CheckContext): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const report: Report = (level, code, field, message, hint) =>
    void diagnostics.push({ level, code, path: [field], message, ...(hint && { hint }) });
  const location = parseLocation(config.url, ".");
  if (config.encryption) diagnostics.push(...checkEncryption(config.encryption, context));
  if (config.format === "csv") diagnostics.push(...checkCsv(config.csv ?? undefined, config.delimiter, context.side));
  if (!parseDelimiter(config.delimiter)) report("error", INVALID, "delimiter", "delimiter must have 1 to 16 bytes");
  if (/^[^/]*\/\/[^/]*@/.test(config.endpoint ?? ""))
    report("error", INVALID, "endpoint", "endpoint must not contain credentials");
  const unused = (field: keyof Config, reason: string): void => {
    if (config[field] != null) report("warning", NO_EFFECT, field, `${field} has no effect ${reason}`);
  };
  if (config.format !== "csv") unused("csv", "without format: csv");
  if (config.format !== "parquet") unused("schema", "without format: parquet");
  else if (context.side === "input") unused("schema", "on an input");
  if (config.format === "parquet" || config.format === "json_array")
    unused("delimiter", `with format: ${config.format}`);
  if (location.provider !== "s3") unused("region", "except on S3");
  if (location.provider === "local") unused("endpoint", "on a local directory");
  for (const field of context.side === "input" ? OUTPUT_ONLY : INPUT_ONLY) unused(field, `on an ${context.side}`);
  if (context.side === "output") checkSink(config, context, report);
  else {
    if (config.checkpoint_store == null) unused("cursor_id", "without checkpoint_store: every run reads all objects");
    if (config.cursor_id == null) unused("checkpoint_store", "without cursor_id: every run reads all objects");
    checkSource(config, location, report);
  }
  return diagnostics;
}

function checkSource({ url, checkpoint_store: store }: Config, source: Location, report: Report): void {
  if (hasTokens(url)) report("error", INVALID, "url", "the url of an input cannot be a template");
  if (store == null) return;
  const scheme = storeScheme(store);
  if (scheme !== undefined && !PROVIDERS.has(scheme) && !store.startsWith("file:///")) return;
  const { provider, bucket, prefix } = parseLocation(store.split("?")[0]!, ".");
  if (provider !== source.provider || bucket !== source.bucket) return;
  if (!directoryOf(prefix).startsWith(directoryOf(source.prefix))) return;
  const message = "checkpoint_store is inside url, so the checkpoint would be read as data";
  report("error", INVALID, "checkpoint_store", message, "use another prefix or directory");
}

function checkSink(config: Config, context: CheckContext, report: Report): void {
  if (config.idempotency != null) {
    const hint = `write name_by: ${config.idempotency ? "source_position" : "write_time"}`;
    report("warning", NO_EFFECT, "idempotency", "idempotency is replaced by name_by", hint);
  }
  if (namesByPosition(config, context)) {
    if (config.format === "csv")
      report("error", INVALID, "format", "format: csv is not supported with name_by: source_position");
    if (config.date_partition === true || config.date_partition_style !== "nested") {
      const message = "date_partition is ignored, because objects are named by source position";
      report("note", NO_EFFECT, "date_partition", message, "set name_by: write_time");
    }
    return;
  }
  const { upstream } = context;
  const hasPositions = upstream?.input.positions === "replayable";
  const reason = obstacle(config, context);
  const mayHavePositions = hasPositions || !upstream || upstream.middlewares.includes("weak_join");
  if (configuredNaming(config) === "auto" && reason !== undefined && mayHavePositions) {
    const message = `name_by: auto selects write_time, because ${reason}; a replay writes records again`;
    report("note", "MQB_OBJECT_WRITE_TIME", "name_by", message);
  }
  if (upstream && upstream.concurrency > 1) {
    const message = `with concurrency ${upstream.concurrency}, objects can sort in another order than their records`;
    const remedy = hasPositions && config.format !== "csv" ? "name_by: source_position" : "concurrency: 1";
    report("warning", "MQB_OBJECT_ORDER", "name_by", message, `if the order matters, set ${remedy}`);
  }
}
