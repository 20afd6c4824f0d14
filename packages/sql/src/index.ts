export { ChangeCheckpoint } from "./changes/checkpoint.ts";
export { type ChangeChunk, type ChangedTable, changedTable, DELETE, INSERT, UPDATE } from "./changes/chunk.ts";
export { type ChangeFilter, DeliveryQueue, EMPTY_DELIVERY, type Settled } from "./changes/delivery-queue.ts";
export { type ChangeStream, MirrorConsumer } from "./changes/mirror-consumer.ts";
export { MirrorState, type MirrorTable, type TablePart } from "./changes/mirror-state.ts";
export { PhasedConsumer } from "./changes/phased-consumer.ts";
export type { SnapshotOutput, SnapshotProgress, SnapshotReader, TableScan } from "./changes/snapshot-consumer.ts";
export {
  compareTables,
  sourceTableName,
  type SourceTable,
  splitTableList,
  TablePatterns,
} from "./changes/table-pattern.ts";
export { ChangeIds, Fnv128, type IdHash } from "./changes/change-id.ts";
export { ChangeFields, type ChangeNames, changeNames } from "./changes/fields.ts";
export { LatestWriter } from "./changes/latest-writer.ts";
export { ChangeLog, type Part, type Taken } from "./changes/log.ts";
export { RowIndexer, extrasOf } from "./changes/row-indexer.ts";
export { FlowControl } from "./changes/flow-control.ts";
export { CHANGES, describeChangedTable, selectsChangedTables, slotFor } from "./changes.ts";
export type { SqlxConfig, SqlxOptions } from "./config.ts";
export type * from "./contract.ts";
export { sqlx } from "./endpoint.ts";
export { errors as sqlErrors } from "./errors.ts";
export { followColumns } from "./follow-columns.ts";
export type { TablePurpose, OwnTables } from "./own-tables.ts";
export { chunks } from "./state/batches.ts";
export { entryOf as dedupEntry, expiredNumbers as expiredDedup, numberOf as dedupNumber } from "./state/dedup-store.ts";
export { type SqlStoreSetup, sqlStateStore } from "./state/state-store.ts";
export { TableStore } from "./state/table-store.ts";
export { mirrorTableName, parseTableName, qualifiedName, quoteIdentifier, type TableName } from "./table-name.ts";
export { sqlScheme } from "./uri.ts";
export { afterGrace } from "./grace.ts";
export { isInteger, RowText } from "./sink/row-text.ts";
export { PageBufferPool } from "./source/page-buffer-pool.ts";
export { readText, wellFormed } from "./sink/values.ts";
export { creationLog } from "./creation-log.ts";
export { toDescription } from "./description.ts";
export { cursorColumns, isUnique, positionValues } from "./source/keyset.ts";
export { requiringTable, storeSettings } from "./database.ts";
export { rejectSelfMirror } from "./changes/mirror-target.ts";
export { verifyTables } from "./verify/verify.ts";
