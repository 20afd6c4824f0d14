import { isUtf8 } from "node:buffer";
import {
  type BatchFields,
  compileBatchFields,
  depthError,
  FieldKind,
  formatPath,
  isLimitError,
  JsonNumber,
  type JsonPath,
  type JsonValue,
  parseJson,
  writeJson,
} from "@mqb/json";
import type { MessageBatch, MqbError } from "@mqb/sdk";
import { type DateTime, readAnyTime, readExtendedJsonDate } from "@mqb/sdk/tables";
import { isSlabUtf8 } from "@mqb/sdk/unstable";
import { type Exact, readExact } from "./exact.ts";

/** The distinct payload fields that an aggregate reads, which are located in one pass. */
export class Paths {
  readonly list: JsonPath[] = [];

  /** The slot of a path. */
  slot(path: JsonPath): number {
    const index = this.list.findIndex(
      (other) => other.length === path.length && other.every((step, at) => step === path[at]),
    );
    return index >= 0 ? index : this.list.push(path) - 1;
  }

  /** The path of a slot, for error messages. */
  name(slot: number): string {
    return formatPath(this.list[slot]!);
  }
}

/** The depth limit of the field search. */
const MAX_DEPTH = 1024;
export const OVERWRITE = "mqb.aggregate.overwrite";
const MINUS = 45;
const ZERO = 48;
const NINE = 57;

/** Converts the fields of one message at a time to exact numbers, times and keys. */
export class FieldReader {
  batch!: MessageBatch;
  index = 0;
  /** The payload is a JSON object. */
  isObject = false;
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
    this.#isValidUtf8 = isSlabUtf8(batch.unsafeSlab);
    this.#fields.begin(batch);
  }

  moveTo(index: number): void {
    this.returnTo(index);
    const fields = this.#fields;
    const isValidUtf8 = this.#isValidUtf8 || isUtf8(fields.bytes.subarray(fields.payloadStart, fields.payloadEnd));
    this.isObject = isValidUtf8 && fields.root(index) === FieldKind.object;
  }

  /** Like `moveTo`, for a message that is known to be an object. It does not validate the payload again. */
  returnTo(index: number): void {
    this.#generation = (this.#generation + 1) >>> 0 || 1;
    this.index = index;
    this.isObject = true;
    this.#fields.at(index);
  }

  kind(slot: number): number {
    return this.#fields.kind(slot);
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
    const fields = this.#fields;
    switch (fields.kind(slot)) {
      case FieldKind.number: {
        const plain = fields.plainNumber(slot);
        if (Number.isNaN(plain)) return readExact(fields.literal(slot));
        // `plainNumber` omits the sign of zero.
        return plain === 0 && fields.bytes[fields.start(slot)] === MINUS ? -0 : plain;
      }
      case FieldKind.string:
        return readExact(fields.string(slot).trim());
      default:
        return undefined;
    }
  }

  /** Returns the time at a slot in Unix seconds, or undefined. */
  time(slot: number): number | undefined {
    const time = this.dateTime(slot);
    return time && Math.floor(time.epochMilliseconds / 1000) + time.nanoseconds / 1e9;
  }

  dateTime(slot: number): DateTime | undefined {
    switch (this.kind(slot)) {
      case FieldKind.number:
        return readAnyTime(this.#fields.literal(slot));
      case FieldKind.string:
        return readAnyTime(this.#fields.string(slot));
      case FieldKind.object: {
        const value = this.#parse(slot);
        return isLimitError(value) ? undefined : readExtendedJsonDate(value);
      }
      default:
        return undefined;
    }
  }

  /** Returns a value as a key part. Equal numbers give equal strings, and null gives undefined. */
  keyText(slot: number): string | undefined {
    switch (this.kind(slot)) {
      case FieldKind.absent:
      case FieldKind.null:
        return undefined;
      case FieldKind.string:
        return this.#fields.string(slot);
      case FieldKind.number: {
        // Formatting a short integer is cheaper than decoding its text.
        const value = this.#fields.plainNumber(slot);
        return Number.isInteger(value) ? String(value) : keyNumber(this.#fields.literal(slot));
      }
      default: {
        const value = this.#parse(slot);
        return isLimitError(value) ? undefined : writeJson(value).toString();
      }
    }
  }

  /** If a limit of JSON is why the current message seems to lack a value, returns that reason with its remedy. */
  exceededLimit(): string | undefined {
    let error = this.isObject ? undefined : depthError(this.batch.payload(this.index));
    for (let slot = 0; this.isObject && !error && slot < this.#fields.width; slot++) {
      const isNested = this.kind(slot) === FieldKind.object || this.kind(slot) === FieldKind.array;
      const value = isNested ? this.#parse(slot) : null;
      if (isLimitError(value)) error = value;
    }
    return error && `${error.message}; ${error.hint}`;
  }

  /** Returns the error of a limit instead of throwing it, because earlier messages of the batch have changed the totals. */
  #parse(slot: number): JsonValue | MqbError {
    try {
      return parseJson(this.#fields.json(slot), { maxDepth: MAX_DEPTH });
    } catch (error) {
      if (isLimitError(error)) return error;
      throw error;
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

/** Normalizes a number: `7.0` and `7e0` become `7`, and `-0` becomes `0`. */
function keyNumber(text: string): string {
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code < ZERO || code > NINE)
      return at === 0 && /^-[1-9]\d*$/.test(text) ? text : new JsonNumber(text).canonical();
  }
  return text;
}
