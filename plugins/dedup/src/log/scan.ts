import { FRAME_HEADER_SIZE, type FrameScan, type Range, scanFrames } from "@mqb/state";
import { FrameKind, HEADER_SIZE, KEY_SIZE, readHeader } from "./frame.ts";

/** The structure of one segment. */
export interface Scan extends FrameScan {
  readonly size: number;
  /** Undefined if the header is unreadable. */
  readonly header: { readonly seed: Buffer } | undefined;
}

export function scan(bytes: Buffer): Scan {
  return { size: bytes.length, header: readHeader(bytes), ...scanFrames(bytes, HEADER_SIZE) };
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
