import type { Arena } from "./arena.ts";
import { MAX_SLOTS, SLOT_STRIDE } from "./layout.ts";

const NONE: ReadonlySet<number> = new Set();
const STRIDE = SLOT_STRIDE / 4;
/** Runs of this size stay in the CPU cache from the copy to the last pass. */
export const RUN_BYTES = 128 * 1024;

/** Ranges of one buffer, such as a slab: range i is `bytes[starts[i] .. ends[i])`. */
export interface Ranges {
  readonly bytes: Buffer;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly count: number;
  /** The bytes that follow each range, if known. Avoids boundary checks. */
  readonly terminator?: Uint8Array;
}

/**
 * Loads ascending ranges from `index` into the arena's input area, unless they are already in its memory, and writes
 * their addresses to the first two slot arrays. Ranges in `skipped` become empty. Loads at most `maxCount` ranges, and more
 * than one only within `size` bytes. Returns the count, or 0 if the first range does not fit.
 */
export function loadRanges(
  arena: Arena,
  ranges: Ranges,
  index: number,
  skipped: ReadonlySet<number> = NONE,
  maxCount: number = MAX_SLOTS,
  size: number = arena.layout.inputSize,
): number {
  const { bytes, starts, ends, count } = ranges;
  const { memory, words, layout } = arena;
  const low = starts[index]!;
  if (ends[index]! - low > layout.inputSize) return 0;
  const shift = shiftOf(arena, ranges, index);
  const last = Math.min(count, index + maxCount);
  let high = low;
  let to = index;
  for (let at = layout.slots / 4; to < last; to++, at++) {
    const start = starts[to]!;
    const end = ends[to]!;
    if (start < low || (end - low > size && to > index)) break;
    if (end > high) high = end;
    words[at] = start + shift;
    words[at + STRIDE] = end + shift;
  }
  arena.owner = undefined;
  if (bytes.buffer !== memory.buffer) bytes.copy(memory, layout.input, low, high);
  if (skipped.size > 0) {
    const first = layout.slots / 4;
    for (let i = 0; i < to - index; i++) if (skipped.has(index + i)) words[first + STRIDE + i] = words[first + i]!;
  }
  return to - index;
}

/** The offset from range positions to arena addresses for a load from `index`. */
export function shiftOf({ memory, layout }: Arena, { bytes, starts }: Ranges, index: number): number {
  return bytes.buffer === memory.buffer ? bytes.byteOffset : layout.input - starts[index]!;
}

/** The bytes of one range. */
export function rangeAt(ranges: Ranges, index: number): Buffer {
  return ranges.bytes.subarray(ranges.starts[index]!, ranges.ends[index]!);
}
