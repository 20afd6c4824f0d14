import { GrowingBuffer } from "@mqb/core/unstable";

const MAX_KEPT_SCRATCH = 1024 * 1024;

let scratch: GrowingBuffer | undefined;

/** Returns what `write` appends, in a new buffer. */
export function withScratchBuffer(write: (out: GrowingBuffer) => void): Buffer {
  // A nested call must not get the same buffer.
  const out = scratch ?? new GrowingBuffer();
  scratch = undefined;
  out.length = 0;
  write(out);

  if (out.length > MAX_KEPT_SCRATCH) return out.written();
  scratch = out;
  return Buffer.from(out.written());
}
