import type { Dialect, TableName } from "@mqb/sql";

/** Whether a name from the catalog is one of `names`. A missing schema matches any, and only PostgreSQL tells case apart. */
export function isAmong(name: TableName, names: readonly TableName[], dialect: Dialect): boolean {
  const fold = (text: string): string => (dialect === "postgres" ? text : text.toLowerCase());
  return names.some(
    ({ schema, table }) =>
      fold(table) === fold(name.table) && (schema === undefined || name.schema === undefined || schema === name.schema),
  );
}
