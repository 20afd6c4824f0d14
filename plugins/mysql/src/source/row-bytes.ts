import { doubleText } from "@mqb/json";
import type { Slab } from "@mqb/sdk/unstable";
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
const QUOTE = 0x22;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;

/** Converts rows of the text protocol to JSON lines without creating strings. */
export class RowBytes implements RowSink {
  private readonly keys: readonly Buffer[];
  private readonly forms: readonly ValueForm[];
  private out: Buffer;
  private length = 0;
  private readonly starts: number[] = [];
  private readonly ends: number[] = [];

  constructor(names: readonly string[], forms: readonly ValueForm[], memory: Buffer = Buffer.alloc(0)) {
    this.out = memory;
    this.keys = names.map((name, i) => Buffer.from(`${i === 0 ? "{" : ","}${JSON.stringify(name)}:`));
    this.forms = forms;
  }

  /** The size of the page in bytes. */
  get size(): number {
    return this.length;
  }

  row(bytes: Buffer, at: number, end: number): void {
    const { keys, forms } = this;
    this.starts.push(this.length);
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
      const isNull = first === 0xfb;
      // An escaped character is six bytes long.
      this.reserve(key.length + (isNull ? 4 : 6 * size + 32));
      this.copy(key, 0, key.length);
      if (isNull) this.copy(NULL, 0, 4);
      else {
        this.value(forms[i]!, bytes, from, from + size);
        from += size;
      }
    }
    if (from > end) throw new Error("a row is longer than its packet");
    this.reserve(2);
    this.out[this.length++] = 0x7d;
    this.ends.push(this.length);
    this.out[this.length++] = 0x0a;
  }

  slab(): Slab {
    return {
      bytes: this.out.subarray(0, this.length),
      starts: new Uint32Array(this.starts),
      ends: new Uint32Array(this.ends),
      terminator: NEWLINE,
    };
  }

  private value(form: ValueForm, bytes: Buffer, start: number, end: number): void {
    if (form === "digits") this.copy(bytes, start, end);
    else if (form === "real") this.real(bytes, start, end);
    else {
      this.out[this.length++] = QUOTE;
      if (form === "plain") this.copy(bytes, start, end);
      else if (form === "text") this.text(bytes, start, end);
      else if (form === "hex") this.ascii(bytes.toString("hex", start, end));
      else {
        const text = Buffer.from(bytes.toString("latin1", start, end));
        this.text(text, 0, text.length);
      }
      this.out[this.length++] = QUOTE;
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
      this.copy(bytes, start, end);
      if (!hasPoint) this.copy(NO_FRACTION, 0, 2);
    } else this.ascii(realText(bytes.toString("latin1", start, end)));
  }

  private copy(bytes: Buffer, start: number, end: number): void {
    const { out } = this;
    let at = this.length;
    if (end - start < 24) for (let i = start; i < end; i++) out[at++] = bytes[i]!;
    else at += bytes.copy(out, at, start, end);
    this.length = at;
  }

  private text(bytes: Buffer, start: number, end: number): void {
    this.length = writeEscaped(bytes, start, end, this.out, this.length);
  }

  private ascii(text: string): void {
    this.length += this.out.write(text, this.length, "latin1");
  }

  private reserve(bytes: number): void {
    if (this.length + bytes <= this.out.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(this.out.length * 2, this.length + bytes));
    this.out.copy(larger, 0, 0, this.length);
    this.out = larger;
  }
}

/** Keeps a decimal point or an exponent, so that the value is still read as a float. */
export function realText(text: string): string {
  const value = Number(text);
  return Number.isFinite(value) ? doubleText(value) : "null";
}
