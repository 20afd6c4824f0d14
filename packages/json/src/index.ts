/**
 * Lossless JSON. Numbers preserve their source text, and fields can be located, read and replaced in a payload's bytes
 * without building a tree.
 */

export { type BatchFields, type BatchFieldsOptions, compileBatchFields } from "./batch-fields.ts";
export { Decimal, powerOfTen } from "./decimal.ts";
export { framingError, jsonErrors } from "./errors.ts";
export { compileFields, type FieldFinder, FieldKind } from "./fields.ts";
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
export { isValidJson, type ParseOptions, parseJson, peekJson, peekObject, tryParse } from "./parse.ts";
export { dottedPath, type FieldPath, formatPath, type JsonPath, parsePath } from "./path.ts";
export { parsePlainJson, tryParseJson } from "./plain.ts";
export { numberText, plainNumber, readString } from "./read.ts";
export { partsOf, readByteArray, readStringBytes } from "./spans.ts";
export { type FieldEdit, spliceFields } from "./splice.ts";
export { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from "./value.ts";
export { canonicalJson, jsonEquals, writeJson } from "./write.ts";
