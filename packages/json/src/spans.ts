/** Reads the parts of valid JSON from its bytes. Nothing here takes heap in proportion to the size of a value. */

import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace, unescapeJsonStrings } from "@mqb/kernel";
import { SMALL_BYTES } from "./limits.ts";
import { readString } from "./read.ts";

const [QUOTE, OPEN_ARRAY, CLOSE_ARRAY, CLOSE_OBJECT] = Buffer.from('"[]}');
const scanStack = new Uint8Array(MAX_JSON_DEPTH);

/** Yields the items of an array, or the keys and values of an object in turn. */
export function* partsOf(json: Buffer): Generator<Buffer, undefined> {
  const skip = (from: number): number => skipJsonWhitespace(json, from, json.length);
  for (let at = skip(skip(0) + 1); json[at] !== CLOSE_ARRAY && json[at] !== CLOSE_OBJECT; ) {
    const end = scanJsonValue(json, at, json.length, scanStack);
    yield json.subarray(at, end);
    at = skip(end);
    if (json[at] !== CLOSE_ARRAY && json[at] !== CLOSE_OBJECT) at = skip(at + 1);
  }
}

/** Decodes a string to UTF-8. Returns `undefined` for any other value, and for a long string with a lone surrogate. */
export function readStringBytes(json: Buffer): Buffer | undefined {
  if (json[0] !== QUOTE) return undefined;
  if (json.length <= SMALL_BYTES) return Buffer.from(readString(json, 0, json.length));

  const content = { bytes: json, starts: Uint32Array.of(1), ends: Uint32Array.of(json.length - 1), count: 1 };
  const { bytes, starts, ends, rejected } = unescapeJsonStrings(content);
  return rejected.length === 0 ? bytes.subarray(starts[0], ends[0]) : undefined;
}

/** Decodes an array of integers from 0 to 255. Returns `undefined` for any other value. */
export function readByteArray(json: Buffer): Buffer | undefined {
  if (json[0] !== OPEN_ARRAY) return undefined;

  const bytes = Buffer.allocUnsafe(json.length >> 1);
  let length = 0;
  let number = -1;
  for (let at = 1; at < json.length; at++) {
    const byte = json[at]!;
    if (byte >= 48 && byte <= 57) number = Math.max(number, 0) * 10 + byte - 48;
    else if (number > 255 || (byte > 32 && byte !== 44 && byte !== 93)) return undefined;
    else if (number >= 0) {
      bytes[length++] = number;
      number = -1;
    }
  }
  return bytes.subarray(0, length);
}
