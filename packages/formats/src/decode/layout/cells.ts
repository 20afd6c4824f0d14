/** What the cells of a record look like. This only tells names from values, and never reads a value. */
import type { CsvRecord } from "@mqb/kernel";

export type CellKind = "blank" | "text" | "number" | "date" | "identifier";

/** The cells of a record, without outer spaces. */
export type Row = readonly string[];

const KINDS: readonly (readonly [CellKind, RegExp])[] = [
  ["blank", /^(?:|null|\\N|#?n\/?a|nan|-)$/i],
  ["number", /^[-+]?(?:\d+|\d{1,3}(?:[.,]\d{3})+)(?:[.,]\d+)?$/],
  ["date", /^\d{1,4}[-./]\d\d?[-./]\d{1,4}(?:[T ]\d|$)/],
  ["identifier", /^(?:[\w.+-]+@[\w-]+\.[\w.-]+|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/i],
];
const MAX_VALUE_LENGTH = 100;

export function rowOf({ cells }: CsvRecord): Row {
  return cells.map(({ value }) => value.trim());
}

export function kindOf(cell = ""): CellKind {
  return (cell.length <= MAX_VALUE_LENGTH && KINDS.find(([, pattern]) => pattern.test(cell))?.[0]) || "text";
}

/** The kind that all filled cells of a column share: `blank` if there are none, and `text` if they differ. */
export function kindOfColumn(rows: readonly Row[], column: number): CellKind {
  const kinds = new Set(rows.map((row) => kindOf(row[column])));
  kinds.delete("blank");
  return kinds.size > 1 ? "text" : ([...kinds][0] ?? "blank");
}

/** Whether a kind is that of a value which is hardly a name. */
export function isTyped(kind: CellKind): boolean {
  return kind !== "blank" && kind !== "text";
}

/** Whether each cell is filled. `""` is a value, except as the padding of a title from a program that quotes every cell. */
export function filledCells({ cells }: CsvRecord): boolean[] {
  const values = cells.filter(({ value }) => value.trim() !== "");
  const quotesAll = cells.every(({ value, written }) => value.trim() !== written.trim());
  // In `"a;b",""`, both cells need their quotes.
  const minWidth = values.some(({ value }) => /[,;|"\t\r\n]/.test(value)) ? 3 : 2;
  const isPadded = quotesAll && values.length <= 1 && cells.length >= minWidth;
  return cells.map(({ value, written }) => (isPadded ? value : written).trim() !== "");
}

/** Whether every name after the first starts with a space, as in `id, name, qty`. */
export function isSpaced({ cells }: CsvRecord): boolean {
  const names = cells.slice(1).filter(({ written }) => written.trim() !== "");
  return names.length > 0 && names.every(({ written }) => written.startsWith(" "));
}

/** Whether the header has several cells, and the first row and at least half of all rows have as many. */
export function fitsHeader({ cells: { length } }: CsvRecord, rows: readonly CsvRecord[]): boolean {
  const fitting = rows.filter(({ cells }) => cells.length === length);
  return length > 1 && fitting[0] === rows[0] && 2 * fitting.length >= rows.length;
}
