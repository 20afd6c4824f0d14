/**
 * Records stored in one buffer that the caller owns. It is not a view of kernel memory, unless the input chunk came
 * from `takeKernelBuffer`.
 */
export interface RecordSlab {
  /** Record `i` is `bytes[starts[i] .. ends[i])`. */
  readonly bytes: Buffer;
  /** Exactly `count` entries. */
  readonly starts: Uint32Array;
  /** Exactly `count` entries. */
  readonly ends: Uint32Array;
  /** The number of records. 0 only if the slab reports something else, such as a skipped oversize record. */
  readonly count: number;
  /** The bytes after each record: LF for CSV to JSON, the delimiter for a splitter. */
  readonly terminator: Uint8Array;
  /**
   * True if every record is followed by exactly `terminator`, with no gaps, so that a sink with the same delimiter can
   * write `bytes[starts[0] .. ends[count - 1] + terminator.length)` directly. False for an empty slab.
   */
  readonly contiguous: boolean;
  /** Absolute input offset at which reading continues after the whole slab: the checkpoint of a settled batch. */
  readonly offset: number;
  /** Absolute input offset at which reading continues after record `index`. O(1), no allocation. */
  offsetAfter(index: number): number;
}

/**
 * Synchronously splits the chunks of one input into slabs of records, joining records that span chunks. After each
 * `feed` and after `end`, call `take` until it returns `undefined`.
 */
export interface RecordReader<S extends RecordSlab = RecordSlab> {
  /**
   * Provides the next chunk, `bytes[start .. end)`. The reader then owns `bytes`: slabs may be views of it, and it may
   * write to `bytes[0 .. start)`. With `start` = `CHUNK_HEADROOM`, a carried-over record is joined in place.
   * @throws TypeError if the previous chunk is not used up or the input has ended.
   */
  feed(bytes: Buffer, start?: number, end?: number): void;
  /** Ends the input; the remaining bytes become the last record. Idempotent. */
  end(): void;
  /**
   * Returns up to `max` records (at most 65,536), or `undefined` if more input is needed or the input is exhausted.
   * @throws RecordError once the records before the error have been returned, and on every later call.
   */
  take(max: number): S | undefined;
  /** Absolute input offset of the first byte not yet returned in a slab. */
  readonly offset: number;
  /** The number of bytes of an incomplete record that were fed so far. */
  readonly pending: number;
}

/**
 * Space to reserve before a chunk (`feed(bytes, CHUNK_HEADROOM)`) so that a carried-over record needs no separate slab.
 * The extra 48 bytes move the data from page offset 16, where malloc places large buffers, to 64. Reading from the page
 * cache is five times faster there (AMD EPYC, `rep movsb`).
 */
export const CHUNK_HEADROOM = 16 * 1024 + 48;

/** The kinds of unrecoverable input errors. */
export type RecordErrorKind =
  /** The input ended inside a quoted field. `offset` is that of the opening quote. */
  | "unterminated_quote"
  /** A field is longer than `maxFieldBytes`. `offset` is that of its first byte (the opening quote if it has one). */
  | "field_too_long"
  /** A record is longer than `maxRecordBytes`. `offset` is that of its first byte. */
  | "record_too_long"
  /** A CSV record is not UTF-8. `offset` is that of the record's first line with an invalid byte. */
  | "invalid_utf8"
  /** A CSV field has text after a closing `\"`; see `rejectBackslashQuotes`. `offset` is that of the opening quote. */
  | "backslash_quote";

interface ErrorLocation {
  readonly offset: number;
  readonly line?: number | undefined;
  readonly limit?: number | undefined;
  readonly quoted?: boolean;
}

/**
 * An input error after which no further record can be found. Callers convert it to a coded error. Test for it with
 * `isRecordError`, not `instanceof`.
 */
export class RecordError extends Error {
  override readonly name = "RecordError";
  readonly "mqb.kernel.error" = true;
  readonly kind: RecordErrorKind;
  /** Absolute input offset; see `RecordErrorKind`. */
  readonly offset: number;
  /** The one-based line; `undefined` if the reader does not count lines or started mid-file. */
  readonly line: number | undefined;
  /** The exceeded limit in bytes, for the `too_long` kinds. */
  readonly limit: number | undefined;
  /** For `field_too_long`: the field begins with a quote, so a missing closing quote is the likely cause. */
  readonly quoted: boolean;

  constructor(kind: RecordErrorKind, at: ErrorLocation) {
    super(describe(kind, at));
    this.kind = kind;
    this.offset = at.offset;
    this.line = at.line;
    this.limit = at.limit;
    this.quoted = at.quoted ?? false;
  }

  /** A copy with the offset advanced by `by` bytes and the given line. */
  moved(by: number, line?: number): RecordError {
    return new RecordError(this.kind, { offset: this.offset + by, line, limit: this.limit, quoted: this.quoted });
  }
}

export function isRecordError(error: unknown): error is RecordError {
  return typeof error === "object" && error !== null && "mqb.kernel.error" in error;
}

function describe(kind: RecordErrorKind, at: ErrorLocation): string {
  const where = at.line === undefined ? `byte ${at.offset}` : `line ${at.line} (byte ${at.offset})`;
  switch (kind) {
    case "unterminated_quote":
      return `The quote opened at ${where} is never closed`;
    case "field_too_long":
      return at.quoted
        ? `The quoted field that opens at ${where} is longer than ${at.limit} bytes; is its closing quote missing?`
        : `The field at ${where} is longer than ${at.limit} bytes`;
    case "record_too_long":
      return `The record at ${where} is longer than ${at.limit} bytes`;
    case "invalid_utf8":
      return `The text at ${where} is not valid UTF-8`;
    case "backslash_quote":
      return `The quoted field that opens at ${where} escapes a quote with a backslash`;
  }
}
