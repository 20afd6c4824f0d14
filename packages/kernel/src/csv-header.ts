import { detectBom } from "./bom.ts";
import { type CsvDialect, NO_BYTE, type ResolvedDialect, resolveDialect } from "./csv-dialect.ts";
import { CsvScanner, matches, type ScanLimits, withoutDelimiter } from "./csv-scan.ts";
import { isRecordError } from "./records.ts";

export interface CsvHeader {
  /** Unique column names in order, with invalid UTF-8 replaced. A name may be any string, including `__proto__`. */
  readonly columns: readonly string[];
  /** The names as they appear in the file, before duplicates are renamed. */
  readonly written: readonly string[];
  /** The offset after the header record. */
  readonly end: number;
}

/**
 * Reads the first non-blank record as column names, skipping a UTF-8 byte-order mark. Returns `undefined` if there is
 * none, or if it is incomplete and `final` is false.
 * @throws RecordError for an unclosed quote if `final` is true.
 */
export function parseCsvHeader(bytes: Buffer, dialect: CsvDialect, final: boolean): CsvHeader | undefined {
  const resolved = resolveDialect(dialect);
  const start = detectBom(bytes) === "utf-8" ? 3 : 0;
  const found = new FirstRecord(resolved, UNLIMITED).find(bytes.subarray(start), final);
  if (found === undefined) return undefined;
  const written = splitFields(bytes.subarray(start + found.start, start + found.end), resolved);
  return { columns: uniqueNames(written), written, end: start + found.end };
}

/** Appends the first unused suffix `_2`, `_3`, … to each repeated name: `a,a,a_2` becomes `a,a_3,a_2`. */
export function uniqueNames(names: readonly string[]): string[] {
  const usedNames = new Set(names);
  // The next suffix to try. Restarting at 2 each time would take quadratic time.
  const next = new Map<string, number>();
  return names.map((name) => {
    let number = next.get(name);
    if (number === undefined) {
      next.set(name, 2);
      return name;
    }
    while (usedNames.has(`${name}_${number}`)) number++;
    next.set(name, number + 1);
    const unique = `${name}_${number}`;
    usedNames.add(unique);
    return unique;
  });
}

const UNLIMITED: ScanLimits = { maxFieldBytes: Number.MAX_VALUE, maxRecordBytes: Number.MAX_VALUE };
const CANDIDATES = [",", ";", "\t", "|"].map((text) => text.charCodeAt(0));

/**
 * Detects the separator of the first non-blank record: the most frequent of comma, semicolon, tab and pipe outside
 * quotes, with ties resolved in that order. Returns `undefined` if the record is incomplete and `final` is false.
 */
export function detectSeparator(bytes: Uint8Array, dialect: CsvDialect, final: boolean): number | undefined {
  return new SeparatorScan(resolveDialect({ ...dialect, separator: CANDIDATES[0]! })).scan(bytes, final);
}

/** An incremental `detectSeparator` that reads each byte once. */
export class SeparatorScan {
  readonly #dialect: ResolvedDialect;
  readonly #counts = CANDIDATES.map(() => 0);
  /** The next offset to read; -1 while skipping blank records. */
  #at = -1;
  #quoted = false;
  #fieldStart = true;

  constructor(dialect: ResolvedDialect) {
    this.#dialect = dialect;
  }

  /** `bytes` must start at the same offset in every call. */
  scan(bytes: Uint8Array, final: boolean): number | undefined {
    const { quote, escape: escapeByte, delimiter } = this.#dialect;
    const counts = this.#counts;
    if (this.#at < 0) {
      const start = skipBlankRecords(bytes, this.#dialect, final);
      if (!isKnownNonBlank(start, bytes, this.#dialect, final)) return undefined;
      this.#at = start;
    }
    for (; this.#at < bytes.length; this.#at++) {
      const byte = bytes[this.#at]!;
      if (this.#quoted) {
        if (byte === escapeByte) this.#at++;
        else if (byte === quote) this.#quoted = false;
        continue;
      }
      if (byte === delimiter[0]) {
        if (matches(bytes, this.#at, bytes.length, delimiter)) return CANDIDATES[counts.indexOf(Math.max(...counts))]!;
        if (this.#at + delimiter.length > bytes.length && !final) return undefined;
      }
      const candidate = CANDIDATES.indexOf(byte);
      if (candidate >= 0) counts[candidate]!++;
      // A quote directly after a closing quote is a doubled quote and reopens the field.
      if (byte === quote && this.#fieldStart) this.#quoted = true;
      else this.#fieldStart = candidate >= 0;
    }
    return final ? CANDIDATES[counts.indexOf(Math.max(...counts))]! : undefined;
  }
}

/** Finds the first non-blank record incrementally, reading each byte once. */
export class FirstRecord {
  readonly #dialect: ResolvedDialect;
  readonly #scanner: CsvScanner;
  /** The start of the record; -1 while skipping blank records. */
  #start = -1;

  constructor(dialect: ResolvedDialect, limits: ScanLimits) {
    this.#dialect = dialect;
    this.#scanner = new CsvScanner(dialect, limits);
  }

  /**
   * Returns the record's range, or `undefined` if it is incomplete. `bytes` must start at the same offset in every
   * call; the offset of a `RecordError` is relative to it.
   */
  find(bytes: Buffer, final: boolean): { start: number; end: number } | undefined {
    if (this.#start < 0) {
      const start = skipBlankRecords(bytes, this.#dialect, final);
      if (start >= bytes.length || !isKnownNonBlank(start, bytes, this.#dialect, final)) return undefined;
      this.#start = start;
    }
    const start = this.#start;
    try {
      const length = this.#scanner.scan(bytes.subarray(start), final);
      return length < 0 ? undefined : { start, end: start + length };
    } catch (error) {
      throw isRecordError(error) ? error.moved(start) : error;
    }
  }
}

/** Whether the record at `start` is non-blank regardless of further input. */
function isKnownNonBlank(start: number, bytes: Uint8Array, { delimiter }: ResolvedDialect, final: boolean): boolean {
  return final || bytes.length - start > delimiter.length;
}

/** The offset after any leading blank records. */
export function skipBlankRecords(bytes: Uint8Array, dialect: ResolvedDialect, final: boolean): number {
  const { delimiter, lines } = dialect;
  let at = 0;
  for (;;) {
    if (lines && bytes[at] === 13 && bytes[at + 1] === 10) at += 2;
    else if (lines && bytes[at] === 13 && at + 1 === bytes.length && final) at++;
    else if (bytes[at] === delimiter[0] && matches(bytes, at, bytes.length, delimiter)) at += delimiter.length;
    else return at;
  }
}

/** Splits one complete record into strings. Slow; used for headers. */
export function splitFields(record: Uint8Array, dialect: ResolvedDialect): string[] {
  const { separator, quote, escape: escapeByte } = dialect;
  const end = withoutDelimiter(record, 0, record.length, dialect);
  // Decode first, as mq-bridge does, so that an invalid sequence never spans a quote.
  const bytes = Buffer.from(Buffer.from(record.buffer, record.byteOffset, end).toString("utf8"));
  const fields: string[] = [];
  // The field is unescaped in place, since it can only shrink.
  let from = 0;
  let to = 0;
  let quoted = false;
  let fieldStart = true;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (quoted) {
      if (byte === escapeByte && at + 1 < bytes.length) bytes[to++] = bytes[++at]!;
      else if (byte !== quote) bytes[to++] = byte;
      else if (bytes[at + 1] === quote) bytes[to++] = bytes[++at]!;
      else quoted = false;
    } else if (byte === separator) {
      fields.push(bytes.toString("utf8", from, to));
      from = at + 1;
      to = from;
      fieldStart = true;
    } else if (byte === quote && quote !== NO_BYTE && fieldStart) {
      quoted = true;
      fieldStart = false;
    } else {
      bytes[to++] = byte;
      fieldStart = false;
    }
  }
  fields.push(bytes.toString("utf8", from, to));
  return fields;
}
