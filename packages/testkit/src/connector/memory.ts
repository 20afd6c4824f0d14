import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const STABLE_SAMPLES = 4;
const SAMPLE_EVERY_MS = 15;
const KIBIBYTE = 1024;

/** Payload size and count for the memory tests. The total far exceeds what a source may prefetch. */
export const LARGE_PAYLOAD: number = 64 * KIBIBYTE;
export const LARGE_COUNT = 256;

/** Buffer memory in bytes after garbage collection, once it is stable. */
export async function settledMemory(): Promise<number> {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  let last = -1;
  for (let stable = 0; stable < STABLE_SAMPLES; ) {
    await new Promise((resolve) => setTimeout(resolve, SAMPLE_EVERY_MS));
    collect();
    const { arrayBuffers } = process.memoryUsage();
    stable = Math.abs(arrayBuffers - last) < LARGE_PAYLOAD ? stable + 1 : 0;
    last = arrayBuffers;
  }
  return last;
}

export function kibibytes(bytes: number): string {
  return `${Math.round(bytes / KIBIBYTE)} KiB`;
}
