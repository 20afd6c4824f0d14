/** Tells a header from a record, and a record from a row of units. */
import { isTyped, kindOf, kindOfColumn, type Row } from "./cells.ts";

const YEAR = /^(?:19|20)\d\d$/;
const UNIT =
  /^(?:[([][\p{L}\p{Sc}%°/ ²³]{1,12}[)\]]|\p{Sc}|%|°[CF]|[kcm]?m[²³]?|[km]?g|m?[ls]|min|h|km\/h|m\/s|kWh?|pcs|EUR|USD|GBP|CHF)$/u;
/** Fewer records do not show what a column holds. */
const MIN_RECORDS = 2;

/** Whether a column holds numbers, dates or identifiers, and its name in `header` is of another kind. */
export function namesTypedColumn(header: Row, rows: readonly Row[]): boolean {
  return header.some((name, column) => {
    const kind = kindOfColumn(rows, column);
    return isTyped(kind) && ![kind, "blank"].includes(kindOf(name));
  });
}

/** Whether `header` has values of the kind that the rows below it have, and nothing that speaks for names. */
export function looksLikeRecord(header: Row, rows: readonly Row[]): boolean {
  const columns = [...header.keys()].filter((column) => {
    const kind = kindOf(header[column]);
    return isTyped(kind) && [kind, "blank"].includes(kindOfColumn(rows, column));
  });
  // pandas writes `,0` above a series.
  if (columns.length === 0 || header.join() === ",0") return false;
  return !namesTypedColumn(header, rows) && !isSeries(header, columns, rows);
}

/** Whether adjacent `columns` are named by years or by increasing whole numbers. */
function isSeries(header: Row, columns: readonly number[], rows: readonly Row[]): boolean {
  const names = columns.map((column) => header[column]!);
  if (columns.at(-1)! - columns[0]! >= columns.length || !names.every((name) => /^\d+$/.test(name))) return false;

  const steps = names.slice(1).map((name, index) => Number(name) - Number(names[index]));
  if (steps.length > 0 && steps.every((step) => step === 1)) return true;
  if (names.every((name) => YEAR.test(name))) {
    // In `Ada,1985` above `Tom,1990`, or `Ada,2000` above `Tom,1500`, the first number is one value among others.
    const isSimilar = (row: Row): boolean => columns.every((column) => /^[1-3]\d{3}$/.test(row[column] ?? ""));
    return names.length === 1 ? !rows.some(isSimilar) : rows.length === 0 || !rows.every(isSimilar);
  }

  // Two numbers increase by chance in half of all records, and `1,25,300` above `2,31,100` has a serial number.
  const isNumbered = rows.length > 0 && rows.every((row, index) => Number(row[0]) === Number(header[0]) + index + 1);
  return steps.length > 1 && steps.every((step) => step > 0) && !isNumbered;
}

/** Whether `row` has only units, such as `kg` or `(EUR)`, above columns of numbers. */
export function isUnitsRow(row: Row, below: readonly Row[]): boolean {
  const filled = [...row.keys()].filter((column) => row[column] !== "");
  const isUnit = (column: number): boolean => UNIT.test(row[column]!) && kindOfColumn(below, column) === "number";
  return row.length > 1 && below.length >= MIN_RECORDS && filled.length > 0 && filled.every(isUnit);
}
