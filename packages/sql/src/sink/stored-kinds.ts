import type { OpenContext } from "@mqb/sdk";
import { declareTypedCells, type StoredKind, type StoredKinds } from "@mqb/sdk/unstable";
import type { SqlDatabase } from "../contract/database.ts";
import type { ColumnInfo, TableInfo } from "../contract/table.ts";
import { keyNames, type SqlxConfig } from "../options/config.ts";
import { tryParseTableName } from "../options/table-name.ts";
import { isTemplated, writesColumns } from "./mode.ts";
import { ColumnMap } from "./rows/column-map.ts";
import { storageOf } from "./values/cast.ts";

/** Tells a CSV source that its cells fill columns, and which of those exist. A templated table is not known in advance. */
export function declareColumns(database: SqlDatabase, config: SqlxConfig, context: OpenContext): void {
  if (!writesColumns(config)) return;

  const table = config.table == null || isTemplated(config) ? undefined : tryParseTableName(config.table);
  const keys = keyNames(config.key);
  declareTypedCells(context, async () => {
    const stored = table && storedKinds(await database.describe(table, context.signal), config);
    return stored ?? ((field) => (keys.includes(field) ? "new key" : undefined));
  });
}

function storedKinds(info: TableInfo | undefined, config: SqlxConfig): StoredKinds | undefined {
  if (!info) return undefined;
  const map = new ColumnMap(info.columns, undefined);
  const positional = info.columns.filter(({ generated }) => !generated);
  // A field without a column of its own is then stored within JSON.
  const storesOthers = config.extra_column != null || map.find("payload") !== undefined;

  return (field) => {
    const position = /^column(\d+)$/.exec(field)?.[1];
    const column = map.find(field) ?? positional[Number(position) - 1];
    if (column) return kindOf(column);
    return storesOthers ? "text" : undefined;
  };
}

function kindOf(column: ColumnInfo): StoredKind {
  const storage = storageOf(column);
  if (storage === "date" || storage === "timestamp") return "time";
  // The `money` type reads separators itself, by the server's locale.
  return storage === "number" && column.type !== "money" ? "number" : "text";
}
