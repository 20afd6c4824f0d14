import { GrowingBuffer } from "@mqb/sdk/unstable";
import { type RowPage, sqlErrors, writeEscapedByte } from "@mqb/sql";

/** How the text of a value becomes JSON. */
type Form = "json" | "float" | "bool" | "hex" | "text";

export interface PageColumn {
  readonly name: string;
  /** The expression to select. */
  readonly sql: string;
  readonly form: Form;
}

/** Control characters are rare in data, so few fields need quoting. */
export const COPY_FORMAT = `(FORMAT csv, DELIMITER E'\\x02', QUOTE E'\\x01')`;
const QUOTE = 0x01;
const DELIMITER = 0x02;
const NEWLINE = Buffer.from("\n");
const NULL = Buffer.from("null");
const TRUE = Buffer.from("true");
const FALSE = Buffer.from("false");
const NO_FRACTION = Buffer.from(".0");
const LINE_FEED = 0x0a;
const JSON_QUOTE = 0x22;
const MINUS = 0x2d;
const ZERO = 0x30;
const NINE = 0x39;
const CLOSE_OBJECT = 0x7d;
/** The maximum size of one byte after JSON escaping. */
const MAX_ESCAPE_BYTES = 6;
/** The maximum overhead of a value: quotes, `.0` or `null`. */
const MAX_VALUE_OVERHEAD = 8;

/** Converts the output of a COPY to JSON lines in one buffer. */
export class PageRows {
  private readonly forms: readonly Form[];
  /** The text before each value: `{"id":`, `,"name":`. */
  private readonly keys: readonly Buffer[];
  private readonly names: readonly string[];
  private jsonNulls = new Map<number, string[]>();
  private readonly fixed: number;
  private readonly target: string;
  /** `row` reserves the capacity for all of its values. */
  private out: GrowingBuffer;
  private starts: number[] = [];
  private ends: number[] = [];
  /** The chunks of a row that is not complete yet. */
  private readonly partial: Buffer[] = [];
  /** The previous chunk ended inside a quoted field. */
  private isQuoted = false;

  /** @param out Holds the first page. */
  constructor(columns: readonly PageColumn[], target: string, out = new GrowingBuffer()) {
    this.out = out;
    this.forms = columns.map(({ form }) => form);
    this.names = columns.map(({ name }) => name);
    this.keys = columns.map(({ name }, i) => Buffer.from(`${i === 0 ? "{" : ","}${JSON.stringify(name)}:`));
    this.fixed = this.keys.reduce((sum, key) => sum + key.length + MAX_VALUE_OVERHEAD, 2);
    this.target = target;
  }

  /** The size of the current page in bytes. */
  get size(): number {
    return this.out.length;
  }

  /** Converts every row that this chunk completes. */
  write(chunk: Buffer): void {
    let start = 0;
    let quote = chunk.indexOf(QUOTE);
    for (let end = chunk.indexOf(LINE_FEED); ; end = chunk.indexOf(LINE_FEED, end + 1)) {
      for (; quote >= 0 && (quote < end || end < 0); quote = chunk.indexOf(QUOTE, quote + 1))
        this.isQuoted = !this.isQuoted;
      if (end < 0) break;
      if (this.isQuoted) continue;
      if (this.partial.length === 0) this.row(chunk, start, end + 1);
      else {
        const row = Buffer.concat([...this.partial.splice(0), chunk.subarray(start, end + 1)]);
        this.row(row, 0, row.length);
      }
      start = end + 1;
    }
    if (start < chunk.length) this.partial.push(chunk.subarray(start));
  }

  /** Returns the complete rows, and starts a new page with a buffer of `capacity` bytes. */
  take(capacity = 0): RowPage {
    const { out, starts, ends, jsonNulls } = this;
    this.out = new GrowingBuffer(capacity);
    this.starts = [];
    this.ends = [];
    this.jsonNulls = new Map();
    return {
      bytes: out.written(),
      starts: new Uint32Array(starts),
      ends: new Uint32Array(ends),
      terminator: NEWLINE,
      ...(jsonNulls.size > 0 && { jsonNulls }),
    };
  }

  private row(bytes: Buffer, from: number, to: number): void {
    this.out.reserve((to - from) * MAX_ESCAPE_BYTES + this.fixed);
    const row = this.starts.push(this.out.length) - 1;
    // Excludes the line break.
    const end = to - 1;
    let at = from;
    for (let i = 0; i < this.keys.length; i++) {
      if (i > 0 && bytes[at++] !== DELIMITER) throw this.malformed();
      this.out.put(this.keys[i]!);
      if (bytes[at] === QUOTE) at = this.quoted(bytes, at, end, this.forms[i]!);
      else if (at === end || bytes[at] === DELIMITER) this.out.put(NULL);
      else {
        if (this.forms[i] === "json" && bytes[at] === NULL[0])
          this.jsonNulls.set(row, [...(this.jsonNulls.get(row) ?? []), this.names[i]!]);
        at = this.value(bytes, at, end, this.forms[i]!);
      }
    }
    if (at !== end) throw this.malformed();
    this.out.byte(CLOSE_OBJECT);
    this.ends.push(this.out.length);
    this.out.byte(LINE_FEED);
  }

  /** Writes the value up to the next delimiter, and returns the offset of that delimiter. */
  private value(bytes: Buffer, from: number, end: number, form: Form): number {
    switch (form) {
      case "text":
        return this.text(bytes, from, end);
      case "bool": {
        this.out.put(bytes[from] === TRUE[0] ? TRUE : FALSE);
        return from + 1;
      }
      case "float":
        return this.float(bytes, from, end);
      case "hex": {
        this.out.byte(JSON_QUOTE);
        const stop = this.copy(bytes, from + 2, end);
        this.out.byte(JSON_QUOTE);
        return stop;
      }
      case "json":
        return this.copy(bytes, from, end);
    }
  }

  private copy(bytes: Buffer, from: number, end: number): number {
    const out = this.out.bytes;
    let { length } = this.out;
    let at = from;
    while (at < end) {
      const byte = bytes[at]!;
      if (byte === DELIMITER) break;
      out[length++] = byte;
      at++;
    }
    this.out.length = length;
    return at;
  }

  private text(bytes: Buffer, from: number, end: number): number {
    const out = this.out.bytes;
    let { length } = this.out;
    out[length++] = JSON_QUOTE;
    let at = from;
    while (at < end) {
      const byte = bytes[at]!;
      if (byte === DELIMITER) break;
      length = writeEscapedByte(byte, out, length);
      at++;
    }
    out[length++] = JSON_QUOTE;
    this.out.length = length;
    return at;
  }

  /** Keeps a decimal point or an exponent. NaN and the infinities, which JSON lacks, become strings. */
  private float(bytes: Buffer, from: number, end: number): number {
    const mark = this.out.length;
    const stop = this.copy(bytes, from, end);
    const { bytes: out, length } = this.out;
    const first = out[mark] === MINUS ? mark + 1 : mark;
    if (out[first]! > NINE) {
      this.out.length = mark;
      return this.text(bytes, from, stop);
    }
    let isInteger = true;
    for (let i = first; i < length && isInteger; i++) isInteger = out[i]! >= ZERO && out[i]! <= NINE;
    if (isInteger) this.out.put(NO_FRACTION);
    return stop;
  }

  /** Unquotes a field that is empty or contains a delimiter, a quote or a line break. */
  private quoted(bytes: Buffer, from: number, end: number, form: Form): number {
    const content: number[] = [];
    let at = from + 1;
    for (; ; at++) {
      if (at >= end) throw this.malformed();
      if (bytes[at] === QUOTE && bytes[++at] !== QUOTE) break;
      content.push(bytes[at]!);
    }
    if (form !== "text") {
      const plain = Buffer.from(content);
      this.value(plain, 0, plain.length, form);
      return at;
    }
    const out = this.out.bytes;
    let { length } = this.out;
    out[length++] = JSON_QUOTE;
    for (const byte of content) length = writeEscapedByte(byte, out, length);
    out[length++] = JSON_QUOTE;
    this.out.length = length;
    return at;
  }

  private malformed(): Error {
    return sqlErrors.ROW({ target: this.target, reason: "the server sent an unexpected number of columns" });
  }
}
