import { describeChangedTable } from "@mqb/cdc";
import type { TableDescription } from "@mqb/sdk";
import { type SourceTable, sourceTableName } from "@mqb/sql";
import type pg from "pg";
import { describe } from "../../catalog.ts";
import type { CdcConfig } from "../config.ts";
import { findPublication } from "./catalog.ts";
import { findSelectedTables } from "./selected-tables.ts";

/** Implements `Consumer.describe`. */
export async function describeTables(
  client: pg.ClientBase,
  config: CdcConfig,
  name: string | undefined,
): Promise<TableDescription[]> {
  const isRequested = (table: SourceTable): boolean => name === undefined || sourceTableName(table) === name;
  const tables =
    config.publication == null
      ? (await findSelectedTables(client, config, isRequested)).tables.filter(({ isUnlogged }) => !isUnlogged)
      : ((await findPublication(client, config.publication))?.tables.filter(isRequested) ?? []);
  const descriptions: TableDescription[] = [];
  for (const table of tables) {
    const info = await describe(client, { schema: table.schema, table: table.table, written: sourceTableName(table) });
    if (!info) continue;
    const columns = info.columns.filter(({ name }) => table.columns.some((published) => published.name === name));
    descriptions.push(describeChangedTable(table, { ...info, columns, primaryKey: table.primaryKey }, "postgres"));
  }
  return descriptions;
}
