import type { ReadableColumn, ReadableTable, TableReader } from "@mqb/sdk/commands";
import type { ColumnInfo, TableInfo, TableName } from "@mqb/sql/unstable";

/** One side of a comparison that a connector reads, because it is not a SQL database. */
export interface ReaderSide {
  readonly reader: TableReader;
  /** The `table` option. */
  readonly table: TableName | undefined;
}

/** A column that a connector reads. */
interface ReaderColumn extends ColumnInfo {
  readonly readable: ReadableColumn;
}

/** A table that a connector reads, in the shape of a SQL table. */
export interface ReaderTable extends TableInfo {
  readonly columns: readonly ReaderColumn[];
  readonly scan: ReadableTable["scan"];
}

export async function openReaderTable(
  { reader }: ReaderSide,
  { schema, table }: TableName,
  signal: AbortSignal,
): Promise<ReaderTable | undefined> {
  const sql = schema === undefined ? table : `${schema}.${table}`;
  const found = await reader.open(sql, signal);
  if (!found) return undefined;
  const columns = found.columns.map((readable) => {
    const { name, type, generated = false } = readable;
    return { name, type: type.kind, neutral: type, generated, readable };
  });
  return { sql, columns, uniqueKeys: [], primaryKey: found.primaryKey, scan: (...args) => found.scan(...args) };
}

export function readableOf(column: ColumnInfo | undefined): ReadableColumn | undefined {
  return (column as Partial<ReaderColumn> | undefined)?.readable;
}
