import type { Classifier } from "@mqb/sdk";
import type { ColumnType } from "@mqb/sdk/tables";

/**
 * Parameters or results. Every value is text, so that JavaScript rounds no number and no time. Bytes are hex digits, times are
 * in ISO 8601 with `T` or a space, and booleans are `true` and `false`. `null` is SQL NULL.
 */
export type TextRow = readonly (string | null)[];

/** What mqb needs to know about a SQL database. An optional member has a default in standard SQL, or enables a feature. */
export interface DriverDefinition {
  /** The name of the plugin's package. */
  readonly name: string;
  /** The scheme of the database's URLs, in lower case. */
  readonly scheme: string;
  /** The port of a server. Without it, a URL names a file. */
  readonly defaultPort?: number;
  /** The parameters that stay in the URL for `connect`. Any other is an option of the endpoint, or an error. Default: none. */
  readonly urlParameters?: readonly string[];
  /** Opens a connection that commits each statement, and whose time zone is UTC. Import the client library here. */
  connect(settings: DriverSettings): Promise<DriverConnection>;
  /**
   * Return `REJECTED` only if a row is at fault: mqb then isolates that row, and writes the others. An unknown error counts as
   * an outage.
   */
  readonly classify: Classifier;
  /** Returns a column type that stores every value of `type` exactly. Use a text type if there is none. */
  columnType(type: ColumnType): string;
  /** Returns the statement that writes rows whose key may exist. Without it, `key` and `on_conflict` are errors. */
  upsert?(upsert: Upsert): string;
  /** Returns the expression that converts the text in `parameter` for a column. Default, also for `undefined`: `CAST(? AS type)`. */
  fromText?(parameter: string, column: DriverColumn): string | undefined;
  /** Returns the expression that converts a column's value to text. Default, also for `undefined`: `CAST(value AS VARCHAR)`. */
  toText?(value: string, column: DriverColumn): string | undefined;
  /** Returns the statement that widens a column, given quoted names. Default: `ALTER TABLE … ALTER COLUMN … SET DATA TYPE …`. */
  changeType?(table: string, column: string, type: string): string;
  /** Quotes the name of a table or column. Default: double quotes. */
  readonly quote?: (name: string) => string;
  /** Quoted names that differ only in case are the same name. Default: `false`. */
  readonly ignoresCase?: boolean;
  /** The number of parameters in one statement, which also limits the columns of a new table. Default: 2,000. */
  readonly maxParameters?: number;
}

/** The argument of `DriverDefinition.connect`. */
export interface DriverSettings {
  /** The URL, with its credentials and `urlParameters`. */
  readonly url: string;
  /** The absolute path of a database file. The file is missing only if it is to be created. */
  readonly path: string | undefined;
  /** The endpoint's option, which takes precedence over the URL. */
  readonly username: string | undefined;
  /** The endpoint's option, which takes precedence over the URL. */
  readonly password: string | undefined;
  /** `query` must reject every write, because a dry run or an inspection runs the user's queries. */
  readonly readOnly: boolean;
}

/** One session. Only `interrupt` is called while another call is running. The placeholder for a parameter is `?`. */
export interface DriverConnection {
  /** Runs a statement without a result, including BEGIN, COMMIT and ROLLBACK, and returns the number of rows that it wrote. */
  execute(sql: string, values: TextRow): Promise<number>;
  /** Runs any statement, and yields its result in chunks. It must stream, because a table may not fit into memory. */
  query(sql: string, values: TextRow): AsyncIterable<readonly TextRow[]>;
  /** Lists the tables of a schema, or of the default schema, without the views. */
  listTables(schema: string | undefined): Promise<readonly string[]>;
  /** Returns `undefined` if there is no such table or view. */
  describeTable(table: string, schema: string | undefined): Promise<DriverTable | undefined>;
  /** Returns the columns of a SELECT statement without running it. */
  describeQuery(sql: string): Promise<readonly DriverColumn[]>;
  /** Makes the running call reject. Without it, a route that stops waits for that call. */
  interrupt?(): void;
  /** Rolls back an open transaction. */
  close(): void | Promise<void>;
}

/** The definition of a table or view. */
export interface DriverTable {
  readonly columns: readonly DriverColumn[];
  /** Empty if there is none. */
  readonly primaryKey: readonly string[];
  /** The columns of each other unique constraint. */
  readonly uniqueKeys: readonly (readonly string[])[];
  /** The expressions of its CHECK constraints. mqb marks a table with one, so that it can still widen it after a restart. */
  readonly checks: readonly string[];
  /** A foreign key references the table. mqb then does not replace its rows, because the DELETE could cascade. */
  readonly isReferenced: boolean;
}

/** A column of a table or of a query's result. */
export interface DriverColumn {
  readonly name: string;
  /** The type as CREATE TABLE and CAST accept it, such as `DECIMAL(10,2)`. */
  readonly type: string;
  /** The type for other systems. By its scale, precision or length, mqb also detects the values that the column would round. */
  readonly neutral: ColumnType;
  readonly notNull?: boolean;
  /** The column cannot be written. */
  readonly generated?: boolean;
  /** The SQL expression that fills the column if a row omits it, or `null`. The staging table of a load needs it. */
  readonly default: string | null;
}

/** The parts of an upsert. All names are quoted. */
export interface Upsert {
  readonly table: string;
  readonly columns: readonly string[];
  /** The rows, as in `VALUES (…), (…)`. The statement must contain it once, and no other parameter. */
  readonly values: string;
  /** The columns of a unique constraint. If it is empty, a conflict in any of them skips the row. */
  readonly key: readonly string[];
  /** The columns to overwrite in a row that exists. If it is empty, that row stays as it is. */
  readonly updated: readonly string[];
}
