import { describeChangedTable, type MirrorTable, type TablePart } from "@mqb/cdc";
import type { TableDescription } from "@mqb/sdk/tables";
import { type SourceTable, sourceTableName, TablePatterns } from "@mqb/sql/unstable";
import { describe } from "../catalog.ts";
import type { Session } from "../client/session.ts";
import { parseAddress } from "../client/url.ts";
import { dialect } from "../dialect/dialect.ts";
import { textLiteral } from "../literal.ts";
import type { CdcConfig } from "./config.ts";
import type { ColumnFacts } from "./decode/alter-table.ts";

export interface SelectedTable extends MirrorTable {
  /** The key that the binary log uses, in column order: the primary key, or else a unique index without nulls. */
  readonly key: readonly string[];
  /** MariaDB logs a delete of such a row as an update of a hidden column. */
  readonly isVersioned: boolean;
  /** A snapshot sees the table as of its start, rather than as of the moment when it is read. */
  readonly isTransactional: boolean;
  /** By name in lower case. */
  readonly columns: ReadonlyMap<string, ColumnFacts>;
}

interface ListedTable extends SourceTable {
  readonly type: string;
  readonly engine: string;
  readonly collation: string;
  readonly estimatedRows: number | undefined;
}

const SYSTEM_SCHEMAS = "'mysql', 'sys', 'information_schema', 'performance_schema'";

export async function tablePatterns(session: Session, { url, tables }: CdcConfig): Promise<TablePatterns> {
  const { rows } = await session.query("SELECT @@GLOBAL.lower_case_table_names");
  const address = parseAddress(url);
  const database = typeof address === "string" ? undefined : address.database;
  return new TablePatterns(tables ?? ["*"], database ?? "", String(rows[0]![0]) !== "0");
}

/** Returns the existing tables that the patterns select, and the patterns that select none. */
export async function findSelectedTables(
  session: Session,
  patterns: TablePatterns,
  filter: (table: SourceTable) => boolean = () => true,
): Promise<{ readonly tables: SelectedTable[]; readonly unmatched: readonly string[] }> {
  const schemas = await session.query(
    `SELECT SCHEMA_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME NOT IN (${SYSTEM_SCHEMAS})`,
  );
  const all: ListedTable[] = [];
  for (const schema of schemas.rows.map(([name]) => String(name)).filter((name) => patterns.matchesSchema(name))) {
    const { rows } = await session.query(
      `SELECT TABLE_NAME, TABLE_TYPE, ENGINE, TABLE_COLLATION, TABLE_ROWS FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${textLiteral(schema)} AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')`,
    );
    for (const [table = "", type = "", engine = "", collation = "", count] of rows.map((row) => row.map(String)))
      all.push({ schema, table, type, engine, collation, estimatedRows: Number(count) || undefined });
  }
  const tables: SelectedTable[] = [];
  for (const listed of all.filter((item) => patterns.matches(item) && filter(item))) {
    const table = await withColumns(session, listed);
    // It has no columns if it was dropped meanwhile.
    if (table.columns.size > 0) tables.push(table);
  }
  return { tables, unmatched: patterns.unmatched(all) };
}

async function withColumns(session: Session, { schema, table, ...listed }: ListedTable): Promise<SelectedTable> {
  const { rows } = await session.query(
    `SELECT COLUMN_NAME, COLUMN_KEY, COLUMN_TYPE, IS_NULLABLE, COALESCE(COLUMN_DEFAULT, 'NULL') <> 'NULL', EXTRA, GENERATION_EXPRESSION, COLLATION_NAME
     FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ${textLiteral(schema)} AND TABLE_NAME = ${textLiteral(table)} ORDER BY ORDINAL_POSITION`,
  );
  const key: string[] = [];
  const parts: TablePart[] = [];
  const columns = new Map<string, ColumnFacts>();
  for (const row of rows) {
    const [name = "", index, type = "", nullable, hasDefault, extra = "", expression, collation] = row.map((cell) =>
      String(cell ?? ""),
    );
    const isNullable = nullable === "YES";
    const isAutoIncrement = /auto_increment/i.test(extra);
    if (index === "PRI") key.push(name);
    parts.push({
      definition: [type, name, expression, isNullable, isAutoIncrement, collation?.split("_")[0]].join(" "),
      hasData: !isNullable || hasDefault === "1" || expression !== "",
    });
    columns.set(name.toLowerCase(), {
      type,
      isNullable,
      isAutoIncrement,
      isGenerated: expression !== "",
      collation: collation || undefined,
      hasTableCollation: collation === listed.collation,
    });
  }
  parts.push({ definition: JSON.stringify(key), hasData: true });
  const isVersioned = listed.type !== "BASE TABLE";
  const isTransactional = /^(?:InnoDB|RocksDB)$/i.test(listed.engine);
  const { estimatedRows } = listed;
  return { schema, table, key, hasKey: key.length > 0, estimatedRows, parts, columns, isVersioned, isTransactional };
}

/** Implements `Consumer.describe`. */
export async function describeTables(
  session: Session,
  patterns: TablePatterns,
  name: string | undefined,
): Promise<TableDescription[]> {
  const isRequested = (table: SourceTable): boolean => name === undefined || sourceTableName(table) === name;
  const descriptions: TableDescription[] = [];
  for (const table of (await findSelectedTables(session, patterns, isRequested)).tables) {
    const description = await describeTable(session, table);
    if (description) descriptions.push(description);
  }
  return descriptions;
}

/** Returns `undefined` if the table was dropped. */
export async function describeTable(
  session: Session,
  { schema, table, key }: SelectedTable,
): Promise<TableDescription | undefined> {
  const info = await describe(session, { schema, table, written: table });
  if (!info) return undefined;
  const isDeclaredKey = info.primaryKey?.length === key.length && key.every((item) => info.primaryKey!.includes(item));
  return describeChangedTable({ schema, table }, isDeclaredKey ? info : { ...info, primaryKey: key }, dialect);
}
