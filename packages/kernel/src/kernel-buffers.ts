import { sharedArena } from "./arena.ts";
import { CHUNK_SIZE } from "./layout.ts";

/**
 * Borrows a chunk buffer in the kernel's memory, which the loops can read without copying. Returns undefined if all are
 * in use, if `size` is not the chunk size with headroom, or without SIMD. Do not pass it to another thread: that would
 * copy the kernel's entire memory.
 */
export function takeKernelBuffer(size: number): Buffer | undefined {
  if (size > CHUNK_SIZE || size <= CHUNK_SIZE / 2) return undefined;
  const { memory, freeChunks, borrowedChunks } = sharedArena("auto");
  const at = freeChunks.pop();
  if (at === undefined) return undefined;
  const bytes = memory.subarray(at, at + size);
  borrowedChunks.set(at, bytes);
  return bytes;
}

export function isKernelBuffer(bytes: Buffer): boolean {
  return bytes.buffer === sharedArena("auto").memory.buffer;
}

/**
 * Returns a borrowed buffer to the pool. Does nothing and returns false for any other buffer, including one that was
 * already released. A buffer that is never released is lost.
 */
export function releaseKernelBuffer(bytes: Buffer): boolean {
  const { freeChunks, borrowedChunks } = sharedArena("auto");
  const { byteOffset } = bytes;
  if (borrowedChunks.get(byteOffset) !== bytes) return false;
  borrowedChunks.delete(byteOffset);
  freeChunks.push(byteOffset);
  return true;
}
