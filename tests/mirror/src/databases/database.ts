import type { ColumnType } from "../workload/column-types.ts";

export const SOURCES = ["postgres", "mariadb", "mysql8"] as const;
export const TARGETS = [...SOURCES, "sqlite"] as const;
/** Targets that receive one table, and only its DML. */
export const DOCUMENT_TARGETS = ["mongodb", "elasticsearch", "opensearch", "meilisearch", "clickhouse"] as const;
export type SourceServer = (typeof SOURCES)[number];
export type Server = (typeof TARGETS | typeof DOCUMENT_TARGETS)[number];

export const isDocumentTarget = (server: Server): boolean => DOCUMENT_TARGETS.some((name) => name === server);

/** A value as the server prints it. Binary values are bytes, and PostgreSQL's arrays are JSON. */
export type Value = string | Uint8Array | null;

export interface Contents {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Value[])[];
}

export interface Column {
  readonly name: string;
  /** The declared type in the catalog's spelling, without MariaDB's display widths. */
  readonly type: string;
  readonly nullable: boolean;
}

export interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
  /** The primary key's columns; empty without one. */
  readonly key: readonly string[];
  /** The name of the primary key's constraint. */
  readonly keyName: string;
  readonly partitions: readonly string[];
  /** The tables that its foreign keys reference. */
  readonly parents: readonly string[];
  /** False for a PostgreSQL table whose updates and deletes cannot be published. */
  readonly hasIdentity: boolean;
}

/** An empty database and one session of the vendor's client. Disposal drops it, with its slots and prepared transactions. */
export interface Database extends AsyncDisposable {
  readonly server: Server;
  readonly name: string;
  readonly url: string;
  /** Returns `undefined` if the table does not exist. Only PostgreSQL uses `schema`, and only document targets use `columns`. */
  read(schema: string, table: string, columns: readonly Column[]): Promise<Contents | undefined>;
  drop(schema: string, table: string): Promise<void>;
  /** For a document target: whether the system has a place for a value. The workload writes no others. */
  readonly canStore?: (type: ColumnType, text: string) => boolean;
  /** Whether the source may have a column of this type. Default: true. */
  readonly hasType?: (type: ColumnType) => boolean;
}

export interface SourceDatabase extends Database {
  readonly server: SourceServer;
  /** `public`, or the MySQL database. */
  readonly schema: string;
  /** @throws StatementError if the server rejects the statement. */
  execute(sql: string): Promise<Value[][]>;
  /** The tables of `schema` as this session sees them, without partitions, ordered by name. */
  tables(): Promise<Table[]>;
  /** Ends any open or prepared transaction. */
  rollback(): Promise<void>;
}

export class StatementError extends Error {
  readonly isSyntaxError: boolean;

  constructor(cause: Error, isSyntaxError: boolean) {
    super(cause.message, { cause });
    this.isSyntaxError = isSyntaxError;
  }
}

export function quote(server: Server, name: string): string {
  const mark = server === "postgres" || server === "sqlite" ? '"' : "`";
  return mark + name.replaceAll(mark, mark + mark) + mark;
}

export function serverUrl(server: SourceServer, database?: string): string {
  const url = process.env[`MQB_TEST_${server.toUpperCase()}_URL`];
  if (!url) throw new Error(`${server} is not running; start it with scripts/services up ${server}`);
  return database ? new URL(`/${database}`, url).href : url;
}

let databases = 0;

/** The name includes the process id, so that a later run can recognize the databases of a killed one. */
export const newDatabaseName = (): string => `mqb_fuzz_${process.pid}_${databases++}`;

export function isAbandoned(database: string): boolean {
  const pid = /^mqb_fuzz_(\d+)_\d+$/.exec(database)?.[1];
  if (pid === undefined) return false;
  try {
    process.kill(Number(pid), 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}
