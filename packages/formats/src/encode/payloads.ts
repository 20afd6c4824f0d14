import type { Payloads } from "@mqb/codecs";
import type { MessageBatch } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";

/** Returns a slab unchanged, or copies the payloads of message objects into one buffer. */
export function payloadsOf(batch: MessageBatch): Payloads {
  const count = batch.length;
  const { unsafeSlab: slab } = batch;
  if (slab) return { ...slab, count };
  const bytes = Buffer.allocUnsafe(batch.byteLength);
  const starts = new Uint32Array(count);
  const ends = new Uint32Array(count);
  let at = 0;
  for (let i = 0; i < count; i++) {
    const payload = batch.payload(i);
    bytes.set(payload, at);
    starts[i] = at;
    at += payload.length;
    ends[i] = at;
  }
  return { bytes, starts, ends, count };
}

export function payloadAt({ bytes, starts, ends }: Payloads, index: number): Buffer {
  return bytes.subarray(starts[index]!, ends[index]!);
}
