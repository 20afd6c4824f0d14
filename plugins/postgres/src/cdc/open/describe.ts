import { describeChangedTable } from "@mqb/cdc";
import type { TableDescription } from "@mqb/sdk/tables";
import { type ColumnInfo, type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import type pg from "pg";
import { describe } from "../../catalog.ts";
import { dialect } from "../../dialect/dialect.ts";
import { KIND } from "../../values/write.ts";
import { findPublication, type PublishedTable } from "../server/catalog.ts";
import { findSelectedTables, type SelectedTable } from "../server/selected-tables.ts";
import type { Resources } from "./resources.ts";

/** Implements `Consumer.describe`. */
export async function describeTables(
  resources: Resources,
  client: pg.ClientBase,
  name: string | undefined,
): Promise<TableDescription[]> {
  const { config } = resources;
  const isRequested = (table: SourceTable): boolean => name === undefined || sourceTableName(table) === name;
  const isRead = ({ isUnlogged }: SelectedTable): boolean => !isUnlogged || resources.consume === "snapshot";
  const tables =
    config.publication == null || resources.consume === "mirror"
      ? (await findSelectedTables(client, config, isRequested)).tables.filter(isRead)
      : ((await findPublication(client, config.publication))?.tables.filter(isRequested) ?? []);

  const descriptions: TableDescription[] = [];
  for (const table of tables) {
    const description = await describeTable(resources, client, table);
    if (description) descriptions.push(description);
  }
  return descriptions;
}

/** Returns `undefined` if the table was dropped. */
export async function describeTable(
  resources: Resources,
  client: pg.ClientBase,
  table: PublishedTable,
): Promise<TableDescription | undefined> {
  const name = sourceTableName(table);
  const info = await describe(client, { schema: table.schema, table: table.table, written: name, exact: true });
  if (!info) return undefined;

  const oids = new Map(table.columns.map((published) => [published.name, published.type]));
  const columns = info.columns.flatMap((column) => {
    const oid = oids.get(column.name);
    if (oid === undefined) return [];
    return resources.types.of(oid).kind === KIND.base64 ? asText(column) : column;
  });
  return describeChangedTable(table, { ...info, columns, primaryKey: table.primaryKey }, dialect);
}

/** Describes Base64 columns as text, because a target would decode the values of a binary column as hex. */
function asText(column: ColumnInfo): ColumnInfo {
  return { ...column, neutral: { kind: "string" }, portableType: "text" };
}
