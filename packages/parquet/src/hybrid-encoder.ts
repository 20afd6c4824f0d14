/** Parquet's hybrid of run-length encoding and bit packing, which stores levels, dictionary indices and booleans. */
import type { GrowingBuffer } from "@mqb/sdk/unstable";

/** Values are packed in groups of this size, and only the last group may be padded. */
const GROUP = 8;

/** @param width The bits of each value, from 1 to 16. */
export function writeHybrid(values: Uint16Array, width: number, out: GrowingBuffer): void {
  const { length } = values;
  let unwritten = 0;
  for (let at = 0; at < length; ) {
    const value = values[at]!;
    let end = at + 1;
    while (end < length && values[end] === value) end++;

    if (end - at < GROUP) at += GROUP;
    else {
      writePacked(values, unwritten, at, width, out);
      writeVarint(2 * (end - at), out);
      out.byte(value & 0xff);
      if (width > 8) out.byte(value >> 8);
      at = end;
      unwritten = end;
    }
  }
  writePacked(values, unwritten, length, width, out);
}

function writePacked(values: Uint16Array, start: number, end: number, width: number, out: GrowingBuffer): void {
  if (start === end) return;
  const groups = Math.ceil((end - start) / GROUP);
  writeVarint(2 * groups + 1, out);

  const bytes = out.reserve(groups * width);
  let at = out.length;
  let bits = 0;
  let bitCount = 0;
  for (let index = start; index < start + groups * GROUP; index++) {
    if (index < end) bits |= values[index]! << bitCount;
    for (bitCount += width; bitCount >= 8; bitCount -= 8) {
      bytes[at++] = bits;
      bits >>= 8;
    }
  }
  out.length = at;
}

function writeVarint(value: number, out: GrowingBuffer): void {
  let rest = value;
  for (; rest > 0x7f; rest >>>= 7) out.byte((rest & 0x7f) | 0x80);
  out.byte(rest);
}
