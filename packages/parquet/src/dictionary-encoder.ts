import { GrowingBuffer } from "@mqb/sdk/unstable";
import { type PlainValues, valueEnd, viewOf } from "./column.ts";

/** The table holds an entry's number plus one in 16 bits. */
const MAX_ENTRIES = 2 ** 16 - 1;
/** A reader holds the whole dictionary in memory. */
const MAX_BYTES = 1024 * 1024;
/** A column gets no dictionary if nearly all of its first values differ. */
const SAMPLE = { size: 2048, maxEntries: 1950 };
/** Bounds the work for values that were chosen to collide. */
const MAX_PROBES_PER_VALUE = 8;
const WORD = 4;

export interface Dictionary {
  readonly entries: PlainValues;
  /** The entry of each value. */
  readonly indices: Uint16Array;
}

/**
 * Returns `undefined` unless a dictionary makes the column smaller. Values are compared by their bytes, so 0 and -0 differ.
 * @param values Each has at least four bytes.
 */
export function buildDictionary(values: PlainValues): Dictionary | undefined {
  const { bytes, view, count, width } = values;
  const hashBits = bitWidth(Math.min(count, MAX_ENTRIES)) + 1;
  const table = new Uint16Array(2 ** hashBits);
  const indices = new Uint16Array(count);
  /** Where each entry first occurs. */
  const starts: number[] = [];
  let size = 0;
  let probes = MAX_PROBES_PER_VALUE * count;

  for (let index = 0, start = 0; index < count; index++) {
    const end = valueEnd(values, start);
    let slot = hashWords(view, start, end) >>> (32 - hashBits);
    while (table[slot] !== 0 && !haveSameWords(view, starts[table[slot]! - 1]!, start, end - start)) {
      if (--probes < 0) return undefined;
      slot = (slot + 1) & (table.length - 1);
    }

    if (table[slot] === 0) {
      size += end - start;
      const isMostlyDistinct = starts.length === SAMPLE.maxEntries && index < SAMPLE.size;
      if (isMostlyDistinct || starts.length === MAX_ENTRIES || size > MAX_BYTES) return undefined;
      table[slot] = starts.push(start);
    }
    indices[index] = table[slot]! - 1;
    start = end;
  }
  if (size + (count * bitWidth(starts.length - 1)) / 8 >= 0.9 * bytes.length) return undefined;

  const out = new GrowingBuffer(size);
  for (const start of starts) out.copy(bytes, start, valueEnd(values, start));
  const distinct = out.written();
  return { entries: { bytes: distinct, view: viewOf(distinct), count: starts.length, width }, indices };
}

/** Returns the bits that the numbers up to `greatest` need, and at least one. */
export function bitWidth(greatest: number): number {
  return 32 - Math.clz32(greatest | 1);
}

/** The high bits depend on all bytes. The last word may overlap the previous one. */
function hashWords(view: DataView, start: number, end: number): number {
  let hash = 0;
  for (let at = start; at < end - WORD; at += WORD) hash = mix(hash, view.getInt32(at, true));
  return mix(hash, view.getInt32(end - WORD, true));
}

function mix(hash: number, word: number): number {
  const sum = ((hash << 5) | (hash >>> 27)) ^ word;
  return Math.imul(sum ^ (sum >>> 15), 0x9e3779b1);
}

/** Values of different lengths differ in their first word. */
function haveSameWords(view: DataView, first: number, second: number, length: number): boolean {
  const last = length - WORD;
  for (let at = 0; at < last; at += WORD)
    if (view.getInt32(first + at, true) !== view.getInt32(second + at, true)) return false;
  return view.getInt32(first + last, true) === view.getInt32(second + last, true);
}
