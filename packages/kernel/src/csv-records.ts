import { type CsvDialect, type ResolvedDialect, resolveDialect } from "./csv-dialect.ts";
import { CsvScanner, countLines, type ScanLimits, skipBlankRecords, withoutDelimiter } from "./csv-scan.ts";
import { isRecordError } from "./records.ts";

/** One field. In `value` and `written`, invalid UTF-8 is replaced by U+FFFD. */
export interface CsvCell {
  /** The string that `CsvToJson` reads without a null marker. */
  readonly value: string;
  /** The field as it is in the file, with all its spaces and quotes. */
  readonly written: string;
}

export interface CsvRecord {
  readonly start: number;
  /** The offset after the record's delimiter. */
  readonly end: number;
  readonly cells: readonly CsvCell[];
}

const SPACE = 32;
const UNLIMITED: ScanLimits = { maxFieldBytes: Number.MAX_VALUE, maxRecordBytes: Number.MAX_VALUE };

/**
 * Lazily splits the non-blank records of `bytes` into cells, and stops at an incomplete record unless `final` is true.
 * It is much slower than `CsvToJson`, and is meant for the start of a file.
 * @throws RecordError for an exceeded limit, or for an unclosed quote if `final` is true. Its offset and line are
 * relative to `bytes`.
 */
export function* readCsvRecords(
  bytes: Buffer,
  dialect: CsvDialect,
  final: boolean,
  limits: ScanLimits = UNLIMITED,
): Generator<CsvRecord> {
  const resolved = resolveDialect(dialect);
  const scanner = new CsvScanner(resolved, limits);
  let start = skipBlankRecords(bytes, 0, resolved);
  while (start < bytes.length) {
    const length = recordLength(scanner, bytes, start, final);
    if (length < 0) return;
    const end = start + length;
    const text = bytes.subarray(start, withoutDelimiter(bytes, start, end, resolved));
    // A lone CR at the end of the input is blank too.
    if (text.length > 0) yield { start, end, cells: splitCells(text, resolved) };
    start = skipBlankRecords(bytes, end, resolved);
  }
}

/** The length of the record at `start` with its delimiter, or -1 if it is incomplete. */
function recordLength(scanner: CsvScanner, bytes: Buffer, start: number, final: boolean): number {
  scanner.reset();
  try {
    return scanner.scan(bytes.subarray(start), final);
  } catch (error) {
    throw isRecordError(error) ? error.moved(start, 1 + countLines(bytes, 0, start + error.offset)) : error;
  }
}

/** Splits a record that has no delimiter and no unclosed quote. */
function splitCells(record: Buffer, dialect: ResolvedDialect): CsvCell[] {
  const { separator, quote, escape: escapeByte, skipLeadingSpaces, trimTrailingSpaces } = dialect;
  const cells: CsvCell[] = [];
  const value = Buffer.allocUnsafe(record.length);
  for (let at = 0; at <= record.length; at++) {
    const start = at;
    let length = 0;
    while (skipLeadingSpaces && record[at] === SPACE) at++;
    if (record[at] === quote) {
      for (at++; record[at] !== quote || record[at + 1] === quote; at++) {
        if (record[at] === quote || record[at] === escapeByte) at++;
        value[length++] = record[at]!;
      }
      at++;
    }
    const quotedLength = length;
    while (at < record.length && record[at] !== separator) value[length++] = record[at++]!;
    while (trimTrailingSpaces && length > quotedLength && value[length - 1] === SPACE) length--;
    const written = record.toString("utf8", start, at);
    // Only quotes and spaces are removed, so a value of the same length is the same.
    cells.push({ value: length === at - start ? written : value.toString("utf8", 0, length), written });
  }
  return cells;
}
