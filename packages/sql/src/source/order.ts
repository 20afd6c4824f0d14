import type { SqlxConfig } from "../options/config.ts";
import type { ScanOrder, ScanSource } from "../contract/scan.ts";
import type { TableInfo } from "../contract/table.ts";
import { invalidConfig } from "../errors.ts";
import { cursorColumns, findColumn } from "./keyset.ts";
import { andWhere } from "./selection.ts";

const INCREASING_KINDS: readonly unknown[] = ["integer", "decimal", "date", "timestamp"];

/**
 * The order in which a scan reads a table: by `cursor_column` and then by the primary key.
 * @returns `undefined` if any order will do.
 * @throws A `config` error if `last` is set and nothing shows which rows are the newest.
 */
export function scanOrder(config: SqlxConfig, info: TableInfo, target: string): ScanOrder | undefined {
  const { cursor_column: cursor, last } = config;
  if (cursor == null && last == null) return undefined;
  const key = info.primaryKey ?? [];
  if (
    cursor == null &&
    (key.length !== 1 || !INCREASING_KINDS.includes(findColumn(info.columns, key[0]!)?.neutral?.kind))
  )
    throw invalidConfig(`cannot find the last rows of ${target}: its primary key is not one number or time`, {
      hint: `set cursor_column=COLUMN to order the rows, or use query=select * from ${config.table} order by COLUMN desc limit ${last}`,
    });
  const leading = cursor == null ? [] : cursorColumns(cursor, info, target).map(({ name }) => name);
  return { columns: [...new Set([...leading, ...key])], last: last ?? undefined };
}

/** Returns what follows FROM in the statement of a scan. The rows have the alias `mqb_row`. */
export function scanClause(table: TableInfo, { order, where }: ScanSource, quote: (name: string) => string): string {
  const all = `${table.sql} AS mqb_row`;
  const selected = where == null ? all : `${all} WHERE 1 = 1${andWhere(where)}`;
  if (!order) return selected;
  const columns = order.columns.map((name) => `mqb_row.${quote(name)}`);
  if (order.onlyNulls) return `${all} WHERE (${columns.map((one) => `${one} IS NULL`).join(" OR ")})${andWhere(where)}`;
  if (order.last === undefined) return `${selected} ORDER BY ${columns.join(", ")}`;
  const hasValue = `${columns[0]} IS NOT NULL`;
  // No index has this order, so it is used only if there are such rows.
  const keys = order.nullsFirst ? [`(${hasValue})`, ...columns] : columns;
  const names = [...new Set([...table.columns.map(({ name }) => name), ...order.columns])].map(quote).join(", ");
  const rows = order.nullsFirst ? selected : `${all} WHERE ${hasValue}${andWhere(where)}`;
  const newest = `SELECT ${names} FROM ${rows} ORDER BY ${keys.map((key) => `${key} DESC`).join(", ")} LIMIT ${order.last}`;
  return `(${newest}) AS mqb_row ORDER BY ${keys.join(", ")}`;
}
