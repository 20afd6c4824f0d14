import type {
  BacklogProbe,
  Clock,
  ColumnType,
  Consumer,
  Diagnostic,
  Logger,
  OpenContext,
  Slab,
  StateStore,
} from "@mqb/core/plugin";
import type { FieldKind } from "@mqb/json";
import type { TlsConfig } from "@mqb/net";
import type { Checkpoint, CheckpointContext } from "@mqb/sdk";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import type { PassStart } from "@mqb/sdk/tables";
import type { CheckpointStorage } from "@mqb/sdk/unstable";
import type { SqlxConfig } from "./options/config.ts";
import type { NameRules, TableName } from "./options/table-name.ts";
import type { ValueConfig, ValueOptions } from "./options/value-format.ts";

declare module "@mqb/core/plugin" {
  interface PluginServices {
    /** The drivers that the database plugins provide, by URL scheme. */
    readonly [driver: `sql:${string}`]: SqlDriver;
  }
}

/**
 * What distinguishes a database, as far as it is known without a connection. Shared code decides by these members and never
 * by the name. An absent member means standard SQL, or that the database lacks the feature. The modules that have hooks
 * of their own, such as `foreign-keys.ts`, add them to this interface.
 */
export interface Dialect extends NameRules {
  /** For messages, and the `system` of its native types. */
  readonly name: string;
  /** The port of a server. Without it, a URL names a file. */
  readonly defaultPort?: number | undefined;
  /** The endpoint that reads several tables from one snapshot. It takes the place of the option `tables`. */
  readonly snapshotEndpoint?: string;
  /** `snapshotEndpoint` has the option `value_format`. Otherwise its values always have the standard forms. */
  readonly formatsSnapshots?: boolean;

  /** Supports `bulk_copy` and `SqlDatabase.copyLines`. */
  readonly hasCopy?: boolean;
  /** Supports `select_query`. */
  readonly hasCustomClaims?: boolean;
  /** Its readers support `timestamps` and `value_format`. */
  readonly formatsValues?: boolean;
  /** `SqlConnection.actAsReplica` also suspends triggers. */
  readonly suspendsTriggers?: boolean;
  /** ALTER TABLE takes several actions, and applies them atomically. Default: one statement for each. */
  readonly combinesAlterations?: boolean;
  /** An UPDATE reads another table with JOIN. Default: with FROM. */
  readonly updatesWithJoin?: boolean;
  /** The statement that drops a temporary table within a transaction. Default: `DROP TABLE`. */
  readonly dropTemporary?: string;

  /** A column stores any value, whatever its declared type. */
  readonly ignoresTypes?: boolean;
  /** An array has typed elements. Default: it is stored as JSON. */
  readonly hasArrays?: boolean;
  /** The digits of the column for a decimal without a precision. A longer value needs a text column. Default: unlimited. */
  readonly decimalLimit?: { readonly integerDigits: number; readonly scale: number };
  /** The first and last timestamp of a date or timestamp column, for `invalid_dates`. Default: unlimited. */
  dateRange?(type: ColumnType): readonly [min: string, max: string];

  readonly rejections?: Rejections;
  /** With a search path: selects the name and the schema of each table that a name without a schema refers to. */
  readonly visibleTables?: string;
  /**
   * Lists the referencing table and the ON DELETE action of each foreign key to a table, or to one of its partitions. The
   * action is `hidden` if the user cannot see it. An outbox needs it.
   */
  listReferences?(database: SqlDatabase, name: TableName, table: TableInfo): Promise<string[][]>;
  /** Implements `advance_sequences` after a table was written, and never rejects. Absent if an insert advances the counters. */
  reconcileSequences?(database: SqlDatabase, table: TableName, config: SqlxConfig, context: OpenContext): Promise<void>;
}

/** Recognizes why the database rejected a row, in order to name a remedy or to blame a migration. `text` describes the error. */
export interface Rejections {
  /** Matches a unique violation. */
  readonly duplicate: RegExp;
  /** Captures the name of a required column that a statement may have omitted. */
  readonly missingValue: RegExp;
  violatesNotNull(text: string, column: string): boolean;
  /** Whether the default of a column failed, and not a value of the row. */
  isFailedDefault?(error: unknown): boolean;
  /** The options that may prevent this error. Default: none, because the database stores all such values. */
  conversions?(text: string): readonly ("invalid_dates" | "invalid_times" | "nul_characters")[];
}

/** A database plugin's implementation of the `sqlx` endpoint. `connect` imports the vendor client. */
export interface SqlDriver {
  readonly dialect: Dialect;
  /** Options of the endpoint that have no effect with this driver. */
  readonly unused?: readonly (keyof SqlxConfig)[];
  /** Options of the endpoint that are an error with this driver, unless they are `false`. */
  readonly unsupported?: readonly (keyof SqlxConfig)[];
  /** Explains why a URL is invalid. Does no I/O. */
  validateUrl(url: string): string | undefined;
  /** A canonical name without credentials, such as `postgres://host:5432/db`, for status and messages. */
  target(url: string): string;
  /** Whether `connect` would create a missing database file. Has no side effects. */
  wouldCreate?(settings: Pick<ConnectSettings, "url" | "create">, baseDir: string): boolean;
  /** @throws A `connection` or `config` error. */
  connect(settings: ConnectSettings, context: ConnectContext): Promise<SqlDatabase>;
  /** Implements inputs with `publication`, if the database supports them. */
  readonly changes?: ChangeCapture;
}

export interface ChangeSettings {
  readonly url: string;
  readonly username?: string;
  readonly password?: string;
  readonly tls?: TlsConfig;
  /** The table for `create_publication`, as configured. */
  readonly table: string;
  readonly publication: string;
  readonly slotName?: string;
  readonly createPublication: boolean;
  readonly sourceMetadata: boolean;
  readonly responseTimeoutMs?: number | null | undefined;
  readonly values?: ValueConfig;
}

/** A CDC source. The methods correspond to those of `EndpointDefinition`. */
export interface ChangeCapture {
  /** Reports problems under the option names of `sqlx`. Does no I/O. */
  check(settings: ChangeSettings): readonly Diagnostic[];
  open(settings: ChangeSettings, context: OpenContext): Promise<Consumer>;
  openBacklog(settings: ChangeSettings, context: OpenContext): Promise<BacklogProbe | undefined>;
  pin(settings: ChangeSettings, context: OpenContext): Promise<void>;
  checkpoint(settings: ChangeSettings, context: CheckpointContext): Checkpoint | undefined;
  probe(settings: ChangeSettings, context: ProbeContext): Promise<readonly ProbeResult[]>;
}

export interface ConnectSettings {
  readonly url: string;
  readonly username?: string;
  readonly password?: string;
  readonly tls?: TlsConfig;
  readonly maxConnections: number;
  readonly minConnections: number;
  readonly acquireTimeoutMs: number;
  /** See `SessionMonitor`. */
  readonly responseTimeoutMs: number;
  readonly idleTimeoutMs: number;
  readonly maxLifetimeMs: number;
  readonly testBeforeAcquire: boolean;
  /** Apply `IDLE_LEASE_SECONDS` to every transaction. */
  readonly holdsLeases?: boolean;
  /** The connections read a source: they get the session settings of readers, and their lock waits are not reported. */
  readonly isReader?: boolean;
  /** An application writes to the database too, possibly from this process. */
  readonly isOutbox?: boolean;
  /** Create a missing database file, unless the URL sets a mode. */
  readonly create: boolean;
}

export interface ConnectContext {
  /** The endpoint's config path, for messages. */
  readonly path: string;
  readonly baseDir: string;
  readonly log: Logger;
  readonly signal: AbortSignal;
  /** Default: the system clock. */
  readonly clock?: OpenContext["clock"] | undefined;
  /** Shares what is known about a server between pools, and across reconnects. */
  readonly local?: OpenContext["local"] | undefined;
  /** Create and change no database file. */
  readonly readOnly?: OpenContext["readOnly"];
  readonly assertWritable?: OpenContext["assertWritable"];
  readonly storesDeadLetters?: OpenContext["storesDeadLetters"];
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

/** The dialect-specific parts of creating and altering tables. */
export interface SchemaDialect {
  readonly quote: (identifier: string) => string;
  /** Appended to CREATE TABLE. */
  readonly tableOptions?: string;
  /** Puts `OWNER_MARK` into a CREATE TABLE statement: after its last column or constraint, or after its options. */
  readonly ownerMark: { readonly element?: string; readonly option?: string };
  /** Explains why the database would reject or shorten a table or column name. */
  nameProblem?(name: string): string | undefined;
  /** Returns the form in which column names are compared. Absent if they are case-sensitive. */
  foldName?(name: string): string;
  /** The column names that no table can have, in the form of `foldName`. */
  readonly systemColumns?: readonly string[];
  readonly maxColumns: number;
  /** Whether an error of CREATE TABLE or ALTER TABLE is caused by the names, number or total size of the columns. */
  rejectsColumns?(error: unknown): boolean;
  /**
   * Returns the type that stores every value of a neutral type.
   * @param native The source's own type, if it has the same dialect.
   * @param keyColumns The number of key columns if this is one of them, otherwise 0.
   */
  columnType(type: ColumnType, native: string | undefined, keyColumns: number): string;
  /** A decimal without a precision stores any number and compares as one, so inferred decimals get none. Default: `false`. */
  readonly hasUnboundedDecimal?: boolean;
  /**
   * Gives a column a wider type, and keeps its values. As text, a boolean is `true` or `false`, and an instant has its offset.
   * @param table The quoted name.
   * @param from The column's type so far, if it was inferred.
   */
  changeType(table: string, column: string, type: string, from?: ColumnType): Promise<void>;
  /**
   * Returns the statement that makes other writers of a table wait for this transaction, but not its readers. Absent if a
   * DELETE of all rows also removes those of the transactions that it has waited for.
   * @param table The quoted name.
   */
  lockForWriting?(table: string): string;
  /** Runs ALTER TABLE, and throws a `retryable` error if it waits longer for its lock. Absent if open queries do not block it. */
  alterWithin?(sql: string, seconds: number): Promise<void>;
}

/** Results contain strings for text and integers, and bytes for binary values. */
export type SqlValue = string | Uint8Array | bigint | null;

export interface TableInfo {
  /** The quoted name, with its schema if one was given. */
  readonly sql: string;
  readonly columns: readonly ColumnInfo[];
  /** The columns of each unique index that is not partial, the primary key first. */
  readonly uniqueKeys: readonly (readonly string[])[];
  readonly primaryKey?: readonly string[];
  readonly hasForeignKeys?: boolean;
  /**
   * Only `uniqueKeys` relate one row to another: the table has no trigger, rule, foreign key to itself, partial unique
   * index or exclusion constraint. Upserts of different keys may then be reordered. Default: `false`.
   */
  readonly hasIndependentRows?: boolean;
  /** The name of a MySQL engine, such as MyISAM, whose writes a rollback does not undo. */
  readonly nonTransactionalEngine?: string | undefined;
  /** Replaces `sql` in SELECT, UPDATE and DELETE to exclude the rows of the tables that inherit from this one. */
  readonly ownRows?: string | undefined;
  /** A rule or a deferrable unique constraint rules out an upsert, so `TableTransaction.upsert` only inserts. */
  readonly rejectsUpserts?: boolean;
  /** `SqlDatabase.copyLines` has the same effect as an INSERT. */
  readonly copiesAsInserts?: boolean;
}

/** What a mirror watches on a target table. */
export interface TableTraits {
  /** Changes when the table is dropped and created again. Absent if the database has no such identifier. */
  readonly id?: string;
  /** The table was created with `SchemaDialect.ownerMark`. */
  readonly isMarked: boolean;
  readonly columns: readonly string[];
  /** A trigger or rule that an ordinary write fires, as in `the trigger last_updated`. */
  readonly trigger?: string | undefined;
  /** A constraint that only a privileged user can suspend with `SqlConnection.actAsReplica`. */
  readonly constraint?: string | undefined;
  /** Row-level security applies to this user, so a statement may skip rows without an error. */
  readonly hidesRows?: boolean;
}

export interface ColumnInfo {
  readonly name: string;
  /** The type's name in the database. */
  readonly type: string;
  /** The underlying type, such as the base type of a domain. */
  readonly base?: string;
  /** Absent if the column may hold values of any type. */
  readonly neutral?: ColumnType | undefined;
  /** The declared type with its modifiers, if every database of this dialect has it. */
  readonly portableType?: string | undefined;
  readonly notNull?: boolean;
  /** What an UPDATE assigns to restore the column's default. Absent if it has none. */
  readonly defaultSql?: string | undefined;
  /** Cannot be written. */
  readonly generated: boolean;
  /** PostgreSQL's GENERATED ALWAYS AS IDENTITY: a value can be inserted but not updated. */
  readonly identity?: boolean;
  /** The collation treats strings that differ in case as equal. */
  readonly ignoresCase?: boolean;
  readonly coercion?: Coercion | undefined;
}

/** How a column changes values without raising an error. `scale` is the number of fractional digits that it stores. */
export type Coercion =
  | {
      readonly type: "decimal";
      readonly scale: number;
      /** The decimal separator of PostgreSQL's `money`, which depends on the database's locale. */
      readonly moneyPoint?: string;
    }
  | { readonly type: "integer" }
  | {
      readonly type: "time";
      readonly scale: number;
      readonly dropsZone: boolean;
      readonly dropsDate: boolean;
    }
  | { readonly type: "date" }
  | { readonly type: "interval"; readonly scale: number }
  /** PostgreSQL's "char" keeps only the first byte. */
  | {
      readonly type: "byte";
      /** Whether an octal escape is read as one byte, as it is since PostgreSQL 15. */
      readonly readsEscapes: boolean;
    }
  /** MySQL's BINARY pads a value with zero bytes to `length`. */
  | { readonly type: "binary"; readonly length: number }
  /** MySQL's CHAR removes trailing spaces. */
  | { readonly type: "trimmed"; readonly length: number }
  /** MySQL's YEAR adds a century to a number below 100. */
  | { readonly type: "year" }
  /** Only MySQL's FLOAT(M,D) and DOUBLE(M,D) have a `scale`. */
  | { readonly type: "float32" | "float64"; readonly scale?: number }
  | { readonly type: "array"; readonly element: Coercion }
  /** `length` is in characters. Trailing spaces are not significant in a `padded` column. */
  | { readonly type: "string"; readonly length: number; readonly padded: boolean }
  /** MySQL's ENUM and SET read a number as the position of a label. */
  | { readonly type: "label"; readonly labels: readonly string[] }
  /**
   * `strings`: whether the driver's encoder treats a string as JSON text or as a JSON string.
   * `rejectsNumbers`: the server accepts a number only as JSON text.
   * `roundsNumbers`: the server stores the numbers of a document as 64-bit integers or doubles.
   */
  | {
      readonly type: "json";
      readonly strings: "parse" | "keep";
      readonly rejectsNumbers?: boolean;
      readonly roundsNumbers?: boolean;
    };

/** A statement as SQL fragments and parameters: encoded column values, or strings whose type the server infers. */
export type Sql = readonly (
  | string
  | { readonly column: ColumnInfo; readonly value: Bound }
  | { readonly text: string }
)[];

/** The dialect-specific operations needed to apply change events to a table. */
export interface KeyedTable {
  readonly quote: (identifier: string) => string;
  encoder(column: ColumnInfo): Encoder;
  /** A condition that holds if the column has exactly this value, whatever its collation. */
  readonly identical: (column: ColumnInfo, value: Bound) => Sql;
  /** Restricts the condition of a DELETE to one row. */
  readonly firstRow: (condition: Sql) => Sql;
  /** Inspects an error thrown by `transaction`. */
  isUniqueViolation(error: unknown): boolean;
  /** Commits if `work` resolves, and rolls back otherwise. */
  transaction<T>(work: (transaction: TableTransaction) => Promise<T>, signal: AbortSignal): Promise<T>;
}

export interface TableTransaction {
  readonly query: (sql: Sql) => Promise<readonly (readonly unknown[])[]>;
  /** Runs a statement that returns no rows, and returns how many it has written. */
  readonly write: (sql: Sql) => Promise<number>;
  /** Inserts or updates rows with distinct keys, in order. Only inserts if the table has no key. */
  upsert(columns: readonly ColumnInfo[], rows: readonly (readonly Bound[])[]): Promise<void>;
}

/** A statement as SQL fragments and parameter indices. */
export type StatementPieces = readonly (string | number)[];

export type InsertPlan =
  | {
      readonly kind: "template";
      /** The number of parameters per row. */
      readonly values: number;
      /** The whole statement for one row. */
      readonly whole: StatementPieces;
      /**
       * For a multi-row insert: the text before the VALUES tuple, the tuple with its parentheses, and the text after
       * it.
       */
      readonly repeated?: { readonly head: string; readonly row: StatementPieces; readonly tail: string };
      /** The quoted table name, if the statement only inserts bytes into the column `payload`. */
      readonly payloadsInto?: string;
      /** The statement is an insert that ignores conflicts, so each row that it does not write is a duplicate. */
      readonly skipsDuplicates?: boolean;
      /** The target of a COPY that replaces the statement. */
      readonly copy?: { readonly table: TableName; readonly columns: readonly string[] };
    }
  | {
      readonly kind: "columns";
      /** The quoted name. */
      readonly table: string;
      readonly columns: readonly ColumnInfo[];
      /** The columns of a unique index, for an upsert. */
      readonly key: readonly string[];
      /** Instead of an upsert, omit a row that conflicts in `key` or, without one, in any unique index. */
      readonly skipsDuplicates?: boolean;
      readonly copy: boolean;
    };

/** A value as the driver binds it. */
export type Bound = unknown;

/** Converts the JSON value in `bytes[start .. end)` to a parameter. Throws a `permanent` error if it does not fit. */
export type Encoder = (kind: Kind, bytes: Buffer, start: number, end: number) => Bound;
export type Kind = (typeof FieldKind)[keyof typeof FieldKind];

/** The number of rows that a statement with `skipsDuplicates` did not write. Any other statement returns nothing. */
// biome-ignore lint/suspicious/noConfusingVoidType: an implementation without a count returns `Promise<void>`
export type Duplicates = number | void;

/** Writes rows in two ways: `bulk` from the bytes of the payloads, and `execute` from encoded values. */
export interface PreparedInsert {
  /** Changes when a migration changes the types that the statement was prepared with. */
  readonly signature?: string;
  /** By parameter index. */
  readonly encoders: readonly Encoder[];
  /** How the type of each parameter changes its value, if the server reports the types. */
  readonly coercions?: readonly (Coercion | undefined)[];
  /** Encodes a plain string, such as metadata. Throws like an encoder. */
  text(value: number, text: string): Bound;
  /** Encodes a whole payload. Throws like an encoder. */
  bytes(value: number, bytes: Uint8Array): Bound;
  /** Starts a write that needs no value per field. If it is rejected, the caller writes the rows again with `execute`. */
  bulk?(): BulkWriter;
  /** Writes the rows in order and atomically. Does not retain the arrays. */
  execute(rows: readonly (readonly Bound[])[], signal: AbortSignal): Promise<Duplicates>;
}

/** Receives the values of each row in order. Does not retain its arguments. */
export interface ValueWriter {
  /** Adds a value that is not null. */
  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void;
  /** Adds an encoded value or null. */
  bound(value: number, bound: Bound): void;
}

/** Collects the rows of one atomic write. `execute` throws any error of an encoder. */
export interface BulkWriter extends ValueWriter {
  /**
   * Adds a whole row as a JSON object that has the plan's columns under exactly their names. A writer receives either
   * records or values, never both. Absent if the server cannot parse records, or parses values faster.
   */
  record?(bytes: Buffer, start: number, end: number): void;
  /** Writes the rows atomically. Called once. */
  execute(signal: AbortSignal): Promise<Duplicates>;
}

export interface PreparedLookup {
  /** Changes when a migration changes the types that the statement was prepared with. */
  readonly signature?: string;
  readonly encoders: readonly Encoder[];
  text(value: number, text: string): Bound;
  /** See `PreparedInsert.coercions`. */
  readonly coercions?: readonly (Coercion | undefined)[];
  /** Runs the query for each parameter row, in order. Returns its first result as a JSON object, or `undefined`. */
  execute(rows: readonly (readonly Bound[])[], signal: AbortSignal): Promise<readonly (Buffer | undefined)[]>;
}

export interface PageSource extends ValueOptions {
  readonly table: TableName;
  readonly cursor: string;
  /** Columns that order the rows with equal cursor values. */
  readonly tieBreakers?: readonly string[];
  /** A SQL condition that selects rows. See `andWhere`. */
  readonly where?: string | null | undefined;
}

export interface ScanSource extends ValueOptions {
  /** A table, or the text of a query. */
  readonly from: TableInfo | string;
  /** Run in a read-only transaction, so that the query cannot call a function that writes. */
  readonly readOnly?: boolean | undefined;
  /** Only for a table. See `scanClause`. */
  readonly order?: ScanOrder | undefined;
  /** Only for a table: a SQL condition that selects rows. */
  readonly where?: string | null | undefined;
}

export interface ScanOrder {
  /** The names of the columns that the rows are sorted by. */
  readonly columns: readonly string[];
  /** Read only this many rows at the end, of those whose first column is not NULL. */
  readonly last: number | undefined;
  /** With `last`: the rows whose first column is NULL count too, as the oldest. */
  readonly nullsFirst?: boolean;
  /** Read only the rows that have NULL in one of the columns, in any order. */
  readonly onlyNulls?: boolean;
}

export interface PreparedScan {
  readonly table: TableInfo;
  /** Passes the rows to `onPage` as JSON objects, and continues only when it resolves. */
  run(onPage: (page: RowPage) => Promise<void>, signal: AbortSignal): Promise<void>;
  /** Set if the rows can be read for the COPY pipe instead. */
  readonly piped?: PipedScan | undefined;
}

export interface PipedScan {
  /** Like `PreparedScan.run`. */
  run(onPage: (page: CopyPage) => Promise<void>, signal: AbortSignal): Promise<void>;
  /** Converts whole lines to the rows that `PreparedScan.run` passes, and leaves `lines` unchanged. */
  convert(lines: Buffer): RowPage;
}

/** A column of the COPY pipe. Columns with equal `type` read each other's text without changing a value. */
export interface CopyColumn {
  readonly name: string;
  readonly type: string;
}

/** Adjacent rows in the text format of PostgreSQL's COPY. A line feed follows each. */
export interface CopyPage extends Slab {
  readonly columns: readonly CopyColumn[];
}

export interface RowPage extends Slab {
  /** The columns that hold the JSON value `null` rather than SQL NULL, by row index. */
  readonly jsonNulls?: ReadonlyMap<number, readonly string[]>;
  /** The columns whose value a sink cannot identify as bytes or text from the declared type, by row index. */
  readonly ambiguous?: ReadonlyMap<number, readonly string[]>;
}

export interface PreparedPages {
  /** Whether positions are integers or strings. */
  readonly kind: "int" | "str";
  /** The cursor's columns as the database names them. With several, a position is a JSON array of strings. */
  readonly columns?: readonly string[];
  /**
   * Returns at most `limit` rows as JSON objects.
   * @param after A position that includes the values of the tie-breakers.
   * @param upTo The greatest cursor value to return.
   * @param start The lower bound of the cursor value, for a read without `after`.
   */
  read(
    after: string | undefined,
    limit: number,
    signal: AbortSignal,
    upTo?: string,
    start?: PassStart,
  ): Promise<RowPage>;
  /** Recycles the memory of a page that is no longer referenced. */
  recycle?(slab: Slab): void;
  /** Counts the rows whose cursor value is greater than `after`, up to `limit`. */
  count(after: string | undefined, limit: number, signal: AbortSignal): Promise<number>;
  /** Returns the greatest cursor value, or `undefined` for an empty table. */
  last(signal: AbortSignal): Promise<string | undefined>;
  /** Absent if only one transaction writes at a time, so that rows are committed in order. */
  prepareFences?(signal: AbortSignal): Promise<Fences>;
}

/** Detects the transactions that may still commit rows among those that are already visible. */
export interface Fences {
  /** Why some open transactions are invisible on this server. */
  readonly limitation?: string | undefined;
  /** Why, according to the catalog, a new row can get a smaller value at any later time. */
  readonly disorder?: string | undefined;
  /** Call it after reading `upTo`. The rows before `from` are not of interest. */
  create(range: { readonly from: string | undefined; readonly upTo: string }, signal: AbortSignal): Promise<Fence>;
}

/** Returns `undefined` once no open transaction can commit a row in the fence's range. */
export type Fence = (signal: AbortSignal) => Promise<Blocker | undefined>;

export interface Blocker {
  /** Names the transaction for a user, such as `an open transaction (pid 12)`. It changes only if the fence progresses. */
  readonly description: string;
  /** `writer`: it has written to the table. `possible`: it could do so. `time`: the fence passes by itself. */
  readonly kind: "writer" | "possible" | "time";
}

export interface SqlQueue {
  /** A claim may include rows of an earlier claim that is not settled. */
  readonly repeats?: true;
  /**
   * Leases the oldest free rows for `leaseMs`.
   * @param inOrder Wait for rows that a transaction has locked, instead of skipping them.
   */
  claim(max: number, leaseMs: number, signal: AbortSignal, inOrder?: boolean): Promise<Claim>;
  /**
   * Returns this queue with `claim`, `peek` and `pending` limited to the ids up to and including `lastId`. Absent if a custom
   * statement selects the rows.
   */
  upTo?(lastId: bigint): SqlQueue;
  /** Returns the rows that `claim` would, and changes nothing. */
  peek(max: number, signal: AbortSignal): Promise<Omit<Claim, "token">>;
  /** Returns the rows after an id, leased or not, and changes nothing. Absent if a custom statement selects the rows. */
  browse?(after: bigint | undefined, max: number): Promise<Omit<Claim, "token">>;
  /** Returns, once, the claims that may have succeeded although `claim` threw. */
  takeUncertain(): readonly Claim[];
  /** Deletes the rows that this claim still holds. */
  remove(claim: Claim, ids: readonly string[]): Promise<void>;
  /** Ends the leases immediately. */
  release(claim: Claim, ids: readonly string[]): Promise<void>;
  /** Extends the leases that this claim still holds, and returns their new token and their number. */
  renew(claim: Claim, ids: readonly string[], leaseMs: number): Promise<{ token: string; count: number }>;
  /**
   * Counts the leases that expire within `withinMs`, and returns their latest expiry. Absent if a custom statement selects
   * the rows.
   */
  leases?(withinMs: number): Promise<{ count: number; expiry: string }>;
  /** Counts the rows without a lease, including locked ones. A drain ends when there are none. */
  pending(): Promise<number>;
}

export interface Claim {
  readonly ids: readonly string[];
  readonly payloads: readonly Uint8Array[];
  /** Distinguishes this lease from a later one on the same rows. */
  readonly token: string;
}

/** The roles of the columns of an outbox. Each is an element of `table.columns`. */
export interface OutboxLayout {
  readonly table: TableInfo;
  /** The primary key. */
  readonly key: readonly ColumnInfo[];
  /** The column of `outbox_order`, followed by those that order its equal values. */
  readonly order: readonly [ColumnInfo, ...ColumnInfo[]];
  readonly payload: ColumnInfo | undefined;
  /** All columns except `payload`. */
  readonly fields: readonly ColumnInfo[];
}

export interface OutboxSource extends OutboxLayout, ValueOptions {
  readonly name: TableName;
  /** Create nothing. `remove` is not called. */
  readonly readOnly: boolean;
}

/** The statements of an outbox. On a server, neither may block an insert or wait for an uncommitted one. */
export interface SqlOutbox<Row extends OutboxRow = OutboxRow> {
  /** Whether rows have a `generation`. */
  readonly hasGenerations: boolean;
  /**
   * Returns the first committed rows in this direction of the order, from one snapshot.
   * @param known The keys of rows to omit. They count toward `limit`.
   */
  read(
    limit: number,
    direction: "ASC" | "DESC",
    known: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<readonly Row[]>;
  /** Atomically deletes those of the rows that have not changed since they were read, and returns their number. */
  remove(rows: readonly Row[]): Promise<number>;
}

export interface OutboxRow {
  /** The primary key, in a form that is unique and can appear in an error. */
  readonly key: string;
  /** Distinguishes the row from a deleted one with the same key and values. */
  readonly generation?: string;
  /** The `fields` as a JSON object, with the values that a scan returns. */
  readonly json: Buffer;
  /** See `RowPage.jsonNulls`. */
  readonly jsonNulls?: readonly string[] | undefined;
  /** Empty for NULL, and `undefined` if the table has no such column. */
  readonly payload: Uint8Array | undefined;
}

/** The purpose of a state table. */
export type TablePurpose = "positions" | "dedup" | "aggregate" | "entries";

/**
 * Implements the state tables for a dialect without ON CONFLICT or RETURNING. Stores use the database's pool, and
 * closing a store closes the database.
 */
export interface StateTables {
  /** Source positions. The first write creates the table. */
  positions(table: string, onCreate?: () => void): CheckpointStorage;
  store(purpose: TablePurpose, table: string, clock: Clock): SqlStateStore;
}

/** A state store in a table that `create` creates if necessary. */
export interface SqlStateStore extends StateStore {
  create(): Promise<unknown>;
}
