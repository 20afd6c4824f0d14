/** The code that the `file` and `object_store` endpoints share. They differ only in their `Bucket`. */

export {
  ABANDONED_MS,
  type Bucket,
  type BucketOptions,
  type Content,
  compareKeys,
  IDLE_TIMEOUT_MS,
  type ObjectInfo,
  STATE_FOLDER,
  type Staging,
} from "./bucket.ts";
export { withPartitionFields, withTypedValues } from "./copy-defaults.ts";
export { datasetErrors } from "./errors.ts";
export { fileExtension, requireFolderFormat, withFolderFormat } from "./folder-format.ts";
export { FILE_OPTION_HINTS, withFormatParams } from "./format-params.ts";
export { isStagingName, localKey, openLocal } from "./local-bucket.ts";
export { DatasetColumns } from "./read/columns.ts";
export {
  checkHead,
  decoderOptions,
  type FileDecoderOptions,
  openDecoder,
  reportOversize,
} from "./read/diagnostics.ts";
export { download } from "./read/download.ts";
export { describeCsv, FileDecoder, hasEnvelopes } from "./read/file-decoder.ts";
export { findRecords, type Leaf, leavesOf } from "./read/find-records.ts";
export {
  type DataFile,
  type Dataset,
  folderFilter,
  isPattern,
  listFiles,
  type PathFilter,
  patternFilter,
} from "./read/listing.ts";
export { type LocalCsvContext, localCsvOptions } from "./read/local-csv.ts";
export {
  csvOfUri,
  type FormatOptions,
  formatOfPath,
  hasVaryingExtension,
  optionsOfFile,
  optionsOfFormat,
  patternAsTarget,
  type RecordSettings,
  readFields,
  settingsOf,
  withBackslashNull,
} from "./read/options.ts";
export { createStamp, withOrigin } from "./read/origin.ts";
export { unreadBytes } from "./read/pass.ts";
export { DatasetReader } from "./read/reader.ts";
export { StreamedFile, type StreamedRecords } from "./read/streamed-file.ts";
export { unpack } from "./read/unpack.ts";
export { checkRecordsAt, recordsOfCopy } from "./read/unwrap.ts";
export { ignoring, statusOf } from "./status.ts";
export { formatTraits } from "./traits.ts";
export { warnOfDroppedField } from "./warn-once.ts";
export { checkpointPath, localCheckpointStore } from "./write/checkpoint-store.ts";
export { checkInferTypes, inferTypesConfig, withInferredTypes } from "./write/infer-types.ts";
export { withJsonCells } from "./write/json-cells.ts";
export {
  checkPartitions,
  configuredNaming,
  extensionConfig,
  hasPositions,
  rollingFields,
  rollingOptionsOf,
  type WriteMode,
  withRolling,
  writeCapabilities,
  writeModeOf,
} from "./write/options.ts";
export { checkDeclaredTypes, openParquetFormat } from "./write/parquet-format.ts";
export { ParquetRows, parquetSchemaConfig } from "./write/parquet-rows.ts";
export { openWriter } from "./write/writer.ts";
