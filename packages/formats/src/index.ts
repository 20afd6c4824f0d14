/** Record formats, compression and part names for the file and object store endpoints. */

export { CHUNK_HEADROOM, isKernelBuffer, releaseKernelBuffer, takeKernelBuffer } from "@mqb/kernel";
export {
  type AtRestCipher,
  type AtRestEncryption,
  checkEncryption,
  type EncryptionSettings,
  looksSealed,
  openEncryption,
  SNIFF_BYTES,
} from "./at-rest.ts";
export { textColumns } from "./cell-options.ts";
export {
  type CsvConfig,
  compressionConfig,
  csvConfig,
  delimiterConfig,
  encryptionConfig,
  formatConfig,
} from "./config.ts";
export { createDecoder, createEncoder } from "./create.ts";
export { type CsvSettings, checkCsv, csvSettings, kernelDialect, otherEncoding } from "./csv-dialect.ts";
export type { DecodedBatch, DecoderOptions, RaggedReport, RecordDecoder, Stamp } from "./decode/decoder.ts";
export type { CsvLayout } from "./decode/layout/find-layout.ts";
export { CsvHead } from "./decode/layout/head.ts";
export { CONVENTION_SAMPLE_BYTES } from "./decode/local-csv.ts";
export { recordCount, recordsBefore } from "./decode/skipping.ts";
export { describeDelimiter, parseDelimiter } from "./delimiter.ts";
export { CsvEncoder, type CsvEncoderOptions, type CsvTarget, type EncodedRows } from "./encode/csv.ts";
export { endsWithinQuotes, parseHeader } from "./encode/csv-append.ts";
export { unescapeName } from "./encode/csv-formulas.ts";
export {
  type EncodedBatch,
  payloadsOf,
  type RecordEncoder,
  type RejectedRecord,
} from "./encode/encoder.ts";
export { JSON_ARRAY } from "./encode/json-array.ts";
export type { NonEnvelopeReason } from "./envelope/parse.ts";
export { formatErrors } from "./errors.ts";
export {
  codecOfPath,
  EXTENSIONS,
  type ExtensionOptions,
  FORMAT_CONTROL_KEYS,
  type FormatName,
  formatExtension,
  formatOf,
  isEnvelope,
  isJsonLinesPath,
  type RecordFormat,
} from "./format.ts";
export { isJson, jsonStack, skipSpace, skipString, skipValue } from "./json/scan.ts";
export { openPacker, openUnpacker, type Packing } from "./packing.ts";
export { CoveredRanges, type PartPlan, type PlannedPart, planParts } from "./parts/plan-parts.ts";
export {
  fileTopic,
  nameHash,
  type PartRange,
  parsePartName,
  partName,
  positionOf,
  type SourcePosition,
} from "./parts/position.ts";
export { encodingOf, isSingleByte, markLength, Transcoder } from "./text.ts";
