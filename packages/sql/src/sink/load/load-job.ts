import { hash, randomBytes } from "node:crypto";
import { kindOf, sleep } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { creationLog } from "@mqb/sdk/unstable";
import type { SqlConnection } from "../../contract/database.ts";
import type { TableInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { ROUTE_SOURCE } from "../../route-source.ts";
import type { TableName } from "../../options/table-name.ts";
import { UNNAMED_COLUMN } from "../rows/column-map.ts";
import type { TableSetup } from "../table-setup.ts";
import { TableDdl } from "../schema/ddl.ts";
import { allowingNulls } from "../values/unstorable.ts";
import type { ForeignKey, LoadOptions, LoadPlan, TableChanges } from "./contract.ts";

declare module "../../contract/database.ts" {
  interface SqlDatabase {
    /** Prepares a load on `job.connection`, and may leave a transaction open. */
    startLoad(job: LoadJob): Promise<LoadPlan>;
  }
}

const LOCK_INTERVAL_MS = 100;

/** The steps of a load that are the same in every dialect. `SqlDatabase.startLoad` puts them in order. */
export class LoadJob {
  readonly connection: SqlConnection;
  readonly table: TableName;
  readonly options: LoadOptions;
  readonly signal: AbortSignal;
  /** Every staging table for this table has a name that starts with it. */
  readonly stagingPrefix: string;
  /** A name that no other load uses. */
  readonly staging: TableName;
  /** Run by `TableLoad.close` after the rollback, the last one first. Their errors are ignored. */
  readonly cleanups: (() => Promise<unknown>)[] = [];
  /** A table has been created for the rows, or has accepted one. */
  hasContent = false;
  private readonly setup: TableSetup;
  private readonly ddl: TableDdl;

  constructor(setup: TableSetup, options: LoadOptions, connection: SqlConnection, ddl: TableDdl, signal: AbortSignal) {
    this.setup = setup;
    this.options = options;
    this.connection = connection;
    this.ddl = ddl;
    this.signal = signal;
    this.table = setup.table;
    const { table } = setup.table;
    const canonical = setup.dialect.tableCase === "insensitive" ? table.toLowerCase() : table;
    this.stagingPrefix = `mqb_load_${hash("sha256", canonical).slice(0, 12)}_`;
    const name = this.stagingPrefix + randomBytes(4).toString("hex");
    this.staging = { ...setup.table, table: name, written: name, exact: true };
  }

  /** Whether the rows can be written to another table. An `insert_query` names its own. */
  get canStage(): boolean {
    return this.setup.config.insert_query == null;
  }

  /** Whether rows may update those that the table has. */
  get updatesRows(): boolean {
    return this.options.mode === "append" && this.setup.config.key != null;
  }

  /** The URLs of this output and, if that is a SQL database too, of the route's input. */
  get urls(): { readonly target: string; readonly source: string | undefined } {
    return { target: this.setup.config.url, source: ROUTE_SOURCE.of(this.setup.context).url };
  }

  /** Whether the source may need this database meanwhile: a mirror renews its lease, and the writer of a pipe may query it. */
  get mayShareDatabase(): boolean {
    return this.options.guard !== undefined || this.setup.context.routeInput?.isPipe === true;
  }

  /** Runs statements without parameters in order, and returns the rows of the last one as strings. */
  async run(...statements: readonly string[]): Promise<string[][]> {
    let rows: Awaited<ReturnType<SqlConnection["execute"]>> = [];
    for (const sql of statements) rows = await this.connection.execute(sql, []);
    return rows.map((row) => row.map((value) => value?.toString() ?? ""));
  }

  describe(table: TableName = this.table): Promise<TableInfo | undefined> {
    return this.connection.describe(table, this.signal);
  }

  /** Creates the table's schema unless it exists. It is committed at once, so that other loads need not wait for it. */
  async createSchema(): Promise<void> {
    if (this.table.schema !== undefined) await this.setup.database.createSchema?.(this.table.schema);
  }

  /** Describes the staging table. Returns `undefined` if no row has defined it. */
  async staged(): Promise<TableInfo | undefined> {
    const info = await this.describe(this.staging);
    if (!info && this.hasContent) throw this.error("a later load of the table has started", "run one load at a time");
    return info;
  }

  /** Begins a transaction with the guard. */
  async begin(): Promise<void> {
    await this.connection.begin(this.signal);
    await this.options.guard?.(this.connection);
  }

  /** Ends the transaction that makes the rows visible. */
  async commit(check?: () => Promise<void>): Promise<void> {
    await check?.();
    await this.options.beforeCommit?.(this.connection);
    this.signal.throwIfAborted();
    await this.connection.commit();
  }

  /** Repeats a query until it returns true, which means that no other load of the table is running. */
  async lock(query: string): Promise<void> {
    const { context, target } = this.setup;
    for (let attempt = 0; !/^[t1]$/.test((await this.run(query))[0]![0]!); attempt++) {
      if (attempt === 0) context.log.warn(`waiting for another load of ${target} to end`);
      await sleep(context.clock, LOCK_INTERVAL_MS, this.signal);
      this.signal.throwIfAborted();
    }
  }

  /** Drops the staging tables of earlier loads, which fail if they are still running. Call it outside a transaction. */
  async dropLeftovers(tables: readonly string[]): Promise<void> {
    if (tables.length === 0) return;
    // If the guard still passes after the tables were listed, none of them belongs to a successor.
    await this.begin();
    await this.connection.rollback();
    await this.run(...tables.map((table) => `DROP TABLE IF EXISTS ${table}`));
  }

  /** Creates a table with `LoadOptions.definition`. */
  async create(table: TableName, { withKey }: { readonly withKey: boolean }): Promise<void> {
    const { dialect, target } = this.setup;
    const ddl = new TableDdl(this.connection, this.ddl.dialect, dialect, table, target);
    const definition = allowingNulls(this.definition, this.setup.config);
    await ddl.create(withKey ? definition : { ...definition, primaryKey: [] });
    this.hasContent = true;
  }

  /** Logs that the load has created its table. */
  logCreation(): void {
    const { context, table } = this.setup;
    const columns = this.definition.columns.map(({ name }) => `${name} ${this.typeOf(name)}`);
    const { primaryKey } = this.definition;
    if (primaryKey.length > 0) columns.push(`PRIMARY KEY (${primaryKey.join(", ")})`);
    creationLog(context.log).info(`created the table ${table.written} (${columns.join(", ")})`);
  }

  /** The type of a column of `LoadOptions.definition`. */
  typeOf(name: string): string {
    const { columns, primaryKey } = this.definition;
    return this.ddl.typeOf(
      columns.find((column) => (column.name || UNNAMED_COLUMN) === (name || UNNAMED_COLUMN))!,
      primaryKey,
    );
  }

  /** Compares the table with one that `create` has created, so that the server has normalized both. */
  async compare(table: TableInfo, created: TableName): Promise<TableChanges | undefined> {
    const wanted = new Map((await this.describe(created))!.columns.map((column) => [column.name, column]));
    const stored = table.columns.filter(({ generated }) => !generated);
    const { primaryKey } = this.definition;
    const added = [...wanted.keys()].filter((name) => !table.columns.some((column) => column.name === name));
    const dropped = stored.filter(({ name }) => !wanted.has(name)).map(({ name }) => name);
    const retyped = stored
      .filter(({ name, type, base, portableType }) => {
        const column = wanted.get(name);
        return column && (column.type !== type || column.base !== base || column.portableType !== portableType);
      })
      .map(({ name }) => name);
    const key = this.list(primaryKey) === this.list(table.primaryKey ?? []) ? undefined : primaryKey;
    return key || added.length + dropped.length + retyped.length > 0
      ? { table, added, dropped, retyped, key }
      : undefined;
  }

  /** The quoted columns that are copied from a staging table to the table. */
  async transferredColumns(staging: TableInfo): Promise<string[]> {
    const columns = [...staging.columns, ...((await this.describe())?.columns ?? [])];
    const generated = new Set(columns.filter((column) => column.generated).map(({ name }) => name));
    return staging.columns.filter(({ name }) => !generated.has(name)).map(({ name }) => this.ddl.dialect.quote(name));
  }

  /** Throws if a row references one that does not exist. */
  async rejectOrphans(keys: readonly ForeignKey[]): Promise<void> {
    for (const { name, child, parent, columns } of keys) {
      const isSet = columns.map(([column]) => `c.${column} IS NOT NULL`).join(" AND ");
      const matches = columns.map(([from, to]) => `p.${to} = c.${from}`).join(" AND ");
      const orphans = `SELECT 1 FROM ${child} c WHERE ${isSet} AND NOT EXISTS (SELECT 1 FROM ${parent} p WHERE ${matches}) LIMIT 1`;
      if ((await this.run(orphans)).length === 0) continue;
      throw this.error(
        `rows of ${child} would violate the foreign key ${name}`,
        "include the referenced rows in the input, or delete the rows that reference them first",
      );
    }
  }

  /** The error for an object that would not survive the new definition. */
  obstacle(object: string, cause?: unknown): Error {
    const reason = `its columns or key must change, which ${object} does not allow`;
    return this.error(reason, "drop that object, and create it again after the copy", cause);
  }

  /** Returns an error that fails the route, or `cause` itself if another attempt may succeed. */
  error(reason: string, hint: string, cause?: unknown): Error {
    const isTransient = cause !== undefined && kindOf(cause, "retryable") === "retryable";
    return isTransient ? (cause as Error) : errors.LOAD({ target: this.setup.target, reason }, { hint, cause });
  }

  list(columns: readonly string[]): string {
    return columns.map((name) => this.ddl.dialect.quote(name)).join(", ");
  }

  private get definition(): TableDescription {
    return this.options.definition!;
  }
}
