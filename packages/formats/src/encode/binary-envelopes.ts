import { isUtf8 } from "node:buffer";
import type { Payloads } from "@mqb/codecs";
import type { MessageBatch } from "@mqb/core/plugin";
import type { BufferPool } from "@mqb/core/unstable";

/** The prefix of every envelope. */
export const HEAD = Buffer.from('{"message_id":"');
const LABEL = Buffer.from('","payload_base64":"');
const ID_LENGTH = 36;
const QUOTE = 34;
const PADDING = 61;
/** Lookup tables for the two base64 characters of each 12-bit value. */
const [FIRST, SECOND] = charactersOf("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");

/**
 * Encodes a `normal` batch of binary payloads in one pass, without per-message allocations. `tailOf` returns the bytes
 * after a payload's closing quote.
 */
export function encodeBinaryEnvelopes(
  batch: MessageBatch,
  payloads: Payloads,
  pool: BufferPool,
  tailOf: (index: number) => Buffer,
): Buffer {
  const { bytes, starts, ends, count } = payloads;
  const tails: Buffer[] = [];
  let size = count * (HEAD.length + ID_LENGTH + LABEL.length + 1);
  for (let i = 0; i < count; i++) {
    const [start, end] = [starts[i]!, ends[i]!];
    const tail = tailOf(i);
    tails.push(tail);
    size += 4 * Math.ceil((end - start) / 3) + tail.length;
  }
  const out = pool.take(size);
  let at = 0;
  for (let i = 0; i < count; i++) {
    at = copy(HEAD, out, at);
    if (batch.writeId) batch.writeId(i, out, at);
    else out.write(batch.id(i), at, ID_LENGTH, "latin1");
    at = copy(LABEL, out, at + ID_LENGTH);
    at = writeBase64(bytes, starts[i]!, ends[i]!, out, at);
    out[at++] = QUOTE;
    at = copy(tails[i]!, out, at);
  }
  return out;
}

/** Whether none of the payloads is UTF-8. */
export function areBinary({ bytes, starts, ends, count }: Payloads): boolean {
  for (let i = 0; i < count; i++) if (!isBinary(bytes, starts[i]!, ends[i]!)) return false;
  return true;
}

const PROBE_BYTES = 64;

/** The first non-ASCII byte and its successor usually decide. */
function isBinary(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end && at < start + PROBE_BYTES; at++) {
    const byte = bytes[at]!;
    if (byte < 0x80) continue;
    // An invalid lead byte, or a lead byte without a continuation byte.
    if (byte < 0xc2 || byte > 0xf4 || at + 1 === end || (bytes[at + 1]! & 0xc0) !== 0x80) return true;
    break;
  }
  return !isUtf8(bytes.subarray(start, end));
}

/** For short inputs, a loop is faster than a native call. */
function copy(from: Uint8Array, into: Uint8Array, at: number): number {
  for (let i = 0; i < from.length; i++) into[at++] = from[i]!;
  return at;
}

function writeBase64(bytes: Uint8Array, start: number, end: number, into: Uint8Array, to: number): number {
  let at = to;
  let from = start;
  for (const groupsEnd = end - ((end - start) % 3); from < groupsEnd; from += 3) {
    const high = (bytes[from]! << 4) | (bytes[from + 1]! >> 4);
    const low = ((bytes[from + 1]! & 15) << 8) | bytes[from + 2]!;
    into[at] = FIRST[high]!;
    into[at + 1] = SECOND[high]!;
    into[at + 2] = FIRST[low]!;
    into[at + 3] = SECOND[low]!;
    at += 4;
  }
  if (from === end) return at;
  const isPair = end - from === 2;
  const high = (bytes[from]! << 4) | (isPair ? bytes[from + 1]! >> 4 : 0);
  into[at] = FIRST[high]!;
  into[at + 1] = SECOND[high]!;
  into[at + 2] = isPair ? FIRST[(bytes[from + 1]! & 15) << 8]! : PADDING;
  into[at + 3] = PADDING;
  return at + 4;
}

function charactersOf(alphabet: string): [Uint8Array, Uint8Array] {
  const of = (shift: number) =>
    Uint8Array.from({ length: 4096 }, (_, bits) => alphabet.charCodeAt((bits >> shift) & 63));
  return [of(6), of(0)];
}
