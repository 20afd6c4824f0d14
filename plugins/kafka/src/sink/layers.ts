import type { Chunk } from "./encode.ts";

/** Groups chunks into requests, each of which holds at most one batch per partition. */
export function layers(chunks: readonly Chunk[]): Chunk[][] {
  const result: Chunk[][] = [];
  const counts = new Map<number, number>();
  for (const chunk of chunks) {
    const layer = counts.get(chunk.partition) ?? 0;
    counts.set(chunk.partition, layer + 1);
    (result[layer] ??= []).push(chunk);
  }
  return result;
}
