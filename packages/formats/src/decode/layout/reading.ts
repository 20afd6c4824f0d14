/** The ways to read the start of a CSV file, one for each separator, and the choice among them. */
import { type CsvCell, type CsvDialect, type CsvRecord, readCsvRecords } from "@mqb/kernel";
import { filledCells } from "./cells.ts";

/** The sample ends after this many records below the header, or with the record that reaches this many bytes. */
const SAMPLE_ROWS = 20;
const SAMPLE_BYTES = 32 * 1024;
const MAX_TITLE_LINES = 100;
const SPACE = 32;

/** The first records of a file, split at one separator. Empty rows are left out, except in `above`. */
export interface Reading {
  readonly separator: number;
  /** The titles and empty rows before `first`. */
  readonly above: readonly CsvRecord[];
  /** The header, or the first record of a file without one. */
  readonly first: CsvRecord;
  readonly rows: readonly CsvRecord[];
  /** Whether each quote in the first line belongs to a quoted field. */
  readonly isWellQuoted: boolean;
  /** Whether the file may have records that the sample would include, but that have not arrived. */
  readonly isShort: boolean;
}

export interface ReadingOptions {
  readonly dialect: CsvDialect & { readonly separator: number };
  readonly isFinal: boolean;
  readonly limits: { readonly maxFieldBytes: number; readonly maxRecordBytes: number };
  /** Whether records with one filled cell above a wider one are titles. */
  readonly findsTitles: boolean;
  /** Whether a space may follow each separator. */
  readonly trims: boolean;
}

export function isEmptyRow(record: CsvRecord): boolean {
  return !filledCells(record).includes(true);
}

/**
 * Returns `undefined` if `head` has no complete record with a value.
 * @throws RecordError if the first record is malformed. The decoder reports later ones, after the rows before them.
 */
export function readWith(head: Buffer, options: ReadingOptions): Reading | undefined {
  const spaced =
    options.trims && sample(head, { ...options, dialect: { ...options.dialect, skipLeadingSpaces: true } });
  if (spaced && isSpaced(spaced.first)) return spaced;
  // The two readings differ only at a quote that follows a space.
  const end = spaced && (spaced.rows.at(-1) ?? spaced.first).end;
  return end && !head.subarray(0, end).includes(Buffer.of(SPACE, options.dialect.quote ?? 0))
    ? spaced
    : sample(head, options);
}

/** Whether every name after the first starts with a space, as in `id, name, qty`. */
export function isSpaced({ cells }: CsvRecord): boolean {
  const names = cells.slice(1).filter(({ written }) => written.trim() !== "");
  return names.length > 0 && names.every(({ written }) => written.startsWith(" "));
}

function sample(head: Buffer, { dialect, isFinal, limits, findsTitles }: ReadingOptions): Reading | undefined {
  const records: CsvRecord[] = [];
  const filled: CsvRecord[] = [];
  let header = findsTitles ? -1 : 0;
  let isShort = !isFinal;
  try {
    for (const record of readCsvRecords(head, dialect, isFinal, limits)) {
      records.push(record);
      if (!isEmptyRow(record)) {
        if (header < 0 && !mayBeTitle(record)) header = filled.length;
        filled.push(record);
      }
      const hasEnough = filled.length > (header < 0 ? MAX_TITLE_LINES : header + SAMPLE_ROWS);
      if (!hasEnough && (filled.length === 0 || record.end - filled[0]!.end < SAMPLE_BYTES)) continue;
      isShort = false;
      break;
    }
  } catch (error) {
    if (filled.length === 0) throw error;
    isShort = false;
  }

  const [first, ...rows] = filled.slice(Math.max(header, 0));
  if (!first) return undefined;
  const above = records.slice(0, records.indexOf(first));
  const isWellQuoted = filled[0]!.cells.every((cell) => !hasStrayQuote(cell, dialect));
  return { separator: dialect.separator, above, first, rows, isWellQuoted, isShort };
}

function hasStrayQuote({ value, written }: CsvCell, { quote: byte }: CsvDialect): boolean {
  if (byte == null) return false;
  const quote = String.fromCharCode(byte);
  return written.includes(quote) && written.trim() !== quote + value.replaceAll(quote, quote + quote) + quote;
}

/** A record with one filled cell may be a title, but not `,value`, the header that R and pandas write. */
function mayBeTitle(record: CsvRecord): boolean {
  const filled = filledCells(record);
  return filled.filter(Boolean).length === 1 && !(filled.length === 2 && filled[1]);
}

export function titlesOf({ above }: Reading): CsvRecord[] {
  return above.filter((record) => !isEmptyRow(record));
}

function countFitting({ first, rows }: Reading): number {
  return rows.filter(({ cells }) => cells.length === first.cells.length).length;
}

/** Whether the separator makes several columns, in the first row and in most others. */
export function fits(reading: Reading): boolean {
  const { first, rows } = reading;
  const { length } = first.cells;
  return length > 1 && (rows[0]?.cells.length ?? length) === length && 2 * countFitting(reading) >= rows.length;
}

/** Returns the best readings. There are several if the file is ambiguous. */
export function bestReadings(all: readonly Reading[]): readonly Reading[] {
  // A separator within quotes or brackets is part of a name.
  const readings = highest(all, ({ isWellQuoted }) => Number(isWellQuoted));
  const fitting = readings.filter(fits);
  const criteria: ((reading: Reading) => number)[] = [
    (reading) => -titlesOf(reading).length,
    (reading) => Number(countFitting(reading) === reading.rows.length),
    ({ first }) => -first.cells.some(({ value }) => value.split(/[([]/).length !== value.split(/[)\]]/).length),
    ({ first, rows }) => (rows.length === 0 ? first.cells.length : 0),
  ];
  if (fitting.length > 0) return criteria.reduce(highest, fitting);

  // The rows are ragged, or the file has one column.
  return highest(readings, ({ above, first }) => (above[0] ?? first).cells.length).slice(0, 1);
}

function highest(readings: readonly Reading[], score: (reading: Reading) => number): readonly Reading[] {
  const best = Math.max(...readings.map(score));
  return readings.filter((reading) => score(reading) === best);
}

/** The first of the records that have the most frequent number of cells, if those are at least two and the majority. */
export function firstOfMajority(records: readonly CsvRecord[]): CsvRecord | undefined {
  return records.find(({ cells }) => {
    const count = records.filter((other) => other.cells.length === cells.length).length;
    return count >= 2 && 2 * count > records.length;
  });
}
