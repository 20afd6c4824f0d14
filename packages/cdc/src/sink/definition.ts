import type { ColumnDescription, TableDescription } from "@mqb/sdk/tables";
import { type ColumnInfo, ColumnMap, type TableDdl, type TableInfo, UNNAMED_COLUMN } from "@mqb/sql/unstable";

interface ColumnMatch {
  /** The target's column for each source column that has one. */
  readonly matched: ReadonlyMap<string, ColumnInfo>;
  /** The source's columns that the target neither stores nor computes. */
  readonly missing: readonly ColumnDescription[];
}

/** @param isExact Names must have the same case. Otherwise they match as the fields of a message do. */
export function matchColumns(info: TableInfo, source: TableDescription, isExact: boolean): ColumnMatch {
  const names = source.columns.map(({ name }) => name);
  const { columns, members, unmapped } = new ColumnMap(info.columns, undefined).of({ names });
  const pairs = columns.map((column, i) => [names[members[i]!]!, column] as const);
  const matched = new Map(pairs.filter(([name, column]) => !isExact || name === column.name));
  return {
    matched,
    missing: source.columns.filter(({ name }, i) => (isExact ? !matched.has(name) : unmapped.includes(i))),
  };
}

/** The names and types with which mqb creates these columns. */
export function declaredColumns(
  ddl: TableDdl,
  columns: readonly ColumnDescription[],
  key: readonly string[] = [],
): [name: string, type: string][] {
  return columns.map((column) => [column.name || UNNAMED_COLUMN, ddl.typeOf(column, key)]);
}
