/**
 * Building blocks for connectors of databases and other systems with typed rows. This entry is covered by semantic versioning.
 * @module
 */

// Descriptions of tables.
export { type ColumnDescription, type ColumnType, type TableDescription, withComputedFields } from "@mqb/core/plugin";
export { InputTables } from "./tables/sink/input-tables.ts";

// The types of input that has no description.
export { type CellTarget, CellTypes } from "./tables/inference/cell-types.ts";
export { conventionHint, unixTimeHint } from "./tables/inference/convention-hint.ts";
export {
  fitsInferred,
  INFERRED_TYPES,
  InferredType,
  type StringRule,
  toInferredValue,
  valueFitsInferred,
} from "./tables/inference/inferred-type.ts";
export { inferFields, readPrefix, stringRuleOf } from "./tables/inference/prefix.ts";
export type { StoredType } from "./tables/inference/stored-type.ts";

// Change events and document keys.
export { CHANGE_PREFIX, SOURCE_SNAPSHOT } from "@mqb/core/plugin";
export {
  CHANGE_CONTROL_KEYS,
  CHANGE_METADATA,
  type ChangeEvent,
  type ChangeMode,
  type ChangeOperation,
  changeMode,
  changeOrder,
  changeToApply,
  formatChangeKey,
  mapOldRow,
  readChangeEvent,
  TOMBSTONE_REMEDY,
  writeChangeEvent,
} from "./tables/changes/change-event.ts";
export { keyId, Placement, parseRowObject, sourceKey, withoutRowKey } from "./tables/changes/document-key.ts";
export { checkUniqueId, type RowId } from "./tables/changes/unique-id.ts";

// A copy into a table that already has rows.
export {
  declareResumedCopy,
  earlierRowsWarning,
  findsEarlierRows,
  isOneTimeCopy,
} from "./tables/sink/repeated-copy.ts";

// Reading a table once, or by a cursor column.
export { scanErrors } from "./errors.ts";
export { declareEmptiness, RESTART_IF_EMPTY } from "./source/restart.ts";
export { parseTypedPosition } from "./state/checkpoint.ts";
export { declareUpserts, outputUpserts, withNullRows } from "./tables/source/null-rows.ts";
export { OverlappingCursor } from "./tables/source/overlap.ts";
export { openScan, type ScanPage, type ScanReader } from "./tables/source/scan.ts";
export { type OpenPass, type PassRows, type PassStart, TiedCursor } from "./tables/source/ties.ts";

// Text as a time, a duration or bytes. These readers return `undefined` for text that they cannot read.
export { readBase64 } from "./tables/values/base64.ts";
export { compileDateReader, type DateReader, type DateReaderOptions } from "./tables/values/date-format/read.ts";
export { compileDateWriter, type DateWriter } from "./tables/values/date-format/write.ts";
export { DateTime, readDateTime } from "./tables/values/date-time.ts";
export { DURATION_UNITS, readDuration } from "./tables/values/duration.ts";
export { TimeZone } from "./tables/values/time-zone.ts";
export {
  readAnyTime,
  readExtendedJsonDate,
  readUnixTime,
  type UnixTimeUnit,
  unixTimeUnit,
} from "./tables/values/unix-time.ts";

// Exact values of each column type. These readers throw an `InvalidValue`.
export { isJsonNull, JSON_NULLS, JSON_NULLS_CONTROL_KEY } from "./tables/values/json-nulls.ts";
export {
  formatDate,
  formatIsoInstant,
  formatTime,
  formatTimestamp,
  InvalidValue,
  parseDate,
  parseTime,
  parseTimestamp,
} from "./tables/values/temporal.ts";
export {
  compileConverter,
  readBoolean,
  readBytes,
  readDate,
  readDecimal,
  readFloat,
  readInteger,
  readJson,
  readTime,
  readTimestamp,
  toRfc3339,
  type ValueConverter,
} from "./tables/values/typed-values.ts";

// JSON that keeps every digit of its numbers.
export {
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  parseJson,
  tryParse as parseJsonIfValid,
  writeJson,
} from "@mqb/json";

// The JSON envelope in which mq-bridge sends a message over a transport without headers.
export { type Envelope, readEnvelope, readEnvelopes } from "./metadata/envelope.ts";
