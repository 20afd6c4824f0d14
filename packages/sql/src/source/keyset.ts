import { tryParseJson } from "@mqb/core/plugin";
import { keyNames } from "../options/config.ts";
import type { PageSource } from "../contract/pages.ts";
import type { ColumnInfo, TableInfo } from "../contract/table.ts";
import { errors } from "../errors.ts";

/** Finds a column by its exact name, or else ignoring case. */
export function findColumn<C extends ColumnInfo>(columns: readonly C[], name: string): C | undefined {
  const lower = name.toLowerCase();
  return (
    columns.find((column) => column.name === name) ?? columns.find((column) => column.name.toLowerCase() === lower)
  );
}

/**
 * Resolves `cursor_column`: one column, or several separated by commas.
 * @throws A `config` error for an unknown column.
 */
export function cursorColumns<C extends ColumnInfo>(
  cursor: string,
  { columns }: { columns: readonly C[] },
  target: string,
): C[] {
  return (findColumn(columns, cursor) || keyNames(cursor).length === 0 ? [cursor] : keyNames(cursor)).map((name) => {
    const column = findColumn(columns, name);
    if (column) return column;
    throw errors.NO_COLUMN({
      field: "cursor_column",
      column: name,
      target,
      columns: columns.map((column) => column.name),
    });
  });
}

/** The cursor's columns, followed by its tie-breakers. */
export function orderColumns<C extends ColumnInfo>(
  source: PageSource,
  table: { columns: readonly C[] },
  target: string,
): C[] {
  return [source.cursor, ...(source.tieBreakers ?? [])].flatMap((names) => cursorColumns(names, table, target));
}

/** Reverses {@link positionValues}. */
export function positionOf(values: readonly string[]): string {
  return values.length === 1 ? values[0]! : JSON.stringify(values);
}

/** Splits a position into one value per cursor column. A composite position is a JSON array of strings. */
export function positionValues(position: string, columns: number): string[] {
  if (columns === 1) return [position];
  const values = tryParseJson(position);
  if (Array.isArray(values) && values.length === columns && values.every((value) => typeof value === "string"))
    return values;
  throw errors.STATEMENT({ field: "cursor_id", reason: `its position is not a list of ${columns} values` });
}

/** Whether a unique index guarantees that no two rows have the same values in these columns. */
export function isUnique({ uniqueKeys }: Pick<TableInfo, "uniqueKeys">, columns: readonly string[]): boolean {
  const wanted = columns.map((name) => name.toLowerCase());
  return uniqueKeys.some((key) => key.every((name) => wanted.includes(name.toLowerCase())));
}

/** The types whose values compare in the same way after a conversion to text and back, in every database. */
const ORDERED_KINDS = new Set(["integer", "uuid", "string", "date", "timestamp"]);

/** Splits the columns of `cursor_column` into those that increase and those that only order equal values. */
export function splitCursor(info: TableInfo, columns: readonly string[]): { cursor: string[]; tieBreakers: string[] } {
  const kindOf = (name: string): string => findColumn(info.columns, name)?.neutral?.kind ?? "";
  const primaryKey = info.primaryKey ?? [];
  const isRequired = (name: string): boolean =>
    primaryKey.includes(name) || findColumn(info.columns, name)?.notNull === true;
  const [first = "", ...rest] = columns;
  // In `updated_at,id`, the next row can have the same time and a smaller id.
  const onlyFirstIncreases = rest.every(isRequired) && (kindOf(first) === "timestamp" || isUnique(info, rest));
  const cursor = onlyFirstIncreases ? [first] : [...columns];
  const needsKey = !isUnique(info, columns) && primaryKey.every((name) => ORDERED_KINDS.has(kindOf(name)));
  const order = new Set([...columns, ...(needsKey ? primaryKey : [])]);
  return { cursor, tieBreakers: [...order].slice(cursor.length) };
}
