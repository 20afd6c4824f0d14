/**
 * Lossless JSON. Numbers preserve their source text, and fields can be located, read and replaced in a payload's bytes
 * without building a tree.
 */

export {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  MAX_ASCII,
  MINUS,
  NINE,
  OPEN_ARRAY,
  OPEN_OBJECT,
  POINT,
  QUOTE,
  SPACE,
  ZERO,
} from "./ascii.ts";
export { type BatchFields, type BatchFieldsOptions, compileBatchFields } from "./batch-fields.ts";
export { collectBytes, encodeKey, writeChildren, writeCompact, writeKey, writeString } from "./compact.ts";
export { Decimal, powerOfTen } from "./decimal.ts";
export { framingError, jsonErrors } from "./errors.ts";
export { compileFields, type FieldFinder, FieldKind } from "./fields.ts";
export { type FieldEdit, JsonEditor, spliceFields } from "./json-editor.ts";
export { JsonIndex } from "./json-index.ts";
export { NO_NODE, ROOT_NODE } from "./json-records.ts";
export type { ParseOptions } from "./json-scanner.ts";
export {
  depthError,
  type HeapLimits,
  heapLimits,
  isLimitError,
  keyCountError,
  ValueCounter,
  VALUES_PER_CONTAINER,
} from "./limits.ts";
export { doubleText, JsonNumber, shortestFloat } from "./number.ts";
export { isValidJson, parseJson, peekJson, peekObject, tryParse } from "./parse.ts";
export { dottedPath, type FieldPath, formatPath, type JsonPath, parsePath } from "./path.ts";
export { parsePlainJson, tryParseJson } from "./plain.ts";
export { numberText, plainNumber, readString } from "./read.ts";
export { partsOf, readByteArray, readStringBytes } from "./spans.ts";
export { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from "./value.ts";
export { canonicalJson, jsonEquals, writeJson } from "./write.ts";
