/**
 * Byte loops for CSV conversion, record splitting, JSON string escaping and field lookup, implemented in WebAssembly
 * SIMD with a JavaScript fallback.
 */
export type { CsvDialect } from "./csv-dialect.ts";
export { type CsvCell, type CsvRecord, readCsvRecords } from "./csv-records.ts";
export type { CsvSlab, RaggedRow } from "./csv-slab.ts";
export { CsvToJson, type CsvToJsonOptions } from "./csv-to-json.ts";
export { type Engine, simdAvailable } from "./engine.ts";
export { FIELD_FLAGS, type FieldRows, FieldTable, UNSUPPORTED_DOCUMENT } from "./field-rows.ts";
export { jsonColumns } from "./json-columns.ts";
export {
  type AffixOptions,
  decodeBase64,
  encodeBase64,
  escapeJsonStrings,
  joinRanges,
  type TextBatch,
  type TextOptions,
  unescapeJsonStrings,
} from "./json-strings.ts";
export {
  type CsvRejection,
  type CsvRejectionReason,
  type CsvRows,
  csvHeaderRow,
  JsonToCsv,
  type JsonToCsvOptions,
} from "./json-to-csv.ts";
export { isKernelBuffer, releaseKernelBuffer, takeKernelBuffer } from "./kernel-buffers.ts";
export { hashBytes, type KeySlot, keySlots } from "./key-slots.ts";
export { ESCAPES as JSON_ESCAPES, writeEscape as writeJsonEscape } from "./loops/escape.ts";
export {
  MAX_DEPTH as MAX_JSON_DEPTH,
  scanString as scanJsonString,
  scanValue as scanJsonValue,
  skipWhitespace as skipJsonWhitespace,
} from "./loops/json-walk.ts";
export { Pieces } from "./pieces.ts";
export type { Ranges } from "./ranges.ts";
export {
  CHUNK_HEADROOM,
  isRecordError,
  RecordError,
  type RecordErrorKind,
  type RecordReader,
  type RecordSlab,
} from "./records.ts";
export type { OversizeRecord, SplitSlab } from "./split-slab.ts";
export { RecordSplitter, type RecordSplitterOptions } from "./splitter.ts";
export { uniqueNames } from "./unique-names.ts";
