import type { MessageBatch } from "@mqb/sdk";
import { type Slab, slabBatch } from "@mqb/sdk/unstable";
import { type FieldOptions, RecordFields } from "../wire/fields.ts";
import type { RecordRun, Segment } from "./partition.ts";

/** One batch of the segments' records, in order. Ids and metadata are decoded on demand. */
export function toBatch(segments: readonly Segment[], options: FieldOptions): MessageBatch {
  const sources: { readonly fields: RecordFields; readonly chunk: RecordRun["chunk"]; readonly shift: number }[] = [];
  for (const { partition, runs } of segments) {
    const fields = new RecordFields(partition.topic, partition.number, options);
    for (const { chunk, from, to } of runs) {
      const source = { fields, chunk, shift: from - sources.length };
      for (let i = from; i < to; i++) sources.push(source);
    }
  }
  const runs = segments.flatMap((segment) => segment.runs);
  return slabBatch(toSlab(runs, sources.length), {
    id(index) {
      const { fields, chunk, shift } = sources[index]!;
      return fields.id(chunk, index + shift);
    },
    locate(index) {
      const { fields, chunk, shift } = sources[index]!;
      return fields.locate(chunk.offsets[index + shift]!);
    },
    metadata(index) {
      const { fields, chunk, shift } = sources[index]!;
      return fields.metadata(chunk, index + shift);
    },
  });
}

/** Copies only if there are several runs. */
function toSlab(runs: readonly RecordRun[], count: number): Slab {
  const starts = new Uint32Array(count);
  const ends = new Uint32Array(count);
  let index = 0;
  let length = 0;
  const parts = runs.map(({ chunk, from, to }) => {
    const shift = length - chunk.starts[from]!;
    for (let i = from; i < to; i++, index++) {
      starts[index] = chunk.starts[i]! + shift;
      ends[index] = chunk.ends[i]! + shift;
    }
    length = ends[index - 1]!;
    return chunk.bytes.subarray(chunk.starts[from], chunk.ends[to - 1]);
  });
  return { bytes: parts.length === 1 ? parts[0]! : Buffer.concat(parts), starts, ends };
}
