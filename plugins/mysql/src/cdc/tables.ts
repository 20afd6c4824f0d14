import { describeChangedTable, type MirrorTable } from "@mqb/cdc";
import type { TableDescription } from "@mqb/sdk";
import { type SourceTable, sourceTableName, TablePatterns } from "@mqb/sql";
import { describe } from "../catalog.ts";
import type { Session } from "../client/session.ts";
import { parseAddress } from "../client/url.ts";
import { textLiteral } from "../literal.ts";
import type { CdcConfig } from "./config.ts";

export interface SelectedTable extends MirrorTable {
  /** The key that the binary log uses, in column order: the primary key, or else a unique index without nulls. */
  readonly key: readonly string[];
  /** MariaDB logs a delete of such a row as an update of a hidden column. */
  readonly isVersioned: boolean;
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
  const all: (SourceTable & { readonly isVersioned: boolean })[] = [];
  for (const schema of schemas.rows.map(([name]) => String(name)).filter((name) => patterns.matchesSchema(name))) {
    const { rows } = await session.query(
      `SELECT TABLE_NAME, TABLE_TYPE FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${textLiteral(schema)} AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')`,
    );
    for (const [name, type] of rows)
      all.push({ schema, table: String(name), isVersioned: String(type) !== "BASE TABLE" });
  }
  const tables: SelectedTable[] = [];
  for (const table of all.filter((item) => patterns.matches(item) && filter(item))) {
    const { rows } = await session.query(
      `SELECT COLUMN_NAME, COLUMN_KEY, COLUMN_TYPE, IS_NULLABLE = 'NO' OR COALESCE(COLUMN_DEFAULT, 'NULL') <> 'NULL' OR EXTRA <> '', COALESCE(GENERATION_EXPRESSION, '')
       FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ${textLiteral(table.schema)} AND TABLE_NAME = ${textLiteral(table.table)} ORDER BY ORDINAL_POSITION`,
    );
    const columns = rows.map((row) => row.map(String));
    const key = columns.filter(([, index]) => index === "PRI").map(([name]) => name!);
    const parts = columns.map(([name, , type, hasData, expression]) => ({
      definition: `${type} ${name} ${expression}`,
      hasData: hasData === "1",
    }));
    parts.push({ definition: JSON.stringify(key), hasData: true });
    tables.push({ ...table, key, hasKey: key.length > 0, parts });
  }
  return { tables, unmatched: patterns.unmatched(all) };
}

/** Implements `Consumer.describe`. */
export async function describeTables(
  session: Session,
  patterns: TablePatterns,
  name: string | undefined,
): Promise<TableDescription[]> {
  const isRequested = (table: SourceTable): boolean => name === undefined || sourceTableName(table) === name;
  const descriptions: TableDescription[] = [];
  for (const { schema, table, key } of (await findSelectedTables(session, patterns, isRequested)).tables) {
    const info = await describe(session, { schema, table, written: table });
    if (!info) continue;
    const isDeclaredKey =
      info.primaryKey?.length === key.length && key.every((item) => info.primaryKey!.includes(item));
    descriptions.push(
      describeChangedTable({ schema, table }, isDeclaredKey ? info : { ...info, primaryKey: key }, "mysql"),
    );
  }
  return descriptions;
}
