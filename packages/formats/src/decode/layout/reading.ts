/** The ways to read the start of a CSV file, one for each separator, and the choice among them. */
import { type CsvCell, type CsvDialect, type CsvRecord, readCsvRecords } from "@mqb/kernel";
import { filledCells, fitsHeader, isSpaced } from "./cells.ts";
import { judgeTitles, mayBeTitle } from "./titles.ts";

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
  /** Whether the lines in `above` may also be the start of the table. */
  readonly isTitleUnclear: boolean;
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
  /** See `TitleCandidate`. */
  readonly trustsFirstLine: boolean;
  /** Whether a space may follow each separator. */
  readonly trims: boolean;
}

function isEmptyRow(record: CsvRecord): boolean {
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

function sample(head: Buffer, options: ReadingOptions): Reading | undefined {
  const { dialect, isFinal, limits, findsTitles, trustsFirstLine } = options;
  const records: CsvRecord[] = [];
  const filled: CsvRecord[] = [];
  let header = findsTitles ? -1 : 0;
  let isShort = !isFinal;
  try {
    for (const record of readCsvRecords(head, dialect, isFinal, limits)) {
      records.push(record);
      // Below the header, `"",""` is a record of empty strings.
      const isBelowHeader = header >= 0 && filled.length > 0;
      if (isBelowHeader ? record.cells.some(({ written }) => /[^ ]/.test(written)) : !isEmptyRow(record)) {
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

  if (filled.length === 0) return undefined;
  const { separator } = dialect;
  const candidate = {
    titles: filled.slice(0, header),
    header: filled[header]!,
    rows: filled.slice(header + 1),
    separator,
  };
  const verdict = header > 0 ? judgeTitles({ ...candidate, isComplete: !isShort, trustsFirstLine }) : "table";
  const first = verdict === "table" ? filled[0]! : candidate.header;
  return {
    separator,
    above: records.slice(0, records.indexOf(first)),
    first,
    rows: filled.slice(filled.indexOf(first) + 1),
    isTitleUnclear: verdict === "unclear",
    isWellQuoted: filled[0]!.cells.every((cell) => !hasStrayQuote(cell, dialect)),
    isShort,
  };
}

function hasStrayQuote({ value, written }: CsvCell, { quote: byte }: CsvDialect): boolean {
  if (byte == null) return false;
  const quote = String.fromCharCode(byte);
  return written.includes(quote) && written.trim() !== quote + value.replaceAll(quote, quote + quote) + quote;
}

export function titlesOf({ above }: Reading): CsvRecord[] {
  return above.filter((record) => !isEmptyRow(record));
}

/** What speaks for a reading, most important first. */
const PREFERENCES: Readonly<Record<string, (reading: Reading) => number>> = {
  fewTitles: (reading) => -titlesOf(reading).length,
  allRowsFit: ({ first, rows }) => Number(rows.every(({ cells }) => cells.length === first.cells.length)),
  // `Price (EUR, net)` is one name.
  balancedBrackets: ({ first }) =>
    Number(first.cells.every(({ value }) => value.split(/[([]/).length === value.split(/[)\]]/).length)),
  manyNamesWithoutRows: ({ first, rows }) => (rows.length === 0 ? first.cells.length : 0),
};

/** Returns the best readings. There are several if the file is ambiguous. */
export function bestReadings(all: readonly Reading[]): readonly Reading[] {
  // A separator within quotes is part of a name.
  const readings = highest(all, ({ isWellQuoted }) => Number(isWellQuoted));
  const fitting = readings.filter(({ first, rows }) => fitsHeader(first, rows));
  if (fitting.length > 0) return Object.values(PREFERENCES).reduce(highest, fitting);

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
