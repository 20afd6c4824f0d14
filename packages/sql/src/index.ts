export { ChangeIds, Fnv128, type IdHash } from "./changes/change-id.ts";
export { ChangeCheckpoint } from "./changes/checkpoint.ts";
export { type ChangeChunk, type ChangedTable, changedTable, DELETE, INSERT, UPDATE } from "./changes/chunk.ts";
export { type ChangeFilter, DeliveryQueue, EMPTY_DELIVERY, type Settled } from "./changes/delivery-queue.ts";
export { ChangeFields, type ChangeNames, changeNames } from "./changes/fields.ts";
export { FlowControl } from "./changes/flow-control.ts";
export { LatestWriter } from "./changes/latest-writer.ts";
export { ChangeLog, type Part, type Taken } from "./changes/log.ts";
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
export { CHANGES, describeChangedTable, selectsChangedTables, slotFor } from "./changes.ts";
export type { SqlxConfig, SqlxOptions } from "./config.ts";
export type * from "./contract.ts";
export { creationLog } from "./creation-log.ts";
export { requiringTable, storeSettings } from "./database.ts";
export { toDescription } from "./description.ts";
export { sqlx } from "./endpoint.ts";
export { errors as sqlErrors } from "./errors.ts";
export { followColumns } from "./follow-columns.ts";
export { afterGrace } from "./grace.ts";
export type { OwnTables, TablePurpose } from "./own-tables.ts";
export { isInteger, RowText } from "./sink/row-text.ts";
export { readText, wellFormed } from "./sink/values.ts";
export { cursorColumns, isUnique, positionValues } from "./source/keyset.ts";
export { PageBufferPool } from "./source/page-buffer-pool.ts";
export { chunks } from "./state/batches.ts";
export { entryOf as dedupEntry, expiredNumbers as expiredDedup, numberOf as dedupNumber } from "./state/dedup-store.ts";
export { type SqlStoreSetup, sqlStateStore } from "./state/state-store.ts";
export { TableStore } from "./state/table-store.ts";
export { mirrorTableName, parseTableName, qualifiedName, quoteIdentifier, type TableName } from "./table-name.ts";
export { sqlScheme } from "./uri.ts";
export { verifyTables } from "./verify/verify.ts";
