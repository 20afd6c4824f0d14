import { type ColumnInfo, quoteIdentifier } from "@mqb/sql/unstable";
import type pg from "pg";
import { preparedRows } from "../client/query.ts";

/** The expression of each column's default, by the column's name. */
export type Defaults = ReadonlyMap<string, string>;

/** A column's own default overrides that of its type, such as a domain. */
const DEFAULTS = `
SELECT attname, expression FROM (
  SELECT attname, CASE
    WHEN attidentity <> '' THEN format('pg_catalog.nextval(%L)', pg_get_serial_sequence($1::text, attname))
    WHEN atthasdef THEN (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum)
    WHEN atttypid >= 10000 THEN (
      SELECT coalesce(pg_get_expr(typdefaultbin, 0), quote_literal(typdefault)) FROM pg_type WHERE oid = atttypid)
  END AS expression
  FROM pg_attribute WHERE attrelid = (SELECT $1::text::regclass) AND attnum > 0 AND NOT attisdropped) a
WHERE expression IS NOT NULL`;

/**
 * ON CONFLICT sees only the proposed row, so each row's flags reach it through this setting, which lasts until the end
 * of the transaction. The server writes each row of an INSERT before it selects the next.
 */
const SETTING = "'mqb.absent'";

/** The server takes quadratic time in the columns that one subquery assigns. */
const MAX_ASSIGNED_COLUMNS = 64;

/** Reads the current defaults of those of `columns` that have one. `table` is the quoted name. */
export async function readDefaults(
  client: pg.ClientBase,
  table: string,
  columns: readonly ColumnInfo[],
): Promise<Defaults> {
  const names = new Set(columns.map(({ name }) => name));
  const rows = await preparedRows(client, DEFAULTS, [table]);
  return new Map(rows.filter(([name]) => names.has(name!)).map(([name, expression]) => [name!, expression!]));
}

/** Returns an expression that is the default of `column` if bit `index` of `flags` is set, and otherwise `value`. */
export function valueOrDefault(
  value: string,
  column: ColumnInfo,
  defaults: Defaults,
  flags: string,
  index: number,
): string {
  const expression = defaults.get(column.name);
  return expression === undefined ? value : ifAbsent(flags, index, `(${expression})::${column.type}`, value);
}

/** Returns the WHERE clause that passes the flags of each selected row to `updateOfPresent`. */
export function passFlags(flags: string): string {
  return ` WHERE set_config(${SETTING}, ${flags}::text, true) <> ''`;
}

/** Returns the assignments that update each of the optional columns only if the row has it. */
export function updateOfPresent(optional: readonly ColumnInfo[], stored: string): string {
  const names = optional.map(({ name }) => quoteIdentifier(name));
  const values = names.map((name, index) => ifAbsent("mqb_flags.bits", index, `${stored}.${name}`, `EXCLUDED.${name}`));
  // OFFSET makes the server parse the flags once for each subquery, not for each column.
  const flags = `(SELECT current_setting(${SETTING})::varbit AS bits OFFSET 0) mqb_flags`;

  const assignments: string[] = [];
  for (let start = 0; start < names.length; start += MAX_ASSIGNED_COLUMNS) {
    const end = start + MAX_ASSIGNED_COLUMNS;
    assignments.push(
      `(${names.slice(start, end).join(", ")}) = (SELECT ${values.slice(start, end).join(", ")} FROM ${flags})`,
    );
  }
  return assignments.join(", ");
}

/** The condition that the row has one of the optional columns. */
export const HAS_OPTIONAL_VALUE: string = `strpos(current_setting(${SETTING}), '0') > 0`;

function ifAbsent(flags: string, index: number, absent: string, present: string): string {
  return `CASE WHEN get_bit(${flags}, ${index}) = 1 THEN ${absent} ELSE ${present} END`;
}
