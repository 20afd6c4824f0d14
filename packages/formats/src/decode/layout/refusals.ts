/** The reasons not to read a CSV file as its start suggests. A written option turns off the doubts that it settles. */
import type { CsvRecord } from "@mqb/kernel";
import { type CsvSettings, separatorName } from "../../csv-dialect.ts";
import { formatErrors } from "../../errors.ts";
import { filledCells, fitsHeader, kindOf, rowOf } from "./cells.ts";
import { isUnitsRow, looksLikeRecord, namesTypedColumn } from "./plausibility.ts";
import { firstOfMajority, type Reading } from "./reading.ts";

export interface Evidence {
  readonly csv: CsvSettings;
  readonly source: string;
  /** One for each separator that was tried. */
  readonly readings: readonly Reading[];
  /** Not empty. The first one is used. */
  readonly best: readonly Reading[];
  /** The line of an offset in the head. */
  lineOf(offset: number): number;
}

type Check = (reading: Reading, evidence: Evidence) => Error | undefined;

export function refusalOf(evidence: Evidence): Error | undefined {
  const checks = evidence.csv.header
    ? [laterHeader, twoSeparators, oneColumn, title, unnamedColumns, noHeader, units]
    : [twoSeparators];
  for (const check of checks) {
    const error = check(evidence.best[0]!, evidence);
    if (error) return error;
  }
  return undefined;
}

const twoSeparators: Check = ({ rows }, { csv, source, best }) => {
  const [first, second] = best.map(({ separator }) => separatorName(separator));
  if (!first || !second || (csv.header && rows.length === 0)) return undefined;
  return formatErrors.TWO_SEPARATORS({ source, first, second });
};

/** The file would be one column, but another separator splits most of its lines alike. */
const oneColumn: Check = (reading, { csv, source, readings }) => {
  if (reading.first.cells.length > 1 || csv.isDeclared.separator || csv.isDeclared.header) return undefined;

  const other = readings.find(({ above, first, rows, isWellQuoted }) => {
    if (reading.isWellQuoted && !isWellQuoted) return false;
    const lines = [...above, first, ...rows];
    return (firstOfMajority(lines.slice(1)) ?? firstOfMajority(lines) ?? { cells: [] }).cells.length > 1;
  });
  if (!other) return undefined;
  const separator = separatorName(other.separator);
  return csv.separator === "auto" || other === reading
    ? formatErrors.ONE_COLUMN({ source, separator, skip: "N" })
    : formatErrors.OTHER_SEPARATOR({ source, separator });
};

/** Lines above the header are skipped only with `skip: auto`, and only if they are clearly no part of the table. */
const title: Check = ({ above, first, separator, isTitleUnclear }, { csv, source, lineOf }) => {
  if (above.length === 0 || (csv.skip !== undefined && !isTitleUnclear)) return undefined;

  const line = lineOf(first.start);
  return isTitleUnclear && above[0]!.cells.length === 1
    ? formatErrors.ONE_COLUMN({ source, separator: separatorName(separator), skip: line - 1 })
    : formatErrors.TITLE({ source, line, skip: line - 1 });
};

/** The details of an export, such as an account and a period, precede the table, or a row of group names does. */
const laterHeader: Check = (chosen, { csv, source, readings, lineOf }) => {
  if (csv.isDeclared.header) return undefined;

  const hasUnnamed = countUnnamed(chosen) > 0;
  const width = csv.onRagged === "warn" ? Number.POSITIVE_INFINITY : csv.columns.length || chosen.first.cells.length;
  // The details can hide the separator, so other readings count too, unless the first line and all rows agree on one.
  const isPlain =
    chosen.above.length === 0 && chosen.rows.every(({ cells }) => cells.length === chosen.first.cells.length);
  for (const reading of isPlain ? [chosen] : readings) {
    const { first, rows } = reading;
    // A first row of words above numbers is a record, unless something else is odd about it or the lines above it.
    const isOdd = (row: CsvRecord, index: number): boolean =>
      (typeof csv.skip !== "number" && (rows[index - 1] ?? first).end < row.start) ||
      (reading === chosen && (hasUnnamed || row.cells.length > width));
    const header = rows.find((row, index) => isOdd(row, index) && isHeaderOf(row, rows.slice(index + 1)));
    if (!header || header.start === chosen.first.start) continue;

    const line = lineOf(header.start);
    return formatErrors.LATER_HEADER({ source, line, skip: line - 1 });
  }
  return undefined;
};

/** Whether `record` has a name for each column of `rows`, and one of those columns holds numbers or dates. */
function isHeaderOf(record: CsvRecord, rows: readonly CsvRecord[]): boolean {
  const [names, table] = [rowOf(record), rows.map(rowOf)];
  const isNamed = (name: string, column: number): boolean =>
    kindOf(name) === "text" || table.every((row) => !row[column]);
  return fitsHeader(record, rows) && names.every(isNamed) && namesTypedColumn(names, table);
}

const unnamedColumns: Check = (reading, { csv, source, lineOf }) => {
  const count = countUnnamed(reading);
  if (count < 2 || csv.isDeclared.header) return undefined;
  return formatErrors.UNNAMED_COLUMNS({ source, line: lineOf(reading.first.start), count });
};

/** The number of columns after the first that have values, but no name. */
function countUnnamed({ first, rows }: Reading): number {
  const named = filledCells(first);
  const filled = named.includes(false) ? rows.map(filledCells) : [];
  return named.filter((isNamed, column) => !isNamed && column > 0 && filled.some((row) => row[column])).length;
}

const noHeader: Check = ({ first, rows }, { csv, source, lineOf }) => {
  if (csv.isDeclared.header || !looksLikeRecord(rowOf(first), rows.map(rowOf))) return undefined;
  return formatErrors.NO_HEADER({ source, line: lineOf(first.start), skip: lineOf(first.start) - 1 });
};

const units: Check = ({ first, rows: [row, ...below] }, { csv, source, lineOf }) => {
  if (csv.skip !== "auto" || !row || !isUnitsRow(rowOf(row), below.map(rowOf))) return undefined;
  const where = `line ${lineOf(row.start)}`;
  return formatErrors.NOT_A_RECORD({ source, where, what: "units", skip: lineOf(first.start) - 1 });
};
