import type {
  Checkpoint,
  CheckpointContext,
  ColumnType,
  Consumer,
  Diagnostic,
  Logger,
  MessageBatch,
  OpenContext,
  ProbeContext,
  ProbeResult,
} from "@mqb/core/plugin";
import type { Slab } from "@mqb/core/unstable";
import type { FieldKind } from "@mqb/json";
import type { TlsConfig } from "@mqb/net";
import type { OwnTables } from "./own-tables.ts";
import type { TableName } from "./table-name.ts";

declare module "@mqb/core/plugin" {
  /** What the packages of the databases bring; `sql:` and the dialect. */
  interface PluginServices {
    readonly "sql:postgres": SqlDriver;
    readonly "sql:mysql": SqlDriver;
    readonly "sql:sqlite": SqlDriver;
  }
}

export type Dialect = "postgres" | "mysql" | "sqlite";

/** What a database's package does for the `sqlx` endpoint. Its vendor client is imported by `connect`, not before. */
export interface SqlDriver {
  readonly dialect: Dialect;
  /** Has COPY. */
  readonly bulkCopy: boolean;
  /** Tells which transactions are open (`PreparedPages.writers`). */
  readonly tellsWriters: boolean;
  /** One transaction writes at a time, so that values are committed in the order in which the database gives them. */
  readonly oneWriter: boolean;
  /** Fields of the endpoint that mean nothing to it. */
  readonly unused: readonly string[];
  /** What is wrong with a URL, in words; undefined when nothing is. Offline. */
  urlFault(url: string): string | undefined;
  /** The same text for the same database, without credentials: `postgres://host:5432/db`. For status pages and messages. */
  target(url: string): string;
  /** Of a database that is a file: whether it is not there and `connect` would make it. Makes nothing. */
  wouldMake?(settings: Pick<ConnectSettings, "url" | "create">, baseDir: string): boolean;
  /** Connects. Rejects with `connection` or `config` errors. */
  connect(settings: ConnectSettings, context: ConnectContext): Promise<SqlDatabase>;
  /** Reads what changes, for inputs with `publication`; absent where the database has no such thing. */
  readonly changes?: ChangeCapture;
}

export interface ChangeSettings {
  readonly url: string;
  readonly username?: string;
  readonly password?: string;
  readonly tls?: TlsConfig;
  /** As written. The publication that is made has this one only. */
  readonly table: string;
  readonly publication: string;
  readonly slotName?: string;
  readonly createPublication: boolean;
  readonly sourceMetadata: boolean;
}

/** The parts of an endpoint that reads changes; each as `EndpointDefinition` has it. */
export interface ChangeCapture {
  /** What is wrong with the settings, by the fields of `sqlx`. Offline. */
  check(settings: ChangeSettings): readonly Diagnostic[];
  open(settings: ChangeSettings, context: OpenContext): Promise<Consumer>;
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
  readonly idleTimeoutMs: number;
  readonly maxLifetimeMs: number;
  readonly testBeforeAcquire: boolean;
  /** Make a database that is a file when it is not there, unless the URL says otherwise. */
  readonly create: boolean;
}

export interface ConnectContext {
  /** Where the endpoint stands, for messages. */
  readonly path: string;
  readonly baseDir: string;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/**
 * One database, with its pool. May be shared; every method may be called concurrently. Errors are mqb errors: `connection`
 * for a lost server or an environment fault, `retryable` for locks, deadlocks and full pools, `permanent` for an invalid row,
 * `config` for wrong credentials and databases that are not there. Where a call takes a signal, one that the server does not
 * answer is given up soon after it aborts.
 */
export interface SqlDatabase {
  /** Undefined when there is no such table or view. */
  describe(table: TableName, signal?: AbortSignal): Promise<TableInfo | undefined>;
  /** The queue table that `auto_create_table` makes, unless it is there. */
  createQueueTable(table: TableName): Promise<void>;
  /** Creates a schema unless it exists, and returns whether it did. Absent if the database has no schemas. */
  createSchema?(name: string): Promise<boolean>;
  schemaDialect(): Promise<SchemaDialect>;
  prepareInsert(insert: InsertPlan, signal?: AbortSignal): Promise<PreparedInsert>;
  prepareLookup(query: StatementPieces, signal?: AbortSignal): Promise<PreparedLookup>;
  /** `key` names the columns of a unique index. */
  keyedTable(table: TableInfo, key: readonly string[]): KeyedTable;
  /** Rows behind a position, in the order of the cursor column, NULLs left out. */
  preparePages(source: PageSource): Promise<PreparedPages>;
  /** Prepares to read every row of a table or query once. */
  prepareScan(source: ScanSource): Promise<PreparedScan>;
  /** `select`, for PostgreSQL only: a statement of the user's own that claims, whose one parameter is the limit. */
  queue(table: TableName, select?: string): Promise<SqlQueue>;
  /** Small statements of our own tables: checkpoints and state. `?` stands for a value, whatever the database writes. */
  execute(sql: string, values: readonly OwnValue[]): Promise<readonly (readonly OwnValue[])[]>;
  /** As PostgreSQL: a text can be an array, `unnest(CAST(? AS text[]))`, and a statement that writes can stand in a WITH. */
  readonly lists?: true;
  /** The same several times in one transaction, which waits for its turn; all or nothing. */
  transaction<T>(work: (execute: SqlDatabase["execute"]) => Promise<T>): Promise<T>;
  /** Where the statements of this package do not work. */
  readonly own?: OwnTables;
  close(): Promise<void>;
}

/** The dialect-specific parts of creating and altering tables. */
export interface SchemaDialect {
  readonly quote: (identifier: string) => string;
  /** Appended to CREATE TABLE. */
  readonly tableOptions?: string;
  /** Explains why the database would reject or shorten a table or column name. */
  nameProblem?(name: string): string | undefined;
  /**
   * Returns the type that stores every value of a neutral type.
   * @param native The source's own type, if it has the same dialect.
   * @param keyColumns The number of key columns if this is one of them, otherwise 0.
   */
  columnType(type: ColumnType, native: string | undefined, keyColumns: number): string;
  /** @param table The quoted name. */
  changeType(table: string, column: string, type: string): Promise<void>;
}

/** Text comes back as text, bytes as bytes, integers as texts of digits. */
export type OwnValue = string | Uint8Array | bigint | null;

export interface TableInfo {
  /** How statements name it: quoted, with its schema where it was given. */
  readonly sql: string;
  readonly columns: readonly ColumnInfo[];
  /** The columns of each unique index without a condition, the primary key first. */
  readonly uniqueKeys: readonly (readonly string[])[];
  readonly primaryKey?: readonly string[];
  readonly hasForeignKeys?: boolean;
}

export interface ColumnInfo {
  readonly name: string;
  /** As the database spells it. */
  readonly type: string;
  /** What a type stands on that has another name: of a domain what it is made of. */
  readonly base?: string;
  /** Absent if the column may hold values of any type. */
  readonly neutral?: ColumnType | undefined;
  /** The declared type with its modifiers, if every database of this dialect has it. */
  readonly portableType?: string | undefined;
  readonly notNull?: boolean;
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
  | { readonly type: "decimal"; readonly scale: number }
  | { readonly type: "time"; readonly scale: number; readonly dropsZone: boolean; readonly dropsDate: boolean }
  | { readonly type: "date" }
  | { readonly type: "interval"; readonly scale: number }
  /** PostgreSQL's "char" keeps only the first byte. */
  | { readonly type: "byte" }
  /** MySQL's BINARY pads a value with zero bytes to `length`. */
  | { readonly type: "binary"; readonly length: number }
  /** MySQL's CHAR removes trailing spaces. */
  | { readonly type: "trimmed" }
  /** MySQL's YEAR adds a century to a number below 100. */
  | { readonly type: "year" }
  /** Only MySQL's FLOAT(M,D) and DOUBLE(M,D) have a `scale`. */
  | { readonly type: "float32" | "float64"; readonly scale?: number }
  | { readonly type: "array"; readonly element: Coercion }
  /** `length` is in characters. Trailing spaces are not significant in a `padded` column. */
  | { readonly type: "string"; readonly length: number; readonly padded: boolean }
  /** MySQL's ENUM and SET read a number as the position of a label. */
  | { readonly type: "label"; readonly labels: readonly string[] }
  /** `strings`: whether the driver's encoder treats a string as JSON text or as a JSON string. */
  | { readonly type: "json"; readonly strings: "parse" | "keep" };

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
  /** Inserts or updates rows with distinct keys, in order. Only inserts if the table has no key. */
  upsert(columns: readonly ColumnInfo[], rows: readonly (readonly Bound[])[]): Promise<void>;
}

/** A statement in pieces: texts, and the numbers of the values between them. */
export type StatementPieces = readonly (string | number)[];

export type InsertPlan =
  | {
      readonly kind: "template";
      /** How many values each row has. */
      readonly values: number;
      /** The whole statement for one row. */
      readonly whole: StatementPieces;
      /** Where one group of VALUES can be repeated: what stands before it, the group with its parentheses, and behind it. */
      readonly repeated?: { readonly head: string; readonly row: StatementPieces; readonly tail: string };
      /** Where the statement only puts bytes into the column `payload`: the table, as statements name it. */
      readonly payloadsInto?: string;
      /** By COPY, where the row is nothing but values: the columns that the statement names. */
      readonly copy?: { readonly table: TableName; readonly columns: readonly string[] };
    }
  | {
      readonly kind: "columns";
      /** As statements name it. */
      readonly table: string;
      readonly columns: readonly ColumnInfo[];
      /** Makes an upsert of it: columns that a unique index has. */
      readonly key: readonly string[];
      readonly copy: boolean;
    };

/** A value as the driver binds it. */
export type Bound = unknown;

/**
 * Turns a field of a JSON payload into what is bound: `bytes[start .. end)` as a finder gave it. Throws a `permanent`
 * error for a value that the place cannot take. `null` for null.
 */
export type Encoder = (kind: Kind, bytes: Buffer, start: number, end: number) => Bound;
export type Kind = (typeof FieldKind)[keyof typeof FieldKind];

export interface PreparedInsert {
  /** Changes when a migration changes the types that the statement was prepared with. */
  readonly signature?: string;
  /** By the number of the value. */
  readonly encoders: readonly Encoder[];
  /** For a text that is no JSON, such as metadata. Throws as an encoder does. */
  text(value: number, text: string): Bound;
  /** For a whole payload. Throws as an encoder does. */
  bytes(value: number, bytes: Uint8Array): Bound;
  /**
   * The same from a JSON array of records that all have exactly the plan's columns as fields, where the database can take
   * that: sooner than from values. What it refuses is tried again as rows.
   */
  executeJson?(records: Buffer, signal: AbortSignal): Promise<void>;
  /** Begins the rows of one statement, where the driver can write them without making values. What it refuses is tried again as rows. */
  writer?(): RowWriter;
  /**
   * One statement whose first rows the server takes while the others are made: all or none. `next` writes one row, or gives false
   * when there is none; nothing else runs between its calls. What is refused is tried again as rows.
   */
  executeWhile?(next: (writer: Pick<RowWriter, "field" | "bound">) => boolean, signal: AbortSignal): Promise<void>;
  /** Of a plan with `payloadsInto`: a row for each payload, all or none. What it refuses is tried again as rows. */
  executePayloads?(batch: MessageBatch, signal: AbortSignal): Promise<void>;
  /** Writes the rows in their order, all or none of them. The arrays are the caller's again when it has settled. */
  execute(rows: readonly (readonly Bound[])[], signal: AbortSignal): Promise<void>;
}

/** Takes each value of each row once, in their order. Nothing that it is given is kept. */
export interface RowWriter {
  /** A field that is not null, as an encoder takes it. What the encoder would throw, `execute` throws. */
  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void;
  /** What an encoder or `text` has made, or null. */
  bound(value: number, bound: Bound): void;
  /** Called once, at the end: writes all rows or none. */
  execute(signal: AbortSignal): Promise<void>;
}

export interface PreparedLookup {
  /** Changes when a migration changes the types that the statement was prepared with. */
  readonly signature?: string;
  readonly encoders: readonly Encoder[];
  text(value: number, text: string): Bound;
  /** The driver replaces invalid UTF-8 in results with U+FFFD. */
  readonly replacesInvalidUtf8?: boolean;
  /** The first row for each of these, as a JSON object; undefined where there is none. In order, each on its own. */
  ask(rows: readonly (readonly Bound[])[], signal: AbortSignal): Promise<readonly (Buffer | undefined)[]>;
}

export interface PageSource {
  readonly table: TableName;
  readonly cursor: string;
  readonly rfc3339: boolean;
}

export interface ScanSource {
  /** A table, or the text of a query. */
  readonly from: TableInfo | string;
  readonly rfc3339: boolean;
}

export interface PreparedScan {
  readonly table: TableInfo;
  /** Passes the rows to `onPage` as JSON objects, and reads on only when it resolves. */
  run(onPage: (page: RowPage) => Promise<void>, signal: AbortSignal): Promise<void>;
}

export interface RowPage extends Slab {
  /** The columns that hold the JSON value `null` rather than SQL NULL, by row index. */
  readonly jsonNulls?: ReadonlyMap<number, readonly string[]>;
  /** The columns whose value a sink cannot identify as bytes or text from the declared type, by row index. */
  readonly ambiguous?: ReadonlyMap<number, readonly string[]>;
}

export interface PreparedPages {
  /** Whether positions are integers, or texts as the database casts them. */
  readonly kind: "int" | "str";
  /** The cursor's columns as the database names them. With several, a position is a JSON array of strings. */
  readonly columns?: readonly string[];
  /** At most `limit` rows as JSON objects in one slab, none behind `upTo`. `after` undefined = from the first one. */
  read(after: string | undefined, limit: number, signal: AbortSignal, upTo?: string): Promise<RowPage>;
  /** Nobody looks at this slab of `read` any more: its memory may hold a later one. Absent where that is of no use. */
  giveBack?(slab: Slab): void;
  /** The greatest value that is there now; undefined = none. */
  last(signal: AbortSignal): Promise<string | undefined>;
  /**
   * The transactions that run now and may still bring rows whose values they have drawn already, by names that no later
   * one has. Absent where the database does not tell.
   */
  writers?(signal: AbortSignal): Promise<ReadonlySet<string>>;
}

export interface SqlQueue {
  /** A claim may have rows of an earlier one that is not settled yet. */
  readonly repeats?: true;
  /** Claims the oldest free rows until `leaseMs` from now. */
  claim(max: number, leaseMs: number, signal: AbortSignal): Promise<Claim>;
  /** After a `claim` that threw: what it may have claimed all the same. Each is given once. */
  takeUnsure(): readonly Claim[];
  /** Of those that are still ours. */
  remove(claim: Claim, ids: readonly string[]): Promise<void>;
  /** Frees them at once. */
  release(claim: Claim, ids: readonly string[]): Promise<void>;
  /** Longer leases for those that are still ours; the claim with its new token. */
  renew(claim: Claim, ids: readonly string[], leaseMs: number): Promise<Claim>;
  /** Rows that are free now, also those that somebody has locked: a drain is over when there are none. */
  pending(): Promise<number>;
}

export interface Claim {
  readonly ids: readonly string[];
  readonly payloads: readonly Uint8Array[];
  /** Tells our lease of these rows from a later one. */
  readonly token: string;
}
