import {
  asBuffer,
  batchOf,
  type Message,
  type MessageBatch,
  type MessageId,
  type Metadata,
  type Slab,
} from "@mqb/core/plugin";
import { hasPayloadOrigins, slabBatch } from "@mqb/core/unstable";

/**
 * Concatenates batches. Slab-backed batches are copied into one slab, which lets a sink write them in one call and
 * frees their large source buffers. The messages of other batches are not copied, nor are decoded payloads, which would
 * lose their origins.
 */
export function joinBatches(parts: readonly MessageBatch[]): MessageBatch {
  if (parts.length === 1) return parts[0]!;
  const slabs = parts.map((part) => part.unsafeSlab);
  const partIndex = new PartIndex(parts);
  const joined = slabs.every(canCopy) ? joinSlabs(slabs, partIndex) : joinMessages(parts);
  if (parts.every((part) => part.positions || part.length === 0))
    joined.positions = (index) => partIndex.read(index, (part, at) => part.positions!(at));
  if (parts.every((part) => part.locate || part.length === 0)) joined.locate = partIndex.locate.bind(partIndex);
  return joined;
}

function canCopy(slab: Slab | undefined): slab is Slab {
  return slab !== undefined && !hasPayloadOrigins(slab.bytes.buffer);
}

function joinMessages(parts: readonly MessageBatch[]): MessageBatch {
  const messages: Message[] = [];
  for (const part of parts) for (let index = 0; index < part.length; index++) messages.push(part.at(index));
  return batchOf(messages);
}

/** Maps an index of the joined batch to its part. Caches the last part, because access is mostly sequential. */
class PartIndex {
  readonly parts: readonly MessageBatch[];
  readonly length: number;
  /** The first index of each part, followed by the total length. */
  private readonly starts: Uint32Array;
  private part = 0;

  constructor(parts: readonly MessageBatch[]) {
    this.parts = parts;
    this.starts = new Uint32Array(parts.length + 1);
    for (let i = 0; i < parts.length; i++) this.starts[i + 1] = this.starts[i]! + parts[i]!.length;
    this.length = this.starts[parts.length]!;
  }

  locate(index: number): string {
    return this.read(index, (part, at) => part.locate!(at));
  }

  /** Calls `read` with the part and the position within it. */
  read<T>(index: number, read: (part: MessageBatch, index: number) => T): T {
    if (!(index >= 0 && index < this.length)) throw new RangeError(`no message ${index} in a batch of ${this.length}`);
    if (index < this.starts[this.part]!) this.part = 0;
    while (index >= this.starts[this.part + 1]!) this.part++;
    return read(this.parts[this.part]!, index - this.starts[this.part]!);
  }
}

const idAt = (part: MessageBatch, index: number): MessageId => part.id(index);
const metadataAt = (part: MessageBatch, index: number): Metadata => part.metadata(index);

function joinSlabs(slabs: readonly Slab[], partIndex: PartIndex): MessageBatch {
  const terminator = commonTerminator(slabs);
  const gap = terminator?.length ?? 0;
  let size = 0;
  for (const part of partIndex.parts) size += part.byteLength + part.length * gap;
  const bytes = Buffer.allocUnsafe(size);
  const starts = new Uint32Array(partIndex.length);
  const ends = new Uint32Array(partIndex.length);
  let at = 0;
  let n = 0;
  for (const slab of slabs) {
    for (let i = 0; i < slab.starts.length; i++, n++) {
      starts[n] = at;
      at += slab.bytes.copy(bytes, at, slab.starts[i]!, slab.ends[i]!);
      ends[n] = at;
      if (terminator) {
        bytes.set(terminator, at);
        at += gap;
      }
    }
  }
  const slab = { bytes, starts, ends };
  return slabBatch(terminator ? { ...slab, terminator } : slab, {
    id: (index) => partIndex.read(index, idAt),
    metadata: (index) => partIndex.read(index, metadataAt),
  });
}

function commonTerminator(slabs: readonly Slab[]): Uint8Array | undefined {
  const first = slabs[0]!.terminator;
  if (!first) return undefined;
  const same = slabs.every(({ terminator }) => terminator && asBuffer(terminator).equals(first));
  return same ? first : undefined;
}
