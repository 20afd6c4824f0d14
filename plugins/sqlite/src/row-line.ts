import { type ColumnInfo, quoteIdentifier } from "@mqb/sql";
import { quotesNumbers } from "./row-json.ts";
import { keyLiteral, valueSql } from "./row-pieces.ts";

/** Stands for a value that the database would not write exactly. JSON has no such character. */
export const INEXACT = "\u0001";
/** Columns of one call: a function takes 127 arguments. */
const TOGETHER = 60;

/** An expression for a whole row as JSON, so that a page can be one text: the driver takes as long for values as SQLite for all else. */
export function rowLine(columns: readonly ColumnInfo[]): string {
  const members = columns.map((column, i) => {
    const real = quotesNumbers(column.type) ? "char(1)" : shortReal(quoteIdentifier(column.name));
    return `${keyLiteral(column, i)}, ${valueSql(column, real, "char(1)")}`;
  });
  let line = "''";
  for (let i = 0; i < members.length; i += TOGETHER) {
    const end = i + TOGETHER < members.length ? "" : ", '}'";
    line = `concat(${line}, ${members.slice(i, i + TOGETHER).join(", ")}${end})`;
  }
  return line;
}

/**
 * Where the division gives the double back, it is the nearest one to a decimal of at most 15 digits, and those are its shortest
 * text. Only `atan2` tells the sign of zero.
 */
function shortReal(x: string): string {
  const isShort = `abs(${x}) BETWEEN 1e-4 AND 1e9 AND round(${x} * 1e6) / 1e6 = ${x}`;
  return `CASE WHEN ${isShort} THEN printf('%!.15g', ${x}) WHEN ${x} = 0 AND atan2(${x}, -1) > 0 THEN '0.0' ELSE char(1) END`;
}
