import type { OpenContext } from "@mqb/core/plugin";
import type { SqlxConfig } from "../options/config.ts";
import type { TableName } from "../options/table-name.ts";
import type { ValueOptions } from "../options/value-format.ts";
import type { Dialect } from "./dialect.ts";
import type { KeyedTable } from "./keyed-table.ts";
import type { OutboxSource, SqlOutbox } from "./outbox.ts";
import type { PageSource, PreparedPages } from "./pages.ts";
import type { SqlQueue } from "./queue.ts";
import type { PreparedScan, ScanSource } from "./scan.ts";
import type { SchemaDialect } from "./schema-dialect.ts";
import type { StateTables } from "./state-tables.ts";
import type { InsertPlan, PreparedInsert, PreparedLookup, StatementPieces } from "./statements.ts";
import type { TableInfo, TableTraits } from "./table.ts";

// These hooks are declared here because `dialect.ts` cannot import `SqlDatabase`, which has a dialect.
declare module "./dialect.ts" {
  interface Dialect {
    /**
     * Lists the referencing table and the ON DELETE action of each foreign key to a table, or to one of its partitions. The
     * action is `hidden` if the user cannot see it. An outbox needs it.
     */
    listReferences?(database: SqlDatabase, name: TableName, table: TableInfo): Promise<string[][]>;
    /** Implements `advance_sequences` after a table was written, and never rejects. Absent if an insert advances the counters. */
    reconcileSequences?(
      database: SqlDatabase,
      table: TableName,
      config: SqlxConfig,
      context: OpenContext,
    ): Promise<void>;
  }
}

/**
 * A connection pool. Methods may be called concurrently, and settle soon after their signal aborts. They throw
 * `connection` errors for a lost server or an environment fault, `retryable` for locks, deadlocks and a full pool,
 * `permanent` for an invalid row, and `config` for wrong credentials or a missing database.
 */
export interface SqlDatabase {
  readonly dialect: Dialect;
  /** See `SqlDriver.target`. */
  readonly target: string;
  /** Returns `undefined` if there is no such table or view. */
  describe(table: TableName, signal?: AbortSignal): Promise<TableInfo | undefined>;
  /** Returns `undefined` if there is no such table or view. Cheaper than `describe`. */
  traits(table: TableName): Promise<TableTraits | undefined>;
  /** Whether there is such a table or view. Cheaper than `traits`. */
  exists(table: TableName): Promise<boolean>;
  /**
   * Returns a string for each table, even a missing one, that changes when its `describe` or `traits` would. The number
   * of queries does not depend on the number of tables.
   */
  schemaVersions(tables: readonly TableName[], signal?: AbortSignal): Promise<readonly string[]>;
  /** Lists the tables of the default schema. A row has a table's name, and may have that of a table that it references. */
  listTables?(): Promise<readonly (readonly unknown[])[]>;
  /** Creates the queue table of `auto_create_table` unless it exists. */
  createQueueTable(table: TableName): Promise<void>;
  /** Creates a schema unless it exists, and returns whether it did. Absent if the database has no schemas. */
  createSchema?(name: string): Promise<boolean>;
  schemaDialect(): Promise<SchemaDialect>;
  prepareInsert(insert: InsertPlan, signal?: AbortSignal): Promise<PreparedInsert>;
  /** With `Dialect.hasCopy`: inserts lines in the text format of COPY, atomically. `table` is the quoted name. */
  copyLines?(table: string, columns: readonly string[], lines: Buffer, signal: AbortSignal): Promise<void>;
  prepareLookup(query: StatementPieces, options: ValueOptions, signal?: AbortSignal): Promise<PreparedLookup>;
  /** `key` names the columns of a unique index. */
  keyedTable(table: TableInfo, key: readonly string[]): KeyedTable;
  /** Prepares to read rows in the order of the cursor columns. Rows with a NULL in one of them are skipped. */
  preparePages(source: PageSource): Promise<PreparedPages>;
  /** Prepares to read every row of a table or query once. */
  prepareScan(source: ScanSource): Promise<PreparedScan>;
  /** @param select With `Dialect.hasCustomClaims`: a custom claim statement, whose only parameter is the limit. */
  queue(table: TableName, select?: string): Promise<SqlQueue>;
  outbox(source: OutboxSource): Promise<SqlOutbox>;
  /** Runs a small statement, such as one for checkpoints or state. The placeholder is `?` in every dialect. */
  execute(sql: string, values: readonly SqlValue[], signal?: AbortSignal): Promise<readonly (readonly SqlValue[])[]>;
  /** Supports `unnest(CAST(? AS text[]))` and data-modifying WITH clauses, as PostgreSQL does. */
  readonly supportsArrays?: true;
  /** Runs several statements atomically. */
  transaction<T>(work: (execute: SqlDatabase["execute"]) => Promise<T>): Promise<T>;
  /** Replaces this package's checkpoint and state tables in a dialect that needs other statements. */
  readonly stateTables?: StateTables;
  /** Describes a statement of this pool or its reserved connections that waits for a lock, and the session that blocks it. */
  lockWait?(): string | undefined;
  /** Returns a view whose operations can share a transaction. It does not count toward `maxConnections`. */
  reserve(signal: AbortSignal): Promise<SqlConnection>;
  close(): Promise<void>;
}

/**
 * A database whose operations, including those of the objects that it has prepared, run one at a time and join its open
 * transaction. Within one, each operation is atomic by a savepoint, so a rejected write leaves the transaction usable.
 * After an error that ends the transaction, such as a deadlock or a lost connection, every operation and `commit` throw
 * a `connection` error until `rollback`. `close` rolls back, and leaves the pool open.
 */
export interface SqlConnection extends SqlDatabase {
  /** `false` for MySQL, where DDL between `begin` and `commit` throws, because it would commit the transaction. */
  readonly hasTransactionalDdl: boolean;
  /** Starts a transaction that may stay idle for any time. On SQLite it blocks every other writer of the file. */
  begin(signal: AbortSignal): Promise<void>;
  commit(): Promise<void>;
  /** Never rejects. */
  rollback(): Promise<void>;
  /**
   * Runs `work` between `begin` and `commit`, and rolls back if it rejects. Without transactional DDL, a DDL statement
   * rolls the transaction back, takes effect on its own, and makes `work` run again from its start. So does a deferred
   * constraint that fails the commit: in the next run, it fails the operation that violates it. A server ends the
   * transaction if it is idle for 30 seconds.
   */
  atomically<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T>;
  /** Counts the transactions that were rolled back. When it changes, whatever was remembered about recent writes is void. Required with `atomically`. */
  rollbacks?(): number;
  /** Like `execute` within the open transaction, but without the round trip for a savepoint: an error ends it. */
  executeOrAbort: SqlDatabase["execute"];
  /** Runs `work`, whose operations save the same round trip. The first that fails throws its error and ends the transaction. */
  withoutSavepoints<T>(work: () => Promise<T>): Promise<T>;
  /**
   * From now on, also within an open transaction, writes check no foreign keys and run no referential actions. On
   * PostgreSQL they fire no triggers either; MySQL and SQLite cannot disable triggers. On SQLite, the first call is like
   * DDL on MySQL: it repeats the work of `atomically`, and throws after `begin`.
   * @throws An environment fault that names the missing privilege.
   */
  actAsReplica(): Promise<void>;
}

/** Results contain strings for text and integers, and bytes for binary values. */
export type SqlValue = string | Uint8Array | bigint | null;
