export {
  CONSUME_MODES,
  changeCapabilities,
  consumeOf,
  describeChangedTable,
  selectsChangedTables,
  slotFor,
} from "./changes/capture.ts";
export { ChangeIds, Fnv128, type IdHash } from "./changes/change-id.ts";
export { ChangeCheckpoint } from "./changes/checkpoint.ts";
export { type ChangeChunk, type ChangedTable, changedTable, DELETE, INSERT, UPDATE } from "./changes/chunk.ts";
export { commitAtOnce } from "./changes/commit-at-once.ts";
export { DecodeError } from "./changes/decode-error.ts";
export { type ChangeFilter, type CommitResult, DeliveryQueue, EMPTY_DELIVERY } from "./changes/delivery-queue.ts";
export { ChangeFields, type ChangeNames, changeNames } from "./changes/fields.ts";
export { FlowControl } from "./changes/flow-control.ts";
export { LatestWriter } from "./changes/latest-writer.ts";
export { ChangeLog, type PartialTransaction, type RowRange } from "./changes/log.ts";
export { type ChangeStream, MirrorConsumer } from "./changes/mirror-consumer.ts";
export { MirrorState, type MirrorTable, type TablePart } from "./changes/mirror-state.ts";
export { rejectSelfMirror } from "./changes/mirror-target.ts";
export { PhasedConsumer } from "./changes/phased-consumer.ts";
export { extrasOf, RowIndexer } from "./changes/row-indexer.ts";
export type { SnapshotOutput, SnapshotProgress, SnapshotReader, TableScan } from "./changes/snapshot-consumer.ts";
export {
  compareTables,
  type SourceTable,
  sourceTableName,
  splitTableList,
  TablePatterns,
} from "./changes/table-pattern.ts";
export { optionError } from "./check.ts";
export type { SqlxConfig, SqlxOptions } from "./config.ts";
export type * from "./contract.ts";
export { SQL_CONTROL_KEYS } from "./control-metadata.ts";
export { creationLog } from "./creation-log.ts";
export { requiringTable, toDescription } from "./database.ts";
export { sqlx } from "./endpoint.ts";
export { errors as sqlErrors } from "./errors.ts";
export { afterGrace } from "./grace.ts";
export { countEscapes, writeEscaped, writeEscapedByte } from "./json-escape.ts";
export { failedProbe } from "./probe.ts";
export { isInteger, RowText } from "./sink/row-text.ts";
export { readText, wellFormed } from "./sink/values.ts";
export { claimMethods, retryOnDeadlock } from "./source/claims.ts";
export { followColumns } from "./source/follow-columns.ts";
export { cursorColumns, isUnique, orderColumns, positionOf, positionValues } from "./source/keyset.ts";
export { PageBufferPool } from "./source/page-buffer-pool.ts";
export { chunks } from "./state/batches.ts";
export { entryOf as dedupEntry, expiredNumbers as expiredDedup, numberOf as dedupNumber } from "./state/dedup-store.ts";
export { type SqlStoreSetup, serverStateStore, sqlStateStore } from "./state/state-store.ts";
export { TableStore } from "./state/table-store.ts";
export { mirrorTableName, parseTableName, qualifiedName, quoteIdentifier, type TableName } from "./table-name.ts";
export { cdcScheme, percentDecode, sqlScheme } from "./uri.ts";
export { verifyTables } from "./verify/verify.ts";
