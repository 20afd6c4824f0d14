import { batchOf, Message, type MessageBatch } from "@mqb/core/plugin";
import { slabBatch } from "@mqb/core/unstable";

/** Returns the payloads as a batch of messages and as a slab batch, which must give the same results. */
export function bothForms(payloads: readonly string[]): readonly MessageBatch[] {
  const bytes = payloads.map((payload) => Buffer.from(payload));
  const ends: number[] = [];
  for (const one of bytes) ends.push((ends.at(-1) ?? 0) + one.length);
  const starts = Uint32Array.from(ends, (end, index) => end - bytes[index]!.length);
  return [
    batchOf(bytes.map((payload) => new Message(payload))),
    slabBatch({ bytes: Buffer.concat(bytes), starts, ends: Uint32Array.from(ends) }),
  ];
}
