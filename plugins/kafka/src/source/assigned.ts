import type { MessageBatch, Span } from "@mqb/sdk";
import { type Slab, slabBatch } from "@mqb/sdk/unstable";
import { RecordFields } from "../wire/fields.ts";
import type { FieldOptions } from "../wire/record-entries.ts";
import { toCorruptError } from "./fetcher.ts";
import type { RecordLocation } from "./newest.ts";
import type { Partition, RecordRun, Segment } from "./partition.ts";

/** A batch is not filled further once its records exceed this uncompressed size. */
const MAX_BATCH_BYTES = 4 * 1024 * 1024;

/** The partitions assigned to this member, read round-robin after any records that `deliverFirst` has ordered. */
export class AssignedPartitions {
  readonly partitions = new Map<string, Partition>();
  /** Revoked partitions that still have deliveries in flight. */
  private readonly revoked = new Set<Partition>();
  private order: Partition[] = [];
  private cursor = 0;
  /** The records to deliver first, in reverse. */
  private planned: RecordLocation[] = [];
  /** A corrupt record batch, reported after the records before it were delivered. */
  private failure: unknown;

  add(partition: Partition): void {
    this.partitions.set(partition.key, partition);
  }

  revoke(partition: Partition): void {
    partition.revoke();
    this.partitions.delete(partition.key);
    if (partition.inFlightCount > 0) this.revoked.add(partition);
  }

  revokeAll(): void {
    for (const partition of [...this.partitions.values()]) this.revoke(partition);
  }

  /** Removes a revoked partition once its deliveries are settled. */
  removeRevoked(partition: Partition): void {
    this.revoked.delete(partition);
  }

  /** Delivers the next records in this order. It only orders: records that a nack or compaction changes are still read. */
  deliverFirst(records: readonly RecordLocation[]): void {
    this.planned = records.toReversed();
  }

  /** Returns the partitions to fetch. */
  updateOrder(): readonly Partition[] {
    return (this.order = [...this.partitions.values()]);
  }

  /** Takes up to `max` queued records, as segments of one partition each. The next call begins with the next partition. */
  take(max: number): Span<Segment>[] {
    const { order } = this;
    const spans: Span<Segment>[] = [];
    const budget = { records: max, bytes: MAX_BATCH_BYTES };
    this.takePlanned(budget, spans);
    for (
      let remaining = this.planned.length > 0 ? 0 : order.length;
      remaining > 0 && budget.records > 0 && budget.bytes > 0 && !this.failure;
      remaining--
    ) {
      const partition = order[this.cursor++ % order.length]!;
      try {
        if (partition.hasRecords) takeFrom(partition, budget, spans);
      } catch (cause) {
        this.failure = toCorruptError(cause, partition);
      }
    }
    if (this.failure && spans.length === 0) throw this.failure;
    return spans;
  }

  private takePlanned(budget: { records: number; bytes: number }, spans: Span<Segment>[]): void {
    const { planned } = this;
    while (planned.length > 0 && budget.records > 0 && budget.bytes > 0 && !this.failure) {
      const { key, offset } = planned.at(-1)!;
      const partition = this.partitions.get(key);
      if (partition) partition.isAwaited = !partition.hasRecords && partition.position <= offset;
      if (partition?.isAwaited) return;
      if (!partition?.hasRecords) {
        planned.pop();
        continue;
      }
      let length = 1;
      while (length < budget.records && planned.at(-1 - length)?.key === key) length++;
      const share = { records: length, bytes: budget.bytes };
      try {
        takeFrom(partition, share, spans);
      } catch (cause) {
        this.failure = toCorruptError(cause, partition);
      }
      planned.length -= length - share.records;
      budget.records -= length - share.records;
      budget.bytes = share.bytes;
    }
  }

  get isDrained(): boolean {
    return this.failure === undefined && this.order.every((partition) => partition.isDrained);
  }

  /** Whether every delivery is committed, including those of revoked partitions. */
  get isSettled(): boolean {
    return this.revoked.size === 0 && !this.isBusy;
  }

  /** Whether a delivery of an assigned partition is in flight. */
  get isBusy(): boolean {
    for (const { inFlightCount } of this.partitions.values()) if (inFlightCount > 0) return true;
    return false;
  }

  get lag(): number {
    let sum = 0;
    for (const { lag } of this.partitions.values()) sum += lag;
    return sum;
  }

  get names(): string[] {
    return Array.from(this.partitions.values(), ({ topic, number }) => `${topic}/${number}`);
  }
}

function takeFrom(partition: Partition, budget: { records: number; bytes: number }, spans: Span<Segment>[]): void {
  const segment: Segment = { partition, runs: [], offsets: [], next: 0, transacted: 0 };
  try {
    while (partition.hasRecords && budget.records > 0 && budget.bytes > 0) {
      const run = partition.take(budget.records, segment.runs.length > 0);
      if (!run) continue;
      const { chunk, from, to, next } = run;
      segment.runs.push(run);
      segment.next = next;
      for (let i = from; i < to; i++) segment.offsets.push(chunk.offsets[i]!);
      budget.records -= to - from;
      budget.bytes -= (chunk.size * (to - from)) / chunk.count;
    }
  } finally {
    // The records before a corrupt batch are still delivered.
    if (segment.runs.length > 0) spans.push(partition.acks.deliver(segment, segment.offsets.length));
  }
}

/** One batch of the segments' records, in order. Ids and metadata are decoded on demand. */
export function toBatch(segments: readonly Segment[], options: FieldOptions): MessageBatch {
  const sources: { readonly fields: RecordFields; readonly chunk: RecordRun["chunk"]; readonly shift: number }[] = [];
  for (const { partition, runs } of segments) {
    const fields = new RecordFields(partition.topic, partition.number, options, partition.incarnation?.topicId);
    for (const { chunk, from, to } of runs) {
      const source = { fields, chunk, shift: from - sources.length };
      for (let i = from; i < to; i++) sources.push(source);
    }
  }
  const runs = segments.flatMap((segment) => segment.runs);
  const batch = slabBatch(toSlab(runs, sources.length), {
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
  for (const { chunk, from } of runs) {
    const time = chunk.timestamps[from]!;
    if (time > 0 && time < (batch.sourceTimeMs ?? Infinity)) batch.sourceTimeMs = time;
  }
  return batch;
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
