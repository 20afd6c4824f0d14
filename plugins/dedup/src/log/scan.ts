import { FRAME_HEADER_SIZE, FRAME_MAGIC, FrameKind, frameEnd, HEADER_SIZE, KEY_SIZE, readHeader } from "./frame.ts";

/** A byte range. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** The structure of one segment. */
export interface Scan {
  readonly size: number;
  /** Undefined if the header is unreadable. */
  readonly header: { readonly seed: Buffer } | undefined;
  /** The valid frames, in order. */
  readonly frames: readonly Range[];
  /** Corrupt ranges between valid frames. */
  readonly damaged: readonly Range[];
  /** An incomplete write after the last frame. */
  readonly unfinished: Range | undefined;
}

/** Scans a segment, resuming at the next valid frame after corruption. */
export function scan(bytes: Buffer): Scan {
  const header = readHeader(bytes);
  const frames: Range[] = [];
  const damaged: Range[] = [];
  let unfinished: Range | undefined;
  const start = Math.min(HEADER_SIZE, bytes.length);
  for (let at = start; at < bytes.length; ) {
    const end = frameEnd(bytes, at);
    if (end >= 0) {
      frames.push({ from: at, to: end });
      at = end;
      continue;
    }
    const next = nextFrame(bytes, at + 1);
    if (next < 0) {
      unfinished = { from: at, to: bytes.length };
      break;
    }
    damaged.push({ from: at, to: next });
    at = next;
  }
  return { size: bytes.length, header, frames, damaged, unfinished };
}

function nextFrame(bytes: Buffer, from: number): number {
  for (let at = bytes.indexOf(FRAME_MAGIC, from); at >= 0; at = bytes.indexOf(FRAME_MAGIC, at + 1))
    if (frameEnd(bytes, at) >= 0) return at;
  return -1;
}

/** Visits every key of the valid frames. `words` is valid only during the call. */
export function forEachKey(
  bytes: Buffer,
  frames: readonly Range[],
  visit: (words: Uint32Array, expiresAt: number, storedReply: Range | undefined) => void,
): void {
  const aligned = bytes.byteOffset % 8 === 0 ? bytes : Buffer.from(Uint8Array.from(bytes).buffer);
  const all = new Uint32Array(aligned.buffer, aligned.byteOffset, aligned.length >> 2);
  const doubles = new Float64Array(aligned.buffer, aligned.byteOffset, aligned.length >> 3);
  const words = new Uint32Array(4);
  for (const frame of frames) {
    const kind = all[(frame.from + 4) >> 2]!;
    const body = frame.from + FRAME_HEADER_SIZE;
    const storedReply = kind === FrameKind.reply ? frame : undefined;
    if (kind !== FrameKind.keys && !storedReply) continue;
    const end = storedReply ? body + KEY_SIZE : frame.to;
    for (let at = body; at + KEY_SIZE <= end; at += KEY_SIZE) {
      const from = at >> 2;
      for (let i = 0; i < 4; i++) words[i] = all[from + i]!;
      visit(words, doubles[(at + 16) >> 3]!, storedReply);
    }
  }
}
