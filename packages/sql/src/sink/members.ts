import { FieldKind, readString } from "@mqb/json";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import type { Kind } from "../contract.ts";

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/** The ordered member names of an object. Objects with the same names share one instance. */
export interface Shape {
  readonly names: readonly string[];
}

/**
 * Scans the members of one JSON object at a time, without building a tree or decoding the names of a known shape.
 * Offsets are valid until the next `read`.
 */
export class Members {
  shape: Shape = { names: [] };
  /** The offsets of each value, including the quotes of a string. */
  starts: number[] = [];
  ends: number[] = [];
  /** Start and end offsets of each key, including its quotes. */
  private readonly spans: number[] = [];
  private readonly stack = new Uint8Array(MAX_JSON_DEPTH);
  private readonly shapes = new Map<string, Shape>();
  /** The bytes around the values of the previous object. Empty if it was invalid. */
  private frame: Buffer[] = [];

  /** Returns false unless `bytes[start .. end)` is one JSON object. */
  read(bytes: Buffer, start: number, end: number): boolean {
    if (this.readSameShape(bytes, start, end)) return true;
    this.frame = [];
    if (!this.walk(bytes, start, end)) return false;
    const { starts, ends } = this;
    for (let i = 0; i <= starts.length; i++)
      this.frame.push(Buffer.from(bytes.subarray(i === 0 ? start : ends[i - 1], starts[i] ?? end)));
    return true;
  }

  /** Returns false if the object differs from the previous one in more than its values. */
  private readSameShape(bytes: Buffer, start: number, end: number): boolean {
    const { frame, starts, ends, stack } = this;
    let at = start;
    for (let i = 0; i < frame.length; i++) {
      const piece = frame[i]!;
      if (at + piece.length > end) return false;
      for (let j = 0; j < piece.length; j++) if (bytes[at++] !== piece[j]) return false;
      if (i === starts.length) return at === end;
      starts[i] = at = skipJsonWhitespace(bytes, at, end);
      ends[i] = at = scanJsonValue(bytes, at, end, stack);
      if (at < 0) return false;
    }
    return false;
  }

  private walk(bytes: Buffer, start: number, end: number): boolean {
    const { spans } = this;
    this.starts.length = this.ends.length = spans.length = 0;
    let at = skipJsonWhitespace(bytes, start, end);
    if (at >= end || bytes[at] !== OPEN_OBJECT) return false;
    at = skipJsonWhitespace(bytes, at + 1, end);
    if (bytes[at] === CLOSE_OBJECT && at < end) at++;
    else {
      for (;;) {
        if (at >= end || bytes[at] !== QUOTE) return false;
        const close = scanJsonString(bytes, at + 1, end);
        if (close < 0) return false;
        spans.push(at, close + 1);
        at = skipJsonWhitespace(bytes, close + 1, end);
        if (at >= end || bytes[at] !== COLON) return false;
        at = skipJsonWhitespace(bytes, at + 1, end);
        const value = at;
        at = scanJsonValue(bytes, at, end, this.stack);
        if (at < 0) return false;
        this.starts.push(value);
        this.ends.push(at);
        at = skipJsonWhitespace(bytes, at, end);
        if (at >= end) return false;
        if (bytes[at] === CLOSE_OBJECT) {
          at++;
          break;
        }
        if (bytes[at] !== COMMA) return false;
        at = skipJsonWhitespace(bytes, at + 1, end);
      }
    }
    if (skipJsonWhitespace(bytes, at, end) !== end) return false;
    this.shape = this.shapeOf(bytes, spans);
    return true;
  }

  private shapeOf(bytes: Buffer, spans: readonly number[]): Shape {
    const names: string[] = [];
    for (let i = 0; i < spans.length; i += 2) names.push(readString(bytes, spans[i]!, spans[i + 1]!));
    const key = JSON.stringify(names);
    let shape = this.shapes.get(key);
    if (!shape) {
      // Payloads control the number of shapes, so the cache must be bounded.
      if (this.shapes.size >= 1000) this.shapes.clear();
      this.shapes.set(key, (shape = { names }));
    }
    return shape;
  }
}

/** Returns the kind of the JSON value that starts at `at`. */
export function kindAt(bytes: Buffer, at: number): Kind {
  switch (bytes[at]) {
    case 0x22:
      return FieldKind.string;
    case 0x7b:
      return FieldKind.object;
    case 0x5b:
      return FieldKind.array;
    case 0x74:
      return FieldKind.true;
    case 0x66:
      return FieldKind.false;
    case 0x6e:
      return FieldKind.null;
    default:
      return FieldKind.number;
  }
}
