/**
 * Iterates over the records of a frame. Counts and lengths are untrusted and checked against the available bytes.
 * Throws `permanent` errors with the offset of invalid data.
 */
export interface FrameReader {
  /** The declared message count, already checked against the frame size. */
  readonly count: number;
  /** A combination of `HAS_METADATA` and `HAS_IDS`. */
  readonly flags: number;
  /** Offset of the next record; after the last record, the expected end of the frame. */
  at: number;
  /** Offsets of the current record. */
  recordStart: number;
  payloadStart: number;
  payloadEnd: number;
  /** Begins the frame in `bytes[start..end)`. */
  open(bytes: Buffer, start: number, end: number): void;
  next(): void;
}
