import { checkInferTypes, checkPartitions, checkRecordsAt, rollingFields } from "@mqb/dataset";
import { checkCsv, checkEncryption, isSingleByte, otherEncoding, parseDelimiter } from "@mqb/formats";
import { type CheckContext, type Diagnostic, isTemplate, type Side } from "@mqb/sdk";
import { checkDestination, compilePattern, literalsOf, PATTERN_HINT } from "@mqb/sdk/unstable";
import { DEFAULT_MAX_MESSAGE, deletes, type FileConfig, folderModeOf, mayNameFileSet, modeOf } from "./config.ts";

type Problem = Pick<Diagnostic, "level" | "code">;
type AddDiagnostic = (problem: Problem, field: string, message: string, hint?: string) => void;

const INVALID: Problem = { level: "error", code: "MQB_FILE_OPTION" };
const TEMPLATE: Problem = { level: "error", code: "MQB_FILE_TEMPLATE" };
const NO_EFFECT: Problem = { level: "warning", code: "MQB_CONFIG_NO_EFFECT" };

/** A message template token, such as `${payload:id}` or `${env:X}`. */
const MESSAGE_TOKEN = /\$\{[A-Za-z_][\w.]*:[^}]*\}/;

/** Validates constraints that the schema cannot express, without accessing the file system. */
export function checkFile(config: FileConfig, context: Pick<CheckContext, "side" | "service">): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const add: AddDiagnostic = (problem, field, message, hint) => {
    diagnostics.push({ ...problem, path: [field], message, ...(hint ? { hint } : {}) });
  };
  if (config.encryption != null) diagnostics.push(...checkEncryption(config.encryption, context));
  for (const field of ["path", "group_id"] as const) {
    const token = MESSAGE_TOKEN.exec(field === "path" ? literalsOf(config.path).join("") : (config[field] ?? ""))?.[0];
    if (token === undefined) continue;
    const message = `file.${field} contains ${token}, which is not supported here and would become part of the file name`;
    add(TEMPLATE, field, message, "a variable is written ${NAME}, without a colon");
  }
  checkWindows(config, add);
  diagnostics.push(...checkDestination(config.path, "path", context.side));
  if (isTemplate(config.path) && context.side === "output") checkTemplatedSink(config, add);
  if (parseDelimiter(config.delimiter) === undefined)
    add(INVALID, "delimiter", "file.delimiter must have 1 to 16 bytes");
  if (config.format === "csv") diagnostics.push(...checkCsv(config.csv ?? undefined, config.delimiter, context.side));
  else if (config.csv != null && !config.infer_format)
    add(NO_EFFECT, "csv", `the csv block has no effect with format: ${config.format}`, "set format: csv");
  checkSides(config, context.side, add);
  diagnostics.push(...checkInferTypes(config, context.side));
  if (config.format === "json_array") checkJsonArray(config, context.side, add);
  if (context.side === "input") diagnostics.push(...checkRecordsAt(config));
  if (config.infer_format && context.side === "input") checkInferred(config, add);
  const isFolder = context.side === "output" && folderModeOf(config) !== undefined;
  if (isFolder) diagnostics.push(...checkPartitions(config));
  if (context.side === "output") checkUnusedOutputFields(config, add);
  if (config.format === "parquet" && !isFolder) checkParquet(config, add);
  else if (context.side === "input") checkSource(config, add);
  else checkSink(config, add);
  return diagnostics;
}

function checkWindows(config: FileConfig, add: AddDiagnostic): void {
  if (process.platform !== "win32") return;

  if (/^\/dev\/(?!std(?:in|out)$)/.test(config.path))
    add(INVALID, "path", `Windows has no ${config.path}`, "use - for standard input or output, or the null endpoint");
  if (deletes(config) && !mayNameFileSet(config))
    add(
      INVALID,
      "delete",
      "file.delete replaces a file while it is open, which Windows does not allow",
      "use mode: group_subscribe, or the dir_spool endpoint",
    );
}

/** Fields that apply to only one side, and their no-op values. */
const SINGLE_SIDE_FIELDS: readonly { field: keyof FileConfig; side: Side; unset?: unknown }[] = [
  { field: "schema", side: "output" },
  { field: "mode", side: "input" },
  { field: "delete", side: "input", unset: false },
  { field: "group_id", side: "input" },
  { field: "checkpoint_store", side: "input" },
  { field: "read_from_tail", side: "input", unset: false },
  { field: "source_metadata", side: "input", unset: false },
  { field: "hive_partitioning", side: "input" },
  { field: "records_at", side: "input" },
  { field: "record_start", side: "input" },
  { field: "infer_format", side: "input", unset: false },
  { field: "max_message_bytes", side: "input", unset: DEFAULT_MAX_MESSAGE },
  { field: "on_oversize", side: "input", unset: "fail" },
  { field: "name_by", side: "output", unset: "auto" },
  { field: "idempotency", side: "output" },
  { field: "extension", side: "output" },
  ...(Object.keys(rollingFields) as (keyof FileConfig)[]).map((field) => ({ field, side: "output" as const })),
  { field: "fsync", side: "output", unset: "off" },
  { field: "fsync_interval_ms", side: "output" },
];

function checkSides(config: FileConfig, actual: Side, add: AddDiagnostic): void {
  for (const { field, side, unset } of SINGLE_SIDE_FIELDS) {
    const value = config[field];
    if (side === actual || value == null || value === unset) continue;
    const where = actual === "input" ? "on a source, only on a target" : "on a target, only on a source";
    add(NO_EFFECT, field, `file.${field} has no effect ${where}`, "remove it");
  }
}

function checkUnusedOutputFields(config: FileConfig, add: AddDiagnostic): void {
  if (config.schema != null && config.format !== "parquet")
    add(NO_EFFECT, "schema", `file.schema has no effect with format: ${config.format}`, "set format: parquet");
  if (config.extension != null && !folderModeOf(config))
    add(NO_EFFECT, "extension", "file.extension has no effect on a single file", "end path with a slash");
}

function checkTemplatedSink(config: FileConfig, add: AddDiagnostic): void {
  // A part's name covers a range of positions, so parts can only be written to one directory.
  if (folderModeOf(config) === "source_position")
    add(TEMPLATE, "path", "name_by: source_position requires a constant path");
  // A file that is reopened must get the same columns.
  if (config.format === "csv" && !folderModeOf(config) && config.csv?.header === false && config.csv.columns == null)
    add(TEMPLATE, "path", "a templated path requires csv.header or csv.columns");
}

/** Options that need delimited records, and whether each is set. */
function lineOptions(config: FileConfig): Record<string, boolean> {
  return {
    mode: modeOf(config) !== "consume",
    delete: removesRecords(config),
    delimiter: config.delimiter != null,
    on_oversize: config.on_oversize === "skip",
  };
}

/** Whether `delete` applies to the records of one file rather than to whole files. */
function removesRecords(config: FileConfig): boolean {
  return config.delete === true && !mayNameFileSet(config);
}

function checkRecordStart(config: FileConfig, add: AddDiagnostic): void {
  const { record_start: pattern, format, infer_format: infersFormat, records_at: recordsAt } = config;
  if (pattern == null) return;

  if (!infersFormat && format !== "raw" && format !== "payload")
    add(INVALID, "record_start", `file.record_start is not supported with format: ${format}`, "set format: raw");
  if (recordsAt && recordsAt !== "auto")
    add(INVALID, "record_start", "file.record_start cannot be combined with records_at", "remove one of them");
  try {
    compilePattern(pattern);
  } catch (error) {
    add(INVALID, "record_start", `file.record_start is invalid: ${(error as Error).message}`, PATTERN_HINT);
  }
}

function checkJsonArray(config: FileConfig, side: Side, add: AddDiagnostic): void {
  const appends = side === "output" && !folderModeOf(config);
  const unsupported = {
    ...lineOptions(config),
    encryption: appends && config.encryption != null,
    fsync: appends && config.fsync === "periodic",
  };
  const hint = "remove it, or use JSON Lines with format: raw";
  for (const [field, isSet] of Object.entries(unsupported))
    if (isSet) add(INVALID, field, `this file.${field} is not supported with format: json_array`, hint);
}

function checkInferred(config: FileConfig, add: AddDiagnostic): void {
  const unsupported = {
    ...lineOptions(config),
    format: config.format !== "normal",
    compression: config.compression !== "none",
    encryption: config.encryption != null,
  };
  for (const [field, isSet] of Object.entries(unsupported))
    if (isSet)
      add(INVALID, field, `this file.${field} requires an explicit format`, "set format, without infer_format");
}

function checkParquet(config: FileConfig, add: AddDiagnostic): void {
  const unsupported = {
    ...lineOptions(config),
    group_id: config.group_id != null && config.checkpoint_store == null,
    read_from_tail: config.read_from_tail === true,
    max_message_bytes: config.max_message_bytes !== DEFAULT_MAX_MESSAGE,
    record_start: config.record_start != null,
    encryption: config.encryption != null,
    fsync: config.fsync === "periodic",
    fsync_interval_ms: config.fsync_interval_ms != null,
  };
  const hint = "remove it; the object_store endpoint handles directories of Parquet files and can encrypt them";
  for (const [field, isSet] of Object.entries(unsupported))
    if (isSet) add(INVALID, field, `this file.${field} is not supported with format: parquet`, hint);
}

function checkSource(config: FileConfig, add: AddDiagnostic): void {
  const mode = modeOf(config);
  checkRecordStart(config, add);
  if (mode === "group_subscribe" && config.group_id == null)
    add(INVALID, "group_id", "file.mode: group_subscribe needs file.group_id");
  if (config.group_id != null && /[/\\\0]/.test(config.group_id))
    add(INVALID, "group_id", "file.group_id becomes part of a file name and must not hold / or \\");
  if (config.records_at && (mode !== "consume" || (deletes(config) && removesRecords(config))))
    add(INVALID, "records_at", "file.records_at requires mode: consume without delete");
  if (config.checkpoint_store != null && config.group_id == null)
    add(INVALID, "checkpoint_store", "file.checkpoint_store needs file.group_id");
  if (config.mode === undefined) checkWithoutMode(config, add);
  else checkModeFields(config, add);
  if (config.compression !== "none") checkPacked("compression", "compressed", config, add);
  if (config.encryption != null) checkPacked("encryption", "encrypted", config, add);
  const encoding = config.format === "csv" ? otherEncoding(config.csv) : undefined;
  if (encoding && !isSingleByte(encoding) && (mode !== "consume" || removesRecords(config)))
    add(
      INVALID,
      "csv",
      `a file in ${encoding} needs mode: consume, and its records cannot be deleted`,
      "save it as UTF-8",
    );
  if (config.format === "csv" && mode === "subscribe" && deletes(config))
    add(INVALID, "delete", "file.format: csv cannot be combined with mode: subscribe and delete: true");
  if (config.format === "csv" && config.on_oversize === "skip")
    add(
      INVALID,
      "on_oversize",
      "file.on_oversize: skip cannot be combined with format: csv",
      "an oversized row is usually caused by an unclosed quote",
    );
}

function checkWithoutMode(config: FileConfig, add: AddDiagnostic): void {
  for (const field of ["delete", "group_id", "read_from_tail"] as const) {
    if (config[field] == null || config[field] === false) continue;
    if (field === "group_id" && config.checkpoint_store != null) continue;
    if (field === "delete" && mayNameFileSet(config)) continue;
    // `checkPacked` reports it, regardless of the mode.
    if (field === "delete" && (config.compression !== "none" || config.encryption != null)) continue;
    add(NO_EFFECT, field, `file.${field} has no effect without an explicit file.mode`, modeHint(field));
  }
}

function checkModeFields(config: FileConfig, add: AddDiagnostic): void {
  const { mode } = config;
  if (mode === "group_subscribe" && config.delete === true)
    add(INVALID, "delete", "file.delete works with mode: consume or subscribe");
  if (mode !== "group_subscribe" && config.group_id != null)
    add(INVALID, "group_id", "file.group_id belongs to mode: group_subscribe");
  if (mode !== "group_subscribe" && config.read_from_tail === true)
    add(INVALID, "read_from_tail", "file.read_from_tail belongs to mode: group_subscribe");
}

function checkPacked(
  field: "compression" | "encryption",
  adjective: string,
  config: FileConfig,
  add: AddDiagnostic,
): void {
  const mode = modeOf(config);
  if (mode !== "consume") add(INVALID, field, `file.${field} works with mode: consume only, not with mode: ${mode}`);
  if (removesRecords(config))
    add(
      INVALID,
      field,
      `file.${field} cannot be combined with delete: true: records cannot be removed from ${adjective} data`,
    );
}

function modeHint(field: string): string {
  return field === "delete"
    ? "add mode: consume, or end the path of a folder with a slash"
    : "add mode: group_subscribe";
}

function checkSink(config: FileConfig, add: AddDiagnostic): void {
  if (config.idempotency != null) {
    add(
      NO_EFFECT,
      "idempotency",
      "file.idempotency is a deprecated alias of file.name_by",
      config.idempotency ? "write name_by: source_position" : "write name_by: write_time",
    );
  }
  if (folderModeOf(config) === "source_position" && config.format === "csv")
    add(
      INVALID,
      "format",
      "file.format: csv cannot be combined with name_by: source_position: each part would need its own header",
    );
  if (config.fsync_interval_ms != null && config.fsync !== "periodic")
    add(NO_EFFECT, "fsync_interval_ms", "file.fsync_interval_ms has no effect without fsync: periodic");
}
