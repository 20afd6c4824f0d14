import type { Chunk } from "./encode.ts";

/** Groups chunks into requests, each of which holds at most one batch per partition. */
export function layers(chunks: readonly Chunk[]): Chunk[][] {
  const made: Chunk[][] = [];
  const seen = new Map<number, number>();
  for (const chunk of chunks) {
    const layer = seen.get(chunk.partition) ?? 0;
    seen.set(chunk.partition, layer + 1);
    (made[layer] ??= []).push(chunk);
  }
  return made;
}
