import { DecodeError, NULL_VALUE, PRESENT } from "@mqb/cdc";

const TAB = 9;
const NEWLINE = 10;
const BACKSLASH = 92;
const NULL_MARKER = 78;
/** The backslash escapes of COPY. */
const ESCAPES: ReadonlyMap<number, number> = new Map([
  [98, 8],
  [102, 12],
  [110, 10],
  [114, 13],
  [116, 9],
  [118, 11],
]);

/** Parses the text format of COPY. After `next`, `tuple` locates the row's values in `bytes`. */
export class CopyText {
  /** The kind, start and end of each value. */
  readonly tuple: number[] = [];
  bytes: Buffer = EMPTY;
  /** The offset after the last value. */
  end = 0;
  private readonly columns: number;
  private chunk: Buffer = EMPTY;
  private at = 0;
  private rest: Buffer[] = [];

  constructor(columns: number) {
    this.columns = columns;
  }

  push(chunk: Buffer): void {
    if (chunk.indexOf(NEWLINE) < 0) {
      this.rest.push(chunk);
      return;
    }
    this.chunk = this.rest.length > 0 ? Buffer.concat([...this.rest, chunk]) : chunk;
    this.rest = [];
    this.at = 0;
  }

  next(): boolean {
    const { chunk, at } = this;
    const end = chunk.indexOf(NEWLINE, at);
    if (end < 0) {
      if (at < chunk.length) this.rest.push(chunk.subarray(at));
      this.chunk = EMPTY;
      this.at = 0;
      return false;
    }
    this.at = end + 1;
    this.read(chunk, at, end);
    return true;
  }

  private read(chunk: Buffer, from: number, to: number): void {
    const { tuple } = this;
    if (!this.readPlain(chunk, from, to)) this.readEscaped(chunk, from, to);
    if (tuple.length !== 3 * this.columns) throw new DecodeError("wrong number of columns");
  }

  /** Returns `false` if the row has an escape. */
  private readPlain(chunk: Buffer, from: number, to: number): boolean {
    this.bytes = chunk;
    this.end = to;
    const { tuple } = this;
    let size = 0;
    for (let start = from, i = from; i <= to; i++) {
      const byte = chunk[i]!;
      if (byte > NEWLINE && byte !== BACKSLASH) continue;
      if (byte === BACKSLASH) return false;
      if (i < to && byte !== TAB) continue;
      tuple[size++] = PRESENT;
      tuple[size++] = start;
      tuple[size++] = i;
      start = i + 1;
    }
    if (tuple.length !== size) tuple.length = size;
    return true;
  }

  private readEscaped(chunk: Buffer, from: number, to: number): void {
    const out = Buffer.allocUnsafe(to - from + 1);
    let size = 0;
    let start = 0;
    let isNull = false;
    this.tuple.length = 0;
    for (let i = from; i <= to; i++) {
      const byte = i < to ? chunk[i]! : TAB;
      if (byte === TAB) {
        this.tuple.push(isNull ? NULL_VALUE : PRESENT, start, size);
        start = size;
        isNull = false;
      } else if (byte !== BACKSLASH) {
        out[size++] = byte;
      } else {
        const letter = chunk[++i]!;
        if (letter === NULL_MARKER) isNull = true;
        else out[size++] = ESCAPES.get(letter) ?? letter;
      }
    }
    this.bytes = out;
    this.end = size;
  }
}

const EMPTY = Buffer.alloc(0);
