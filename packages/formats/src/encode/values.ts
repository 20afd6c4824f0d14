import { isUtf8 } from "node:buffer";
import type { Payloads } from "@mqb/codecs";
import { compactJson } from "../json/compact.ts";
import { jsonStack, skipSpace, skipValue } from "../json/scan.ts";

/** The encoded payload values of a batch. */
export interface Values extends Payloads {
  /** Whether the values need quotes, which `bytes` does not include. */
  readonly quoted: boolean;
  /** Values with a different encoding: binary payloads and payloads with line breaks. */
  readonly special: ReadonlyMap<number, SpecialValue>;
}

export interface SpecialValue {
  readonly value: Buffer;
  readonly base64?: boolean;
  /** Written as an array of byte values, with the marker. */
  readonly marked?: boolean;
}

/**
 * Keeps JSON payloads unchanged except for surrounding whitespace and line breaks. Other payloads become byte arrays.
 */
export function jsonValues(payloads: Payloads, terminator: Uint8Array | undefined): Values {
  const { bytes, count } = payloads;
  const starts = new Uint32Array(count);
  const ends = new Uint32Array(count);
  const special = new Map<number, SpecialValue>();
  const stack = jsonStack();
  const span = bytes.subarray(Math.min(...edges(payloads.starts)), Math.max(...edges(payloads.ends)));
  // Values start and end with ASCII, so each is valid UTF-8 if the whole span is.
  const wellFormed = isUtf8(span);
  // The source's delimiter does not occur inside its records.
  const oneLine = !span.includes(13) && (terminator?.includes(10) === true || !span.includes(10));
  for (let i = 0; i < count; i++) {
    const limit = payloads.ends[i]!;
    const start = skipSpace(bytes, payloads.starts[i]!, limit);
    const end = skipValue(bytes, start, limit, stack);
    starts[i] = start;
    ends[i] = end;
    if (end < 0 || skipSpace(bytes, end, limit) < limit || !(wellFormed || isUtf8(bytes.subarray(start, end)))) {
      starts[i] = ends[i] = payloads.starts[i]!;
      special.set(i, byteArray(bytes.subarray(payloads.starts[i]!, limit)));
    } else if (!oneLine && hasLineBreak(bytes, start, end))
      special.set(i, { value: compactJson(bytes.subarray(start, end)) });
  }
  return { bytes, starts, ends, count, quoted: false, special };
}

/** The offsets needed to find the bounds: the first and last if they ascend, otherwise all. */
function edges(positions: Uint32Array): Uint32Array {
  for (let i = 1; i < positions.length; i++) if (positions[i]! < positions[i - 1]!) return positions;
  return Uint32Array.of(positions[0]!, positions[positions.length - 1]!);
}

/** JSON strings cannot contain a raw line break, so any line break is between tokens. */
function hasLineBreak(bytes: Buffer, start: number, end: number): boolean {
  const value = bytes.subarray(start, end);
  return value.includes(10) || value.includes(13);
}

export function byteArray(bytes: Buffer): SpecialValue {
  return { value: Buffer.from(`[${bytes.join(",")}]`), marked: true };
}
