/** Looks at the start of a CSV file, and returns how the rest is to be read. */
import { isUtf8 } from "node:buffer";
import { isRecordError, uniqueNames } from "@mqb/kernel";
import { type CsvSettings, kernelDialect, separatorName } from "../../csv-dialect.ts";
import { LINE_FEED } from "../../delimiter.ts";
import { formatErrors, toFormatError } from "../../errors.ts";
import { filledCells, fitsHeader, isSpaced, type Row, rowOf } from "./cells.ts";
import { lineEndingOf } from "./line-ending.ts";
import { bestReadings, type Reading, readWith, titlesOf } from "./reading.ts";
import { refusalOf } from "./refusals.ts";
import { mayBeTitle } from "./titles.ts";

const SEPARATORS = [...Buffer.from(",;\t|")];
const [LF, CR] = [10, 13];
const COMMA = SEPARATORS[0]!;
/** How Excel names the separator. */
const SEPARATOR_LINE = /^sep=([,;|\t:^~ ])\r?\n/;
/** A single column is believed only after this many rows, because the header may follow several lines of titles. */
const MIN_SINGLE_ROWS = 5;
const MAX_TITLE_LENGTH = 60;

/** As in `DecoderOptions`. */
export interface LayoutOptions {
  readonly csv: CsvSettings;
  readonly delimiter: Uint8Array;
  readonly source: string;
  readonly maxMessageBytes: number;
}

/** The first bytes of a file, after its byte-order mark and the lines of `csv.skip`. */
export interface Head {
  readonly bytes: Buffer;
  /** Where `bytes` start in the file. */
  readonly offset: number;
  readonly line: number;
  /** `paused`: more may follow, but not soon. */
  readonly state: "open" | "paused" | "ended";
}

export interface CsvLayout {
  readonly columns: readonly string[];
  readonly separator: number;
  readonly delimiter: Uint8Array;
  /** Where the rows start. `line` is undefined unless lines end with LF. */
  readonly start: { readonly offset: number; readonly line: number | undefined };
  /** The number of lines before the header, which is the `csv.skip` that gives this layout. */
  readonly linesAbove: number;
  /** The number of titles and empty rows above the header. A stored count of records includes them. */
  readonly recordsAbove: number;
  readonly skipLeadingSpaces: boolean;
  readonly trimTrailingSpaces: boolean;
  /** The number of empty fields after the last column. */
  readonly trailingFields: number;
  /** The first rows. */
  readonly sample: readonly Row[];
  /** The start of the skipped title, for the log. */
  readonly title: string | undefined;
}

/**
 * Returns `undefined` if more input is needed, or if the file has ended without a record.
 * @throws A `permanent` error that names an option, if the file can be read in two ways or its header is implausible.
 */
export function findLayout(head: Head, options: LayoutOptions): CsvLayout | undefined {
  const { csv, source } = options;
  const declared = SEPARATOR_LINE.exec(head.bytes.toString("latin1", 0, 8));
  if (declared && csv.separator === "auto" && head.line === 1) {
    const { length } = declared[0];
    const rest = { ...head, bytes: head.bytes.subarray(length), offset: head.offset + length, line: 2 };
    return findLayout(rest, { ...options, csv: { ...csv, separator: declared[1]!.charCodeAt(0) } });
  }

  const hasLines = LINE_FEED.equals(options.delimiter);
  const delimiter = hasLines ? lineEndingOf(head.bytes, csv.quote, head.state === "ended") : options.delimiter;
  if (!delimiter) return undefined;
  const hasBareCr = hasLines && !delimiter.includes(LF);
  const readings = readAll(head, { ...options, delimiter });
  const best = bestReadings(
    readings.filter(({ separator }) => csv.separator === "auto" || separator === csv.separator),
  );
  const [reading] = best;
  if (!reading || needsMoreRows(reading, head, csv)) return undefined;

  const lineOf = (offset: number): number => head.line + countOf(head.bytes.subarray(0, offset), hasBareCr ? CR : LF);
  const text = head.bytes.subarray(0, reading.first.end);
  if (csv.header && !isUtf8(text)) {
    const start = firstInvalidLine(text, hasBareCr ? CR : LF);
    throw formatErrors.INVALID_UTF8({ source, offset: head.offset + start, line: lineOf(start) });
  }
  // UTF-16 without a byte-order mark is valid UTF-8, with a NUL beside each letter.
  if (csv.header && text.subarray(0, 2).includes(0) && !delimiter.includes(0))
    throw formatErrors.INVALID_UTF8({ source, offset: head.offset, line: head.line });
  // Almost any bytes are valid UTF-16, but only the right ones have a line break.
  if (csv.encoding?.startsWith("utf-16") && !head.bytes.includes(delimiter))
    throw formatErrors.WRONG_ENCODING({ source, encoding: csv.encoding });
  if (hasBareCr && csv.skip === undefined) throw formatErrors.BARE_CR({ source });

  const refusal = refusalOf({ csv, source, readings, best, lineOf });
  if (refusal) throw refusal;

  const end = csv.header ? reading.first.end : 0;
  return {
    ...columnsOf(reading, csv),
    separator: reading.separator,
    delimiter,
    start: { offset: head.offset + end, line: delimiter.includes(LF) ? lineOf(end) : undefined },
    linesAbove: lineOf(reading.first.start) - 1,
    recordsAbove: csv.header ? reading.above.length : 0,
    sample: reading.rows.map(rowOf),
    title: titlesOf(reading).flatMap(rowOf).find(Boolean)?.slice(0, MAX_TITLE_LENGTH),
  };
}

/** Reads the head with the configured separator, and with each usual one that it contains. */
function readAll(head: Head, { csv, delimiter, source, maxMessageBytes }: LayoutOptions): Reading[] {
  const { bytes } = head;
  const limits = { maxFieldBytes: Math.min(csv.maxFieldBytes, maxMessageBytes), maxRecordBytes: maxMessageBytes };
  // Without `csv.skip`, titles are found only to be refused.
  const findsTitles = csv.header && (csv.skip === "auto" || (csv.skip === undefined && !csv.isDeclared.header));
  const trims = csv.header && csv.trim;
  const isUsable = (byte: number): boolean => byte !== csv.quote && byte !== csv.escape && !delimiter.includes(byte);
  const main = csv.separator === "auto" ? (SEPARATORS.find(isUsable) ?? COMMA) : csv.separator;
  const others = SEPARATORS.filter((byte) => byte !== main && isUsable(byte) && bytes.includes(byte));

  let failure: unknown;
  const readings = [main, ...others].flatMap((separator) => {
    const dialect = { ...kernelDialect(csv, delimiter), separator };
    try {
      return (
        readWith(bytes, {
          dialect,
          isFinal: head.state === "ended",
          limits,
          findsTitles,
          trims,
          trustsFirstLine: csv.isDeclared.header,
        }) ?? []
      );
    } catch (error) {
      if (separator === main || csv.separator === "auto") failure ??= error;
      return [];
    }
  });
  const isExplained = csv.separator === "auto" && readings.some(({ first }) => first.cells.length > 1);
  if (!isRecordError(failure) || isExplained) return readings;
  throw toFormatError(failure.moved(head.offset, head.line + countOf(bytes.subarray(0, failure.offset), LF)), source);
}

/** A followed file or a pipe must not wait long for its first record, so the usual header needs only one row below it. */
function needsMoreRows({ first, rows, isShort, isTitleUnclear }: Reading, { state }: Head, csv: CsvSettings): boolean {
  if (!isShort || !csv.header) return false;
  const isUsual = fitsHeader(first, rows) && !mayBeTitle(first) && !isTitleUnclear;
  const mayGuess = csv.skip === "auto" || csv.separator === "auto";
  return rows.length < (isUsual || !mayGuess || state === "paused" ? 1 : MIN_SINGLE_ROWS);
}

type Columns = Pick<CsvLayout, "columns" | "skipLeadingSpaces" | "trimTrailingSpaces" | "trailingFields">;

function columnsOf({ first, rows }: Reading, csv: CsvSettings): Columns {
  const { cells } = first;
  const trims = csv.trim && csv.header;
  const widest = (): number => Math.max(...[first, ...rows].map((record) => filledCells(record).lastIndexOf(true) + 1));
  const mayHaveTrailing = trims && !filledCells(first).at(-1);
  const width = mayHaveTrailing ? Math.min(cells.length, Math.max(widest(), csv.columns.length)) : cells.length;
  const named = cells.slice(0, width);

  const skipLeadingSpaces = trims && isSpaced(first);
  const written = named.map(({ value }) => (trims ? value.trim() : value));
  const names = csv.header ? written : written.map((_, index) => `column${index + 1}`);
  return {
    columns: csv.columns.length > 0 ? csv.columns : uniqueNames(names),
    skipLeadingSpaces,
    trimTrailingSpaces: skipLeadingSpaces && named.slice(0, -1).every(({ written }) => written.endsWith(" ")),
    trailingFields: cells.length - width,
  };
}

function countOf(bytes: Buffer, byte: number): number {
  let count = 0;
  for (let at = bytes.indexOf(byte); at >= 0; at = bytes.indexOf(byte, at + 1)) count++;
  return count;
}

/** Returns what the layout skips or has chosen, as clauses for the log. */
export function describeLayout(layout: CsvLayout, csv: CsvSettings): string[] {
  const { title, separator, linesAbove } = layout;
  const clauses = [
    title !== undefined && `skipped ${linesAbove} line(s) above the header, with the title ${JSON.stringify(title)}`,
    csv.separator === "auto" && separator !== COMMA && `the separator is ${separatorName(separator)}`,
    layout.skipLeadingSpaces && "spaces next to the separators are skipped",
    layout.trailingFields > 0 && "the separators at the end of each line are skipped",
  ];
  return clauses.filter((clause) => clause !== false);
}

/** Returns the offset of the first line that is not valid UTF-8. */
function firstInvalidLine(text: Buffer, lineEnd: number): number {
  let start = 0;
  for (;;) {
    const end = text.indexOf(lineEnd, start);
    if (end < 0 || !isUtf8(text.subarray(start, end))) return start;
    start = end + 1;
  }
}
