/** Record formats, compression and part names for the file and object store endpoints. */

export { CHUNK_HEADROOM, isKernelBuffer, releaseKernelBuffer, takeKernelBuffer } from "@mqb/kernel";
export {
  type AtRestCipher,
  type AtRestEncryption,
  checkEncryption,
  type EncryptionSettings,
  openEncryption,
} from "./at-rest.ts";
export {
  type CsvConfig,
  compressionConfig,
  csvConfig,
  delimiterConfig,
  encryptionConfig,
  formatConfig,
} from "./config.ts";
export { type CsvSettings, checkCsv, csvSettings, kernelDialect } from "./csv-dialect.ts";
export { headerEnd, parseHeader, readStreamHeader } from "./decode/csv.ts";
export type {
  CsvStreamHeader,
  DecodedBatch,
  DecoderOptions,
  RaggedReport,
  RecordDecoder,
  Stamp,
} from "./decode/decoder.ts";
export { createDecoder } from "./decode/index.ts";
export { describeDelimiter, parseDelimiter } from "./delimiter.ts";
export { CsvEncoder, type CsvEncoderOptions, type CsvTarget, type EncodedRows } from "./encode/csv.ts";
export type { EncodedBatch, OnLoss, RecordEncoder, RejectedRecord } from "./encode/encoder.ts";
export { createEncoder } from "./encode/index.ts";
export { JSON_ARRAY } from "./encode/json-array.ts";
export { payloadsOf } from "./encode/payloads.ts";
export type { NonEnvelopeReason } from "./envelope/parse.ts";
export { formatErrors } from "./errors.ts";
export * from "./extensions.ts";
export {
  FORMAT_CONTROL_KEYS,
  type FormatName,
  formatOf,
  isEnvelope,
  type RecordFormat,
  SOURCE_PREFIX,
} from "./format.ts";
export { openPacker, openUnpacker, type Packing } from "./packing.ts";
export { CoveredRanges } from "./parts/covered-ranges.ts";
export { type PartRange, parsePartName, partExtension, partName } from "./parts/part-name.ts";
export { type PartPlan, type PlannedPart, planParts } from "./parts/plan-parts.ts";
export { fileTopic, nameHash, positionOf, type SourcePosition } from "./parts/position.ts";
export { looksSealed, SNIFF_BYTES } from "./sniff.ts";
