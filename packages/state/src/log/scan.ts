import type { FileHandle } from "node:fs/promises";
import { declaredEnd, FRAME_MAGIC, frameEnd } from "./frame.ts";

const CHUNK_BYTES = 1024 * 1024;

/** A byte range. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** The structure of a log after its header. */
export interface FrameScan {
  /** The valid frames, in order. */
  readonly frames: readonly Range[];
  /** Corrupt ranges between valid frames. */
  readonly damaged: readonly Range[];
  /** An incomplete write after the last frame. */
  readonly unfinished: Range | undefined;
}

/** Scans the frames from `start` on, resuming at the next valid frame after corruption. */
export function scanFrames(bytes: Buffer, start: number, salt = 0): FrameScan {
  const frames: Range[] = [];
  const damaged: Range[] = [];
  for (let at = start; at < bytes.length; ) {
    const end = frameEnd(bytes, at, salt);
    if (end >= 0) {
      frames.push({ from: at, to: end });
      at = end;
      continue;
    }
    const next = nextFrame(bytes, at + 1, salt);
    if (next < 0) return { frames, damaged, unfinished: { from: at, to: bytes.length } };
    damaged.push({ from: at, to: next });
    at = next;
  }
  return { frames, damaged, unfinished: undefined };
}

function nextFrame(bytes: Buffer, from: number, salt: number): number {
  for (let at = bytes.indexOf(FRAME_MAGIC, from); at >= 0; at = bytes.indexOf(FRAME_MAGIC, at + 1))
    if (frameEnd(bytes, at, salt) >= 0) return at;
  return -1;
}

/** Yields the frames of a range up to the first invalid one. It reads in chunks, so that a large log needs little memory. */
export async function* readFrames(
  file: FileHandle,
  { from, to }: Range,
  salt: number,
): AsyncGenerator<{ readonly frame: Buffer; readonly position: number }> {
  for (let position = from; position < to; ) {
    let chunk = await readRange(file, { from: position, to: Math.min(to, position + CHUNK_BYTES) });
    const length = declaredEnd(chunk, 0);
    if (length > chunk.length && position + length <= to)
      chunk = await readRange(file, { from: position, to: position + length });

    let at = 0;
    for (let end = frameEnd(chunk, at, salt); end >= 0; end = frameEnd(chunk, at, salt)) {
      yield { frame: chunk.subarray(at, end), position: position + at };
      at = end;
    }
    if (at === 0) return;
    position += at;
  }
}

/** The result is shorter than the range only at the end of the file. */
export async function readRange(file: FileHandle, { from, to }: Range): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(to - from);
  let at = 0;
  while (at < bytes.length) {
    const { bytesRead } = await file.read(bytes, at, bytes.length - at, from + at);
    if (bytesRead === 0) break;
    at += bytesRead;
  }
  return bytes.subarray(0, at);
}
