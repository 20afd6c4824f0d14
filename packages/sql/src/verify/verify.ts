import type { FindService, Logger } from "@mqb/core/plugin";
import { compareTables, type SourceTable, sourceTableName, TablePatterns } from "../table-pattern.ts";
import { sqlxSchema } from "../config.ts";
import type { Dialect, SqlDatabase } from "../contract.ts";
import { driverFor, settingsOf } from "../database.ts";
import { errors } from "../errors.ts";
import { mirrorTableName, parseTableName, type TableName } from "../table-name.ts";
import { type CompareOptions, compareTable, type TableComparison } from "./compare-table.ts";

export interface VerifyOptions extends CompareOptions {
  /** The raw options of an `sqlx` or CDC endpoint. Only `table` and the connection settings are used. */
  readonly source: Readonly<Record<string, unknown>>;
  readonly target: Readonly<Record<string, unknown>>;
  /** Patterns as in the `tables` option of a CDC endpoint. */
  readonly tables: readonly string[] | undefined;
  readonly service: FindService;
  readonly baseDir: string;
  readonly log: Logger;
}

export interface TableReport extends TableComparison {
  readonly source: string;
  readonly target: string;
  readonly targetExists: boolean;
}

interface Connection {
  readonly database: SqlDatabase;
  readonly dialect: Dialect;
  readonly name: string;
  readonly table: TableName | undefined;
}

/** Each row has the schema, the table and the default schema. */
const LIST_TABLES: Readonly<Record<Dialect, string>> = {
  postgres: `SELECT n.nspname, c.relname, current_schema() FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'`,
  mysql: `SELECT TABLE_SCHEMA, TABLE_NAME, DATABASE() FROM information_schema.TABLES
    WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') AND TABLE_SCHEMA NOT IN ('mysql', 'sys', 'performance_schema')`,
  sqlite: "SELECT 'main', name, 'main' FROM sqlite_master WHERE type = 'table' AND name NOT GLOB 'sqlite_*'",
};

/** Compares one table, or the tables that match a pattern, with their copies in another database. Writes to neither. */
export async function verifyTables(options: VerifyOptions): Promise<TableReport[]> {
  const source = await connect(options.source, "source", options);
  try {
    const target = await connect(options.target, "target", options);
    try {
      const tables = await selectTables(source, options.tables);
      if (target.table && tables.length > 1)
        throw errors.VERIFY({ reason: "the source selects several tables, but the target names one" });
      const reports: TableReport[] = [];
      for (const table of tables) reports.push(await verifyTable(source, table, target, options));
      return reports;
    } finally {
      await target.database.close();
    }
  } finally {
    await source.database.close();
  }
}

async function connect(endpoint: VerifyOptions["source"], path: string, options: VerifyOptions): Promise<Connection> {
  const { url, username, password, tls, table } = endpoint;
  if (typeof url !== "string") throw errors.VERIFY({ reason: `the ${path} is not a PostgreSQL, MySQL or SQLite URL` });
  if (endpoint["query"] != null) throw errors.VERIFY({ reason: "a query cannot be compared; use a view" });
  const driver = driverFor(url, options.service);
  const config = sqlxSchema.parse({ url, username, password, tls, table });
  return {
    table: config.table == null ? undefined : parseTableName(config.table, "table"),
    dialect: driver.dialect,
    name: driver.target(url),
    database: await driver.connect(settingsOf(config, "input"), { ...options, path, readOnly: true }),
  };
}

async function selectTables(source: Connection, list: readonly string[] | undefined): Promise<TableName[]> {
  if (source.table && !list) return [source.table];
  const reason = source.table ? "set either table or tables" : TablePatterns.validate(list ?? ["*"]);
  if (reason !== undefined) throw errors.VERIFY({ reason });
  const rows = await source.database.execute(LIST_TABLES[source.dialect], []);
  const all = rows.map(([schema, table]): SourceTable => ({ schema: String(schema), table: String(table) }));
  const patterns = new TablePatterns(list ?? ["*"], String(rows[0]?.[2]));
  const [unmatched] = patterns.unmatched(all);
  const selected = all.filter((table) => patterns.matches(table)).sort(compareTables);
  if (unmatched !== undefined || selected.length === 0)
    throw errors.VERIFY({ reason: `${source.name} has no table that matches "${unmatched ?? list?.join()}"` });
  return selected.map((item) =>
    source.dialect === "sqlite"
      ? { table: item.table, written: item.table }
      : { ...item, written: sourceTableName(item), exact: true },
  );
}

async function verifyTable(
  source: Connection,
  table: TableName,
  target: Connection,
  options: CompareOptions,
): Promise<TableReport> {
  const info = await source.database.describe(table, options.signal);
  if (!info) throw errors.VERIFY({ reason: `${source.name} has no table ${table.written}` });
  const unqualified: TableName = { table: table.table, written: table.table };
  const mirrored =
    table.schema === undefined
      ? unqualified
      : mirrorTableName(sourceTableName({ ...table, schema: table.schema }), target.dialect);
  // Between different systems, a table that was copied on its own is in the target's default schema.
  const candidates = target.table
    ? [target.table]
    : [mirrored, ...(source.dialect === target.dialect ? [] : [unqualified])];
  for (const name of candidates) {
    const copy = await target.database.describe(name, options.signal);
    if (!copy) continue;
    const comparison = await compareTable({ ...source, info }, { ...target, info: copy }, options);
    return { source: table.written, target: name.written, targetExists: true, ...comparison };
  }
  const comparison = await compareTable({ ...source, info }, undefined, { ...options, maxExamples: 0 });
  return { source: table.written, target: candidates[0]!.written, targetExists: false, ...comparison };
}
