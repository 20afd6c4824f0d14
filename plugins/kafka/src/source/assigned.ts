import { toCorruptError } from "./fetcher.ts";
import type { Partition, Segment } from "./partition.ts";

/** A batch is not filled further once its records exceed this uncompressed size. */
const MAX_BATCH_BYTES = 4 * 1024 * 1024;

/** The partitions assigned to this member, read round-robin. */
export class AssignedPartitions {
  readonly partitions = new Map<string, Partition>();
  /** Revoked partitions that still have deliveries in flight. */
  private readonly revokedPartitions = new Map<string, Partition>();
  private order: Partition[] = [];
  private cursor = 0;
  /** A corrupt record batch, reported after the records before it were delivered. */
  private failure: unknown;

  add(partition: Partition): void {
    this.partitions.set(partition.key, partition);
  }

  /** The previous assignment of this partition, if it still has deliveries in flight. */
  revoked(key: string): Partition | undefined {
    return this.revokedPartitions.get(key);
  }

  revoke(partition: Partition): void {
    partition.revoke();
    this.partitions.delete(partition.key);
    if (partition.inFlightCount > 0) this.revokedPartitions.set(partition.key, partition);
  }

  revokeAll(): void {
    for (const partition of [...this.partitions.values()]) this.revoke(partition);
  }

  /** Removes a revoked partition once its deliveries are settled. */
  removeRevoked({ key }: Partition): void {
    this.revokedPartitions.delete(key);
  }

  /** Returns the partitions to fetch. */
  updateOrder(): readonly Partition[] {
    return (this.order = [...this.partitions.values()]);
  }

  /** Takes up to `max` queued records, one segment per partition. The next call begins with the next partition. */
  take(max: number): Segment[] {
    const { order } = this;
    const segments: Segment[] = [];
    const budget = { records: max, bytes: MAX_BATCH_BYTES };
    for (
      let remaining = order.length;
      remaining > 0 && budget.records > 0 && budget.bytes > 0 && !this.failure;
      remaining--
    ) {
      const partition = order[this.cursor++ % order.length]!;
      try {
        takeFrom(partition, budget, segments);
      } catch (cause) {
        this.failure = toCorruptError(cause, partition);
      }
    }
    if (this.failure && segments.length === 0) throw this.failure;
    return segments;
  }

  get isDrained(): boolean {
    return this.failure === undefined && this.order.every((partition) => partition.isDrained);
  }

  /** Whether any delivery is in flight. */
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

function takeFrom(partition: Partition, budget: { records: number; bytes: number }, segments: Segment[]): void {
  let segment: Segment | undefined;
  while (partition.hasRecords && budget.records > 0 && budget.bytes > 0) {
    const run = partition.take(budget.records);
    if (!run) continue;
    const { chunk, from, to, next } = run;
    if (!segment) {
      segment = { partition, epoch: partition.epoch, runs: [], offsets: [], next, transacted: 0 };
      partition.open.push(segment);
      segments.push(segment);
    }
    segment.runs.push(run);
    segment.next = next;
    for (let i = from; i < to; i++) segment.offsets.push(chunk.offsets[i]!);
    budget.records -= to - from;
    budget.bytes -= (chunk.size * (to - from)) / chunk.count;
  }
}
