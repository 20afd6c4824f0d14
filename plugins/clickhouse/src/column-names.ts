/** Names the columns that `auto_create_table` creates. */
import type { JsonObject } from "@mqb/json";
import { shortenName } from "@mqb/sdk/unstable";

/** The column for a field without a name, such as the index that pandas writes. */
const UNNAMED_COLUMN = "_unnamed";
/** A column's name is part of its file names. */
export const MAX_NAME_BYTES = 200;
/** A UTF-16 code unit takes at most three bytes. */
const ALWAYS_FITS = MAX_NAME_BYTES / 3;

export function columnName(field: string): string {
  if (field === "") return UNNAMED_COLUMN;
  return field.length <= ALWAYS_FITS ? field : shortenName(field, MAX_NAME_BYTES);
}

/**
 * Renames the fields of a row to their columns, unless that would replace another field. Returns `row` if none changes.
 * @param existing The columns of the table. Its creator may have used longer names.
 */
export function withColumnNames(row: JsonObject, existing?: ReadonlyMap<string, unknown>): JsonObject {
  const nameOf = (field: string): string => {
    const name = existing?.has(field) ? field : columnName(field);
    return name === field || row.has(name) ? field : name;
  };

  for (const field of row.keys()) {
    if (nameOf(field) !== field) return new Map(Array.from(row, ([name, value]) => [nameOf(name), value]));
  }
  return row;
}
