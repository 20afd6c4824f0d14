import { isUtf8 } from "node:buffer";
import {
  type BatchFields,
  compileBatchFields,
  FieldKind,
  JsonNumber,
  numberText,
  parseJson,
  readString,
  writeJson,
} from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import type { Slab } from "@mqb/sdk/unstable";
import { type Exact, readExact } from "./number/exact.ts";
import type { Paths } from "./paths.ts";
import { readTime } from "./time.ts";

/** The depth limit of the field search. */
const MAX_DEPTH = 1024;
export const OVERWRITE = "mqb.aggregate.overwrite";
const MINUS = 45;
const POINT = 46;
const ZERO = 48;
const NINE = 57;

/** Reads the required fields of one message at a time from the payload bytes. */
export class FieldReader {
  batch!: MessageBatch;
  index = 0;
  /** The payload is a JSON object. */
  isObject = false;
  bytes!: Uint8Array;
  start = 0;
  end = 0;
  readonly #fields: BatchFields;
  readonly #paths: Paths;
  readonly #numbers: (Exact | undefined)[];
  /** Caches each parsed number per message, because several fields may read it. */
  readonly #parsedAt: Uint32Array;
  #generation = 0;
  #isValidUtf8 = false;

  /** All slots must already be allocated. */
  constructor(paths: Paths) {
    this.#paths = paths;
    this.#fields = compileBatchFields(paths.list);
    this.#numbers = new Array<Exact | undefined>(paths.list.length);
    this.#parsedAt = new Uint32Array(paths.list.length);
  }

  /** Call before the first `moveTo` of a batch. */
  begin(batch: MessageBatch): void {
    this.batch = batch;
    this.#isValidUtf8 = batch.unsafeSlab !== undefined && isSlabUtf8(batch.unsafeSlab);
    this.#fields.begin(batch);
  }

  moveTo(index: number): void {
    const { unsafeSlab: slab } = this.batch;
    this.#generation = (this.#generation + 1) >>> 0 || 1;
    this.index = index;
    this.bytes = slab ? slab.bytes : this.batch.payload(index);
    this.start = slab ? slab.starts[index]! : 0;
    this.end = slab ? slab.ends[index]! : this.bytes.length;
    const fields = this.#fields;
    fields.at(index);
    const isValidUtf8 = this.#isValidUtf8 || isUtf8(this.bytes.subarray(this.start, this.end));
    this.isObject = isValidUtf8 && fields.root(index) === FieldKind.object;
  }

  kind(slot: number): number {
    return this.#fields.kinds[this.#fields.base + slot]!;
  }

  #start(slot: number): number {
    return this.#fields.starts[this.#fields.base + slot]!;
  }

  #end(slot: number): number {
    return this.#fields.ends[this.#fields.base + slot]!;
  }

  /** Returns the number or numeric string at a slot, or undefined. */
  number(slot: number): Exact | undefined {
    if (this.#parsedAt[slot] === this.#generation) return this.#numbers[slot];
    const number = this.#number(slot);
    this.#parsedAt[slot] = this.#generation;
    this.#numbers[slot] = number;
    return number;
  }

  #number(slot: number): Exact | undefined {
    const start = this.#start(slot);
    const end = this.#end(slot);
    switch (this.kind(slot)) {
      case FieldKind.number: {
        const plain = plainNumber(this.bytes, start, end);
        return Number.isNaN(plain) ? readExact(numberText(this.bytes, start, end)) : plain;
      }
      case FieldKind.string:
        return readExact(readString(this.bytes, start, end).trim());
      default:
        return undefined;
    }
  }

  /** Returns the time at a slot in Unix seconds, or undefined. */
  time(slot: number): number | undefined {
    const kind = this.kind(slot);
    if (kind !== FieldKind.number && kind !== FieldKind.string) return undefined;
    const start = this.#start(slot);
    const end = this.#end(slot);
    return readTime(
      kind === FieldKind.number ? numberText(this.bytes, start, end) : readString(this.bytes, start, end),
    );
  }

  /** Returns a value as a key part. Equal numbers give equal strings, and null gives undefined. */
  keyText(slot: number): string | undefined {
    const start = this.#start(slot);
    const end = this.#end(slot);
    switch (this.kind(slot)) {
      case FieldKind.absent:
      case FieldKind.null:
        return undefined;
      case FieldKind.string:
        return readString(this.bytes, start, end);
      case FieldKind.number:
        return keyNumber(numberText(this.bytes, start, end));
      default:
        return writeJson(parseJson(this.bytes.subarray(start, end), { maxDepth: MAX_DEPTH })).toString();
    }
  }

  /** Like `keyText`, but as JSON, so that strings, numbers and null are distinct. */
  keyJson(slot: number): string | undefined {
    const kind = this.kind(slot);
    if (kind === FieldKind.null) return "null";
    const text = this.keyText(slot);
    return kind === FieldKind.string ? JSON.stringify(text) : text;
  }

  /** Whether the message is marked to count as the newest of its key. */
  overwrites(): boolean {
    return this.batch.metadata(this.index).get(OVERWRITE) === "true";
  }

  /** The path of a slot, for error messages. */
  name(slot: number): string {
    return this.#paths.name(slot);
  }
}

/** Powers of ten that are exact as doubles. */
const POWERS = Float64Array.from({ length: 16 }, (_, power) => 10 ** power);

/** Parses a number of up to 15 digits without an exponent. Returns NaN for any other. */
function plainNumber(bytes: Uint8Array, start: number, end: number): number {
  const negative = bytes[start] === MINUS;
  const first = negative ? start + 1 : start;
  if (end - first > 15) return Number.NaN;
  let digits = 0;
  let point = -1;
  for (let at = first; at < end; at++) {
    const byte = bytes[at]!;
    if (byte === POINT) point = at;
    else if (byte >= ZERO && byte <= NINE) digits = digits * 10 + (byte - ZERO);
    else return Number.NaN;
  }
  // Both operands are exact, so the quotient is correctly rounded.
  const size = point < 0 ? digits : digits / POWERS[end - 1 - point]!;
  return negative ? -size : size;
}

/** Normalizes a number: `7.0` and `7e0` become `7`, and `-0` becomes `0`. */
function keyNumber(text: string): string {
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code < 48 || code > 57) return at === 0 && /^-[1-9]\d*$/.test(text) ? text : new JsonNumber(text).canonical();
  }
  return text;
}

/** Validates all payloads as UTF-8 in one call. */
function isSlabUtf8({ bytes, starts, ends }: Slab): boolean {
  if (starts.length === 0) return true;
  let first = starts[0]!;
  let last = 0;
  let size = 0;
  for (let i = 0; i < starts.length; i++) {
    first = Math.min(first, starts[i]!);
    last = Math.max(last, ends[i]!);
    size += ends[i]! - starts[i]!;
  }
  return last - first <= 2 * size + 1024 && isUtf8(bytes.subarray(first, last));
}
