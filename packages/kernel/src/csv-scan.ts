import { NO_BYTE, type ResolvedDialect } from "./csv-dialect.ts";
import { RecordError } from "./records.ts";

export interface ScanLimits {
  readonly maxFieldBytes: number;
  readonly maxRecordBytes: number;
}

const CR = 13;
const LF = 10;
const SPACE = 32;

/**
 * Finds the end of one record incrementally. Used only by `readCsvRecords` and for records too large for the arena.
 */
export class CsvScanner {
  readonly #dialect: ResolvedDialect;
  readonly #limits: ScanLimits;
  #at = 0;
  #fieldStart = 0;
  #inQuotes = false;

  constructor(dialect: ResolvedDialect, limits: ScanLimits) {
    this.#dialect = dialect;
    this.#limits = limits;
  }

  /** Starts a new record at offset 0. */
  reset(): void {
    this.#at = 0;
    this.#fieldStart = 0;
    this.#inQuotes = false;
  }

  /**
   * Continues scanning `bytes`, which hold all input since `reset`. Returns the offset after the delimiter (or the end,
   * if `final`), or -1 if more input is needed.
   * @throws RecordError with an offset relative to the record.
   */
  scan(bytes: Buffer, final: boolean): number {
    const end = this.#walk(bytes, final);
    // The last bytes of an incomplete record may be part of the delimiter.
    const reached =
      end < 0 && !final
        ? bytes.length - this.#dialect.delimiter.length
        : withoutDelimiter(bytes, 0, end < 0 ? bytes.length : end, this.#dialect);
    this.#checkField(bytes, reached);
    if (reached > this.#limits.maxRecordBytes) {
      throw new RecordError("record_too_long", { offset: 0, limit: this.#limits.maxRecordBytes });
    }
    if (end >= 0 || !final) return end;
    if (this.#inQuotes) throw new RecordError("unterminated_quote", { offset: this.#fieldStart });
    return bytes.length;
  }

  #walk(bytes: Buffer, final: boolean): number {
    const { separator, quote, delimiter, skipLeadingSpaces } = this.#dialect;
    const { length } = bytes;
    const first = delimiter[0]!;
    let at = this.#at;
    let fieldStart = this.#fieldStart;
    let end = -1;
    while (at < length) {
      if (this.#inQuotes) {
        at = this.#skipQuoted(bytes, at, final);
        if (this.#inQuotes) break;
        continue;
      }
      const byte = bytes[at]!;
      if (byte === quote && at === fieldStart) {
        this.#inQuotes = true;
        at++;
      } else if (byte === separator) {
        this.#checkField(bytes, at);
        fieldStart = ++at;
        this.#fieldStart = at;
      } else if (byte === first && matches(bytes, at, length, delimiter)) {
        end = at + delimiter.length;
        break;
      } else if (byte === first && at + delimiter.length > length && !final) {
        break;
      } else if (byte === SPACE && at === fieldStart && skipLeadingSpaces) {
        fieldStart = ++at;
        this.#fieldStart = at;
      } else at++;
    }
    this.#at = at;
    return end;
  }

  /** Advances past the closing quote of a field, or as far as the input allows. */
  #skipQuoted(bytes: Buffer, from: number, final: boolean): number {
    const { quote, escape: escapeByte } = this.#dialect;
    const { length } = bytes;
    for (let at = from; ; at += 2) {
      if (escapeByte === NO_BYTE) at = bytes.indexOf(quote, at);
      else while (at < length && bytes[at] !== quote && bytes[at] !== escapeByte) at++;
      if (at < 0 || at >= length) return length;
      if (at + 1 >= length && !final) return at;
      if (bytes[at] === quote && bytes[at + 1] !== quote) {
        this.#inQuotes = false;
        return at + 1;
      }
    }
  }

  #checkField(bytes: Buffer, end: number): void {
    const offset = this.#fieldStart;
    if (end - offset <= this.#limits.maxFieldBytes) return;
    const quoted = bytes[offset] === this.#dialect.quote;
    throw new RecordError("field_too_long", { offset, limit: this.#limits.maxFieldBytes, quoted });
  }
}

/** Whether the complete delimiter occurs at `bytes[at]`, within `length`. */
export function matches(bytes: Uint8Array, at: number, length: number, delimiter: Uint8Array): boolean {
  if (at + delimiter.length > length) return false;
  for (let i = 0; i < delimiter.length; i++) if (bytes[at + i] !== delimiter[i]) return false;
  return true;
}

/** Length of the record without its delimiter (and, for lines, without one CR before it). */
export function withoutDelimiter(bytes: Uint8Array, start: number, end: number, dialect: ResolvedDialect): number {
  const size = dialect.delimiter.length;
  let last = end;
  if (
    end - start >= size &&
    bytes[end - size] === dialect.delimiter[0] &&
    matches(bytes, end - size, end, dialect.delimiter)
  )
    last = end - size;
  if (dialect.lines && last > start && bytes[last - 1] === CR) last--;
  return last;
}

/** The offset of the first record at or after `start` that is not blank. */
export function skipBlankRecords(bytes: Uint8Array, start: number, { delimiter, lines }: ResolvedDialect): number {
  let at = start;
  for (;;) {
    if (lines && bytes[at] === CR && bytes[at + 1] === LF) at += 2;
    else if (matches(bytes, at, bytes.length, delimiter)) at += delimiter.length;
    else return at;
  }
}

/** Counts the LF bytes in a range. */
export function countLines(bytes: Uint8Array, start: number, end: number): number {
  let lines = 0;
  for (let at = bytes.indexOf(LF, start); at >= 0 && at < end; at = bytes.indexOf(LF, at + 1)) lines++;
  return lines;
}
