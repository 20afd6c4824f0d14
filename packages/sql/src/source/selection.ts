/** The options `where` and `select_columns`. */
import { codeOf } from "@mqb/sdk";
import { isError } from "@mqb/sdk/unstable";
import { keyNames, type SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { TableInfo } from "../contract/table.ts";
import { errors } from "../errors.ts";
import { valueOptionsOf } from "../options/value-format.ts";
import { findColumn } from "./keyset.ts";

/** Returns `where` as a further condition of a WHERE clause. It may end with a comment. */
export function andWhere(where: string | null | undefined): string {
  return where == null ? "" : ` AND (${where}\n)`;
}

/** Returns a query that counts the rows of a FROM clause, and reads no more than `limit` of them. */
export function countUpTo(from: string, limit: number): string {
  return `SELECT count(*) FROM (SELECT 1 AS mqb_one ${from} LIMIT ${limit}) AS mqb_rows`;
}

/** @throws A `config` error if the database rejects the condition. */
export async function checkWhere(config: SqlxConfig, database: SqlDatabase, { sql }: TableInfo): Promise<void> {
  if (config.where == null) return;
  const from = `SELECT 1 AS mqb_one FROM ${sql} AS mqb_row WHERE 1 = 1${andWhere(config.where)}`;
  await database.prepareScan({ from, ...valueOptionsOf(config) }).catch((error: Error) => {
    if (codeOf(error) !== errors.STATEMENT.code || !isError(error.cause)) throw error;
    const hint = "write a SQL condition without the table's name, as in where=status = 'paid' and total > 10";
    throw errors.STATEMENT({ field: "where", reason: error.cause.message }, { hint });
  });
}

/** The table with only the selected columns, in their order. A key that lacks one of its columns is no longer a key. */
export function selectedColumns({ select_columns: list }: SqlxConfig, info: TableInfo, target: string): TableInfo {
  if (list == null || list === "*") return info;
  const columns = keyNames(list).map((column) => {
    const found = findColumn(info.columns, column);
    if (found) return found;
    throw errors.NO_COLUMN({ field: "select_columns", column, target, columns: info.columns.map(({ name }) => name) });
  });
  const isSelected = (key: readonly string[]) => key.every((name) => findColumn(columns, name));
  const { primaryKey, ...rest } = info;
  const uniqueKeys = info.uniqueKeys.filter(isSelected);
  return { ...rest, columns, uniqueKeys, ...(primaryKey && isSelected(primaryKey) && { primaryKey }) };
}
