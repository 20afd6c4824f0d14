export { collectRows } from "./batches.ts";
export { ChangeIds, Fnv128 } from "./change-id.ts";
export { ChangeCheckpoint, checkpointValue } from "./checkpoint.ts";
export { type ChangedTable, changedTable, DELETE, INSERT, type PipedRows, TRUNCATE, UPDATE } from "./chunk.ts";
export {
  CONSUME_MODES,
  captureCapabilities,
  captureOptions,
  consumeOf,
  describeChangedTable,
  selectsChangedTables,
} from "./config.ts";
export { captureCopy, captureTraits } from "./copy.ts";
export { OptionReport, type ProbeReport, probeCapture } from "./diagnostics.ts";
export { cdcErrors, DecodeError } from "./errors.ts";
export { ChangeFields, type ChangeNames, changeNames } from "./fields.ts";
export { ChangeLog } from "./log.ts";
export type { ChangeFilter } from "./log-consumer.ts";
export { MirrorConsumer, type MirrorSource } from "./mirror-consumer.ts";
export { isRewritten, MirrorState, type MirrorTable, type TablePart } from "./mirror-state.ts";
export { checkTargetNames, rejectSelfMirror, type SessionLock } from "./mirror-target.ts";
export type { Overlap, PartialProgress } from "./phased-consumer.ts";
export {
  labelOf,
  NULL_VALUE,
  PRESENT,
  type RowColumn,
  RowIndexer,
  type RowTable,
  RowWriter,
  type Tuple,
  UNCHANGED,
  type ValueFormat,
} from "./row-writer.ts";
export { isMirrored, requestCopy } from "./sink/record.ts";
export type { SnapshotOutput, SnapshotReader, TableScan } from "./snapshot-consumer.ts";
export { CaptureSource, type StreamOptions } from "./source.ts";
export { ACKED, CONFIRMED, type LogReader, StreamConsumer, type StreamHost } from "./stream-consumer.ts";
export { rejectSwitchedOver } from "./switched-over.ts";
