/**
 * What the drivers, change streams and commands of mqb itself share. It may change in any release.
 * @module
 */

export type { Catalog, ChecksumSource, Checksums } from "./commands/catalog.ts";
export { changeCapabilities, DEFAULT_SLOT, slotEffect, slotFor } from "./source/change-capture.ts";
export { keyNames, type SqlxConfig, sqlxSchema } from "./options/config.ts";
export type * from "./contract/change-capture.ts";
export type * from "./contract/database.ts";
export type * from "./contract/dialect.ts";
export type * from "./contract/driver.ts";
export * from "./contract/keyed-table.ts";
export type * from "./contract/outbox.ts";
export type * from "./contract/pages.ts";
export type * from "./contract/queue.ts";
export type * from "./contract/scan.ts";
export type * from "./contract/schema-dialect.ts";
export type * from "./contract/state-tables.ts";
export type * from "./contract/statements.ts";
export type * from "./contract/table.ts";
export { requireFilePerTable, withStandardFormat } from "./commands/copy.ts";
export { CopyBatch, changeMetadata, copyColumnOf, copyLinesOf, isCopyPipeOffered, linesOf } from "./copy-pipe.ts";
export { driverFor, requiringTable, settingsOf, textRows, toDescription } from "./connection/database.ts";
export { type DueDialect, STANDARD_DUE_DIALECT } from "./due/dialect.ts";
export { sqlx } from "./endpoint.ts";
export { errors as sqlErrors, invalidConfig, rejected, rejectedStatement } from "./errors.ts";
export { captureIdentity, databaseLocation } from "./identity.ts";
export { countEscapes, writeEscaped, writeEscapedByte } from "./source/json-escape.ts";
export { DDL_LOCK_TIMEOUT_SECS, type LockWatch } from "./connection/locks.ts";
export { SQL_CONTROL_KEYS } from "./metadata.ts";
export { afterGrace, endPool, IDLE_LEASE_SECONDS, poolTimeout, unavailable } from "./connection/pool.ts";
export { IDLE_TRANSACTION_SECONDS, Reservation } from "./connection/reservation.ts";
export type { RowQuery, ServerSession } from "./connection/server-session.ts";
export { type ConnectionWatch, SessionMonitor } from "./connection/sessions.ts";
export { storageOf } from "./sink/values/cast.ts";
export { ColumnMap, UNNAMED_COLUMN } from "./sink/rows/column-map.ts";
export type { ForeignKey, LoadPlan, TableChanges, TableLoad } from "./sink/load/contract.ts";
export type { ListedForeignKey } from "./sink/load/foreign-keys.ts";
export type { LoadJob } from "./sink/load/load-job.ts";
export { beginLoad } from "./sink/load/table-load.ts";
export type { ManagedTable } from "./sink/managed-table.ts";
export { followsSourceTables } from "./sink/mode.ts";
export type { TableSetup } from "./sink/table-setup.ts";
export { PositionTable } from "./sink/position/position-table.ts";
export { writeUncovered } from "./sink/position/positioned-write.ts";
export { POSITION_SQL, POSITIONS_TABLE, type RowLocks, STANDARD_ROW_LOCKS } from "./sink/position/row-locks.ts";
export { copyVerbatim, isInteger } from "./sink/rows/row-text.ts";
export { OWNER_MARK, TableDdl, type TableDefinition } from "./sink/schema/ddl.ts";
export { hasUniqueKey, sameNames } from "./sink/schema/keys.ts";
export { ColumnNames } from "./sink/schema/names.ts";
export { type TableRecord, TableRegistry } from "./sink/schema/registry.ts";
export { TableSchema } from "./sink/schema/table-schema.ts";
export {
  type ChangeSink,
  type SinkController,
  TABLE_SINKS,
  type TableSink,
} from "./sink/table-sink.ts";
export { TableVersions } from "./sink/table-versions.ts";
export {
  CONVERSION_OPTIONS,
  type Conversion,
  type Conversions,
  conversionsOf,
  convertValue,
} from "./sink/values/unstorable.ts";
export { readText, wellFormed } from "./sink/values/values.ts";
export { claimMethods, queueTypes, retryOnDeadlock } from "./source/claims.ts";
export { followColumns } from "./source/follow-columns.ts";
export { cursorColumns, isUnique, orderColumns, positionOf, positionValues } from "./source/keyset.ts";
export { scanClause } from "./source/order.ts";
export { andWhere, countUpTo } from "./source/selection.ts";
export { aggregateText } from "./state/aggregate-store.ts";
export { chunks } from "./state/batches.ts";
export { positionText, positionVersion } from "./state/checkpoint-store.ts";
export { entryOf as dedupEntry, expiredNumbers as expiredDedup, numberOf as dedupNumber } from "./state/dedup-store.ts";
export { type SqlStoreSetup, serverStateStore, sqlStateStore } from "./state/state-store.ts";
export { TableStore } from "./state/table-store.ts";
export { type MysqlQuoting, sqlSegments } from "./statement/lexer.ts";
export { withPlaceholders } from "./statement/parse.ts";
export {
  catalogName,
  mirrorTableName,
  parseTableName,
  qualifiedName,
  quoteIdentifier,
  quoteString,
  type TableName,
} from "./options/table-name.ts";
export {
  compareTables,
  type SourceTable,
  sourceTableName,
  splitTableList,
  TablePatterns,
} from "./options/table-pattern.ts";
export { cdcScheme, sqlScheme } from "./options/uri.ts";
export {
  type ValueOptions,
  valueOptionSchemas,
  valueOptionsOf,
  withValueFormat,
  writeRfc3339,
} from "./options/value-format.ts";
