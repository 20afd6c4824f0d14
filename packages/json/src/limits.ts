import { isMqbError, type MqbError } from "@mqb/core/plugin";
import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { jsonErrors } from "./errors.ts";

/** The parser recurses, and so does the code that reads its result. */
export const MAX_PARSED_DEPTH = 512;
/** A parsed number takes about 60 bytes. A step may hold a changed copy and its text too, and the route needs the rest. */
export const HEAP_BYTES_PER_VALUE = 256;
/** An object or an array takes as much memory as this many numbers, because it reserves space for several items. */
export const VALUES_PER_CONTAINER = 3;
/** An expression or a Parquet column holds a longer number as a big integer, so it counts as much as an object. */
export const MAX_SHORT_NUMBER = 15;
/** A string can take two bytes for each byte of JSON, and writing it again makes copies. */
export const HEAP_BYTES_PER_BYTE = 12;
/** A key that may become a column is held as a name in several lists, and as bytes. */
const VALUES_PER_COLUMN = 4;
/** A document of this size fits into any heap, so it does not need `heapLimits`. */
export const SMALL_BYTES: number = 32 * 1024;

const QUOTE = 0x22;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
/** V8 includes its young generation in the heap limit, although nothing can stay there. This is its largest default size. */
const YOUNG_GENERATION_BYTES = 96 * 1024 * 1024;
/** What `scanJsonValue` returns for a value that nests too deeply. */
const SCANNED_TOO_DEEP = -2;
const LIMIT_CODES: readonly string[] = [
  jsonErrors.TOO_DEEP.code,
  jsonErrors.TOO_LARGE.code,
  jsonErrors.TOO_MANY_VALUES.code,
];

/** How much of one message may be parsed. */
export interface HeapLimits {
  readonly values: number;
  readonly bytes: number;
}

let limits: HeapLimits | undefined;

/** Returns the limits for the heap of this thread. The first call loads `node:v8`, which takes a few milliseconds. */
export function heapLimits(): HeapLimits {
  if (limits) return limits;

  const { heap_size_limit: total } = process.getBuiltinModule("node:v8").getHeapStatistics();
  // On a machine with little memory, the young generation is smaller too.
  const heap = Math.max(total - YOUNG_GENERATION_BYTES, total / 3);
  limits = { values: Math.floor(heap / HEAP_BYTES_PER_VALUE), bytes: Math.floor(heap / HEAP_BYTES_PER_BYTE) };
  return limits;
}

/** Counts the values that a decoder of another format builds for one message, against the limit of the JSON parser. */
export class ValueCounter {
  readonly #limit = heapLimits().values;
  #count = 0;

  /** @throws A `permanent` error once the message has more values than the limit. */
  add(count: number): void {
    this.#count += count;
    if (this.#count > this.#limit) throw jsonErrors.TOO_MANY_VALUES({ limit: this.#limit });
  }
}

/**
 * Returns an error if a JSON object has more keys than the heap can hold as names of columns, and otherwise `undefined`.
 * It is for targets that do not parse the values, so it skips arrays.
 */
export function keyCountError(bytes: Uint8Array, start = 0, end: number = bytes.length): MqbError | undefined {
  if (end - start <= SMALL_BYTES) return undefined;

  const stack = new Uint8Array(MAX_JSON_DEPTH);
  let values = 0;
  // The scanner returns a negative offset for invalid JSON, which the caller reports.
  for (let at = start; at >= 0 && at < end; ) {
    const byte = bytes[at];
    if (byte === COLON) values += VALUES_PER_COLUMN;
    at = byte === QUOTE || byte === OPEN_ARRAY ? scanJsonValue(bytes, at, end, stack) : at + 1;
  }

  const { values: limit } = heapLimits();
  return values > limit ? jsonErrors.TOO_MANY_VALUES({ limit }) : undefined;
}

/** Whether an error says that JSON exceeds a limit. Such JSON may be valid, so it must not be treated as text. */
export function isLimitError(error: unknown): error is MqbError {
  return isMqbError(error) && LIMIT_CODES.includes(error.code);
}

/** Returns an error if the fields of a payload cannot be located because it nests too deeply, and otherwise `undefined`. */
export function depthError(payload: Uint8Array): MqbError | undefined {
  if (payload.length <= MAX_JSON_DEPTH) return undefined;

  const start = skipJsonWhitespace(payload, 0, payload.length);
  const end = scanJsonValue(payload, start, payload.length, new Uint8Array(MAX_JSON_DEPTH));
  return end === SCANNED_TOO_DEEP ? jsonErrors.TOO_DEEP({ limit: MAX_JSON_DEPTH }) : undefined;
}
