import { doubleText } from "@mqb/json";
import { GrowingBuffer, type Slab } from "@mqb/sdk/unstable";
import { writeEscaped } from "@mqb/sql";
import type { RowSink } from "../client/raw-rows.ts";

/**
 * How a value is written: `digits` unchanged, `plain` quoted without escaping, `text` escaped, `real` as a double,
 * `hex` as hexadecimal, and `characters` as one character per byte.
 */
export type ValueForm = "digits" | "plain" | "text" | "real" | "hex" | "characters";

const NULL = Buffer.from("null");
const NEWLINE = Buffer.from("\n");
const NO_FRACTION = Buffer.from(".0");
const LINE_FEED = 0x0a;
const QUOTE = 0x22;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
const CLOSE_OBJECT = 0x7d;
/** The maximum size of one byte after JSON escaping. */
const MAX_ESCAPE_BYTES = 6;

/** Converts rows of the text protocol to JSON lines without creating strings. */
export class RowBytes implements RowSink {
  private readonly keys: readonly Buffer[];
  private readonly forms: readonly ValueForm[];
  private readonly out: GrowingBuffer;
  private readonly starts: number[] = [];
  private readonly ends: number[] = [];

  constructor(names: readonly string[], forms: readonly ValueForm[], out = new GrowingBuffer()) {
    this.out = out;
    this.keys = names.map((name, i) => Buffer.from(`${i === 0 ? "{" : ","}${JSON.stringify(name)}:`));
    this.forms = forms;
  }

  /** The size of the page in bytes. */
  get size(): number {
    return this.out.length;
  }

  row(bytes: Buffer, at: number, end: number): void {
    const { keys, forms, out } = this;
    this.starts.push(out.length);
    let from = at;
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i]!;
      const first = bytes[from]!;
      let size = first;
      from++;
      if (first === 0xfc) {
        size = bytes.readUInt16LE(from);
        from += 2;
      } else if (first === 0xfd) {
        size = bytes.readUIntLE(from, 3);
        from += 3;
      } else if (first === 0xfe) {
        size = Number(bytes.readBigUInt64LE(from));
        from += 8;
      }
      out.put(key);
      if (first === 0xfb) out.put(NULL);
      else {
        this.value(forms[i]!, bytes, from, from + size);
        from += size;
      }
    }
    if (from > end) throw new Error("a row is longer than its packet");
    out.byte(CLOSE_OBJECT);
    this.ends.push(out.length);
    out.byte(LINE_FEED);
  }

  slab(): Slab {
    return {
      bytes: this.out.written(),
      starts: new Uint32Array(this.starts),
      ends: new Uint32Array(this.ends),
      terminator: NEWLINE,
    };
  }

  private value(form: ValueForm, bytes: Buffer, start: number, end: number): void {
    if (form === "digits") this.out.copy(bytes, start, end);
    else if (form === "real") this.real(bytes, start, end);
    else {
      this.out.byte(QUOTE);
      if (form === "plain") this.out.copy(bytes, start, end);
      else if (form === "text") this.text(bytes, start, end);
      else if (form === "hex") this.out.ascii(bytes.toString("hex", start, end));
      else {
        const text = Buffer.from(bytes.toString("latin1", start, end));
        this.text(text, 0, text.length);
      }
      this.out.byte(QUOTE);
    }
  }

  /** Up to 15 digits without leading or trailing zeros are already the shortest representation of their double. */
  private real(bytes: Buffer, start: number, end: number): void {
    let isShort = end - start <= 15 && bytes[bytes[start] === MINUS ? start + 1 : start] !== ZERO;
    let hasPoint = false;
    for (let at = start; isShort && at < end; at++) {
      hasPoint ||= bytes[at] === POINT;
      isShort = bytes[at]! <= NINE;
    }
    if (isShort && !(hasPoint && bytes[end - 1] === ZERO)) {
      this.out.copy(bytes, start, end);
      if (!hasPoint) this.out.put(NO_FRACTION);
    } else this.out.ascii(realText(bytes.toString("latin1", start, end)));
  }

  private text(bytes: Buffer, start: number, end: number): void {
    const { out } = this;
    out.length = writeEscaped(bytes, start, end, out.reserve(MAX_ESCAPE_BYTES * (end - start)), out.length);
  }
}

/** Keeps a decimal point or an exponent, so that the value is still read as a float. */
export function realText(text: string): string {
  const value = Number(text);
  return Number.isFinite(value) ? doubleText(value) : "null";
}
