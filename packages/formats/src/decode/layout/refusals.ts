/** The reasons not to read a CSV file as its start suggests. A written option turns off the doubts that it settles. */
import type { CsvRecord } from "@mqb/kernel";
import { type CsvSettings, separatorName } from "../../csv-dialect.ts";
import { formatErrors } from "../../errors.ts";
import { filledCells, kindOf, rowOf } from "./cells.ts";
import { isUnitsRow, looksLikeRecord, namesTypedColumn } from "./plausibility.ts";
import { firstOfMajority, fits, isSpaced, type Reading, titlesOf } from "./reading.ts";

const COMMA = 44;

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
    ? [twoSeparators, oneColumn, title, otherWidth, gaps, noHeader, units]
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
  if (!other || other === reading) return undefined;
  const separator = separatorName(other.separator);
  return csv.separator === "auto"
    ? formatErrors.ONE_COLUMN({ source, separator, skip: "N" })
    : formatErrors.OTHER_SEPARATOR({ source, separator });
};

/** Lines above the header are skipped only with `skip: auto`, and only if they are not the start of a single column. */
const title: Check = (reading, { csv, source, lineOf }) => {
  const { above, first, rows, separator } = reading;
  if (above.length === 0) return undefined;

  const line = lineOf(first.start);
  const titles = titlesOf(reading);
  const isSetApart = (record: CsvRecord): boolean => record.cells.length > 1 || record.cells[0]!.value.startsWith("#");
  const isCertain =
    titles.length === 0 ||
    above.every(isSetApart) ||
    (fits(reading) && (titles.at(-1)!.end < first.start || namesTypedColumn(rowOf(first), rows.map(rowOf)))) ||
    // In a single column, a comma would be quoted. People who forget that write a space after it.
    (fits(reading) && separator === COMMA && titles.length === 1 && rows.length > 0 && !isSpaced(first));
  if (!isCertain) return formatErrors.ONE_COLUMN({ source, separator: separatorName(separator), skip: line - 1 });
  return csv.skip === undefined ? formatErrors.TITLE({ source, line, skip: line - 1 }) : undefined;
};

/** Most rows have another width than the header, as below details of an export or after an unquoted separator. */
const otherWidth: Check = ({ first, rows }, { csv, source, lineOf }) => {
  const usual = firstOfMajority(rows);
  const width = csv.columns.length || first.cells.length;
  if (!usual || usual.cells.length <= width || csv.onRagged === "warn") return undefined;

  const below = rows.slice(rows.indexOf(usual) + 1).map(rowOf);
  if (!rowOf(usual).every((cell) => kindOf(cell) === "text") || !namesTypedColumn(rowOf(usual), below))
    return undefined;
  const reason = `has ${first.cells.length} fields, and most rows have ${usual.cells.length}`;
  return formatErrors.NOT_A_HEADER({ source, line: lineOf(first.start), reason, skip: lineOf(usual.start) - 1 });
};

/** Columns with values have no name, as in a row of group names above the header. */
const gaps: Check = ({ first, rows }, { csv, source, lineOf }) => {
  if (csv.isDeclared.header) return undefined;
  const filled = rows.map(filledCells);
  const unnamed = filledCells(first).filter(
    (isNamed, column) => !isNamed && column > 0 && filled.some((row) => row[column]),
  );
  if (unnamed.length === 0) return undefined;

  const table = rows.map(rowOf);
  const width = Math.max(...filled.map((row) => row.lastIndexOf(true) + 1));
  const isHeader = (_: unknown, index: number): boolean =>
    table[index]!.slice(0, width).every((cell) => kindOf(cell) === "text") &&
    namesTypedColumn(table[index]!, table.slice(index + 1));
  const header = rows.find(isHeader);
  if (unnamed.length === 1 && !header) return undefined;

  const reason = `has no name for ${unnamed.length} column(s)`;
  return formatErrors.NOT_A_HEADER({
    source,
    line: lineOf(first.start),
    reason,
    skip: header && lineOf(header.start) - 1,
  });
};

const noHeader: Check = ({ first, rows }, { csv, source, lineOf }) => {
  if (csv.isDeclared.header || !looksLikeRecord(rowOf(first), rows.map(rowOf))) return undefined;
  return formatErrors.NO_HEADER({ source, line: lineOf(first.start), skip: lineOf(first.start) - 1 });
};

const units: Check = ({ first, rows: [row, ...below] }, { csv, source, lineOf }) => {
  if (csv.skip !== "auto" || !row || !isUnitsRow(rowOf(row), below.map(rowOf))) return undefined;
  const where = `line ${lineOf(row.start)}`;
  return formatErrors.NOT_A_RECORD({ source, where, what: "units", skip: lineOf(first.start) - 1 });
};
