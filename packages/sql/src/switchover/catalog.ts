import type { ColumnInfo, SqlDatabase } from "../contract.ts";
import type { TableName } from "../table-name.ts";

declare module "../contract.ts" {
  interface Dialect {
    /** Loads the code that only `mqb verify` and `mqb switchover` need. Without it, they reject the database. */
    loadCatalog?(): Promise<Catalog>;
  }
}

/** Reads the objects of a database, including those that a mirror does not copy. Its strings are queries. */
export interface Catalog {
  /** Each row has the schema, the table, and the reason why a mirror skips it, if there is one. */
  readonly tables: string;
  /** The default schema, and a value other than 0 if table names ignore case. */
  readonly nameSettings: string;
  /** Each row has the kind of a view, routine or similar object, in the plural, and its name. */
  readonly objects: string;
  /** The schema and name of each table of a publication, whose name is the parameter. */
  readonly publishedTables?: string;
  /** The schemas in which a bare name is looked up. */
  readonly searchPath?: string;
  /** Selects quoted names, in the order of their creation, so that a view follows those that it reads. */
  materializedViews?(isPopulated: boolean): string;
  /** Lists the counters of the databases that contain these tables. */
  listCounters(database: SqlDatabase, tables: readonly TableName[]): Promise<Counter[]>;
  readDefinitions(database: SqlDatabase, table: TableName): Promise<Definitions>;
  /** Absent if ALTER TABLE can add no counter, default, foreign key or stored generated column. */
  readonly alterations?: Alterations;
}

/** Writes the statements that a switchover suggests for completing the target's schema. */
export interface Alterations {
  /** Every server of this dialect has sequences. Otherwise a counter replaces a sequence of another system. */
  readonly hasSequences?: boolean;
  /** @param sequence The target's sequence that is to fill the column, if it has one. */
  addCounter(table: TableName, column: ColumnInfo, sequence: TableName | undefined): string[];
  /** Returns the action of ALTER TABLE that gives a quoted column a `ColumnRule.definition`. Default: only its default is set. */
  redefine?(column: string, definition: string): string;
  /** The expression of a default must be in parentheses. */
  readonly enclosesDefaults?: boolean;
}

/** A sequence or an auto-increment counter. */
export interface Counter {
  /** A sequence, or for a counter its table. */
  readonly name: TableName;
  readonly isSequence: boolean;
  /** The columns that it fills. */
  readonly columns: readonly CounterColumn[];
  /** Negative for a descending sequence. */
  readonly increment: bigint;
  readonly min: bigint;
  readonly max: bigint;
  readonly cycles: boolean;
  /** Returns the value that it generates next. */
  next(): Promise<bigint>;
  /** Explains why `advance` would fail. Changes nothing. */
  advanceProblem(): Promise<string | undefined>;
  advance(next: bigint): Promise<unknown>;
}

export interface CounterColumn {
  readonly table: TableName;
  readonly column: string;
  /** The column is a number and stores the values as they are, not within an expression such as `'INV-' || nextval(…)`. */
  readonly isVerbatim: boolean;
}

/** The properties of an auto-increment counter. */
export const UNBOUNDED_COUNTER = { increment: 1n, min: 1n, max: 2n ** 64n, cycles: false, isSequence: false };

/** How the server fills a column that an insert omits. */
export interface ColumnRule {
  readonly column: string;
  readonly kind: "default" | "generated" | "counter";
  /** In the dialect of its database. Empty for a counter, and for a generated column of SQLite. */
  readonly expression: string;
  /** The column's whole definition, for another database of the same dialect. */
  readonly definition: string;
}

export interface Constraint {
  readonly kind: "unique" | "foreign key" | "check" | "exclusion";
  readonly name: string;
  /** Empty unless it is a foreign key, or makes the plain values of these columns unique in all rows. */
  readonly columns: readonly string[];
  /** For another database of the same dialect: the text after `ADD CONSTRAINT name`, or after `ON table` for an index. */
  readonly definition: string;
  readonly isIndex?: boolean;
  readonly parent?: { readonly table: TableName; readonly columns: readonly string[]; readonly actions: string };
}

export interface Definitions {
  readonly rules: readonly ColumnRule[];
  readonly constraints: readonly Constraint[];
}

const ACTIONS = / ON (?:DELETE|UPDATE) (?:CASCADE|SET NULL|SET DEFAULT|RESTRICT)/g;

/** Extracts the ON DELETE and ON UPDATE clauses from the definition of a foreign key. */
export function referentialActions(definition: string): string {
  return definition.match(ACTIONS)?.join("") ?? "";
}
