import { FieldKind, readString } from "@mqb/json";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import type { Kind } from "../contract.ts";

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const LOWER_F = 0x66;
const LOWER_N = 0x6e;
const LOWER_T = 0x74;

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
    const isEmpty = at < end && bytes[at] === CLOSE_OBJECT;
    while (!isEmpty) {
      at = this.readMember(bytes, at, end);
      if (at < 0 || at >= end) return false;
      if (bytes[at] === CLOSE_OBJECT) break;
      if (bytes[at] !== COMMA) return false;
      at = skipJsonWhitespace(bytes, at + 1, end);
    }
    if (skipJsonWhitespace(bytes, at + 1, end) !== end) return false;
    this.shape = this.shapeOf(bytes, spans);
    return true;
  }

  /** Records one key and its value. Returns the offset after them and any whitespace, or -1 if they are invalid. */
  private readMember(bytes: Buffer, start: number, end: number): number {
    if (start >= end || bytes[start] !== QUOTE) return -1;
    const close = scanJsonString(bytes, start + 1, end);
    if (close < 0) return -1;
    this.spans.push(start, close + 1);
    const colon = skipJsonWhitespace(bytes, close + 1, end);
    if (colon >= end || bytes[colon] !== COLON) return -1;
    const valueStart = skipJsonWhitespace(bytes, colon + 1, end);
    const valueEnd = scanJsonValue(bytes, valueStart, end, this.stack);
    if (valueEnd < 0) return -1;
    this.starts.push(valueStart);
    this.ends.push(valueEnd);
    return skipJsonWhitespace(bytes, valueEnd, end);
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
    case QUOTE:
      return FieldKind.string;
    case OPEN_OBJECT:
      return FieldKind.object;
    case OPEN_ARRAY:
      return FieldKind.array;
    case LOWER_T:
      return FieldKind.true;
    case LOWER_F:
      return FieldKind.false;
    case LOWER_N:
      return FieldKind.null;
    default:
      return FieldKind.number;
  }
}
