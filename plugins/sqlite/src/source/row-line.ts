import { type ColumnInfo, quoteIdentifier } from "@mqb/sql/unstable";
import { quotesNumbers } from "./row-json.ts";
import { keyLiteral, valueSql } from "./row-pieces.ts";

/** Marks a value that SQLite would not format exactly. JSON never contains this character unescaped. */
export const INEXACT = "\u0001";
/** Columns per function call, which takes at most 127 arguments. */
const COLUMNS_PER_CALL = 60;

/**
 * Returns an expression for a whole row as JSON, so that a page is one string. Passing single values through the driver
 * would double the time.
 */
export function rowLine(columns: readonly ColumnInfo[]): string {
  const members = columns.map((column, i) => {
    const real = quotesNumbers(column.type) ? "char(1)" : shortReal(quoteIdentifier(column.name));
    return `${keyLiteral(column, i)}, ${valueSql(column, real, "char(1)")}`;
  });
  let line = "''";
  for (let i = 0; i < members.length; i += COLUMNS_PER_CALL) {
    const end = i + COLUMNS_PER_CALL < members.length ? "" : ", '}'";
    line = `concat(${line}, ${members.slice(i, i + COLUMNS_PER_CALL).join(", ")}${end})`;
  }
  return line;
}

/**
 * If the division reproduces the double, a decimal of at most 15 digits is its shortest representation. Only `atan2`
 * reveals the sign of zero.
 */
function shortReal(x: string): string {
  const isShort = `abs(${x}) BETWEEN 1e-4 AND 1e9 AND round(${x} * 1e6) / 1e6 = ${x}`;
  return `CASE WHEN ${isShort} THEN printf('%!.15g', ${x}) WHEN ${x} = 0 AND atan2(${x}, -1) > 0 THEN '0.0' ELSE char(1) END`;
}
