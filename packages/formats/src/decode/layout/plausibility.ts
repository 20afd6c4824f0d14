/** Tells a header from a record, and a record from a row of units. */
import { isTyped, kindOf, kindOfColumn, type Row } from "./cells.ts";

const YEAR = /^(?:19|20)\d\d$/;
const UNIT =
  /^(?:[([][\p{L}\p{Sc}%°/ ²³]{1,12}[)\]]|\p{Sc}|%|°[CF]|[kcm]?m[²³]?|[km]?g|m?[ls]|min|h|km\/h|m\/s|kWh?|pcs|EUR|USD|GBP|CHF)$/u;
/** Fewer records do not show what a column holds. */
const MIN_RECORDS = 2;

/** Whether a name of `header` is text while its column holds numbers, dates or identifiers. */
export function namesTypedColumn(header: Row, rows: readonly Row[]): boolean {
  return header.some((name, column) => kindOf(name) === "text" && isTyped(kindOfColumn(rows, column)));
}

/** Whether `header` has values of the kind that the rows below it have, and nothing that speaks for names. */
export function looksLikeRecord(header: Row, rows: readonly Row[]): boolean {
  if (namesTypedColumn(header, rows)) return false;

  const columns = [...header.keys()].filter((column) => {
    const kind = kindOf(header[column]);
    return isTyped(kind) && [kind, "blank"].includes(kindOfColumn(rows, column));
  });
  return columns.length > 0 && !isSeries(header, columns, rows);
}

/** Whether adjacent `columns` are named by years or by increasing whole numbers. */
function isSeries(header: Row, columns: readonly number[], rows: readonly Row[]): boolean {
  const names = columns.map((column) => header[column]!);
  if (columns.at(-1)! - columns[0]! >= columns.length || !names.every((name) => /^\d+$/.test(name))) return false;

  const hasYears = (row: Row): boolean => columns.every((column) => YEAR.test(row[column] ?? ""));
  if (hasYears(header)) return rows.length === 0 || !rows.every(hasYears);

  const steps = names.slice(1).map((name, index) => Number(name) - Number(names[index]));
  if (steps.length === 0 || steps.some((step) => step <= 0)) return false;
  // `1,25,300` above `2,31,100` is a record with a serial number.
  const isNumbered = rows.length > 0 && rows.every((row, index) => Number(row[0]) === Number(header[0]) + index + 1);
  return steps.every((step) => step === 1) || !isNumbered;
}

/** Whether `row` has only units, such as `kg` or `(EUR)`, above columns of numbers. */
export function isUnitsRow(row: Row, below: readonly Row[]): boolean {
  const filled = [...row.keys()].filter((column) => row[column] !== "");
  const isUnit = (column: number): boolean => UNIT.test(row[column]!) && kindOfColumn(below, column) === "number";
  return row.length > 1 && below.length >= MIN_RECORDS && filled.length > 0 && filled.every(isUnit);
}
