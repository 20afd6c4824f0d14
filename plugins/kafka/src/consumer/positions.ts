import type { MessageBatch, Metadata } from "@mqb/core/plugin";
import { kafkaErrors } from "../errors.ts";
import type { TransactionOffsets } from "../transaction-source.ts";
import { SOURCE } from "../wire/names.ts";
import { partitionKey } from "../wire/produce.ts";
import type { CommittedOffset } from "./group.ts";
import type { Partition, Segment } from "./partition.ts";

/**
 * Computes the offsets to commit with a transactional batch: for each partition, the first delivered record that is in
 * neither this transaction nor an earlier one.
 */
export class TransactionPositions {
  private readonly partitions: ReadonlyMap<string, Partition>;
  /** Partitions with offsets settled outside a transaction. */
  private readonly pending: () => readonly Partition[];
  /** A fast path for batches that reach the output unchanged. */
  private readonly byBatch = new WeakMap<MessageBatch, readonly Segment[]>();

  constructor(partitions: ReadonlyMap<string, Partition>, pending: () => readonly Partition[]) {
    this.partitions = partitions;
    this.pending = pending;
  }

  handOut(batch: MessageBatch, segments: readonly Segment[]): void {
    this.byBatch.set(batch, segments);
  }

  of(batch: MessageBatch, id: string): TransactionOffsets {
    const whole = this.byBatch.get(batch);
    const sent = whole
      ? new Map(whole.map(({ partition, offsets }) => [partition.key, new Set(offsets)]))
      : offsetsIn(batch, id);
    const made = new Offsets();
    for (const [key, those] of sent) {
      const partition = this.partitions.get(key);
      if (!partition || partition.isLost) throw unfit(id, "a partition was reassigned to another member");
      const { position, mark } = walk(partition, those, id);
      made.add(partition, position);
      made.marks.push(mark);
    }
    for (const partition of this.pending()) if (!sent.has(partition.key)) made.add(partition, partition.settled);
    return made;
  }

  /** Settled offsets that no transaction has committed. */
  settled(): TransactionOffsets {
    const made = new Offsets();
    for (const partition of this.pending()) made.add(partition, partition.settled);
    return made;
  }
}

class Offsets implements TransactionOffsets {
  readonly offsets: CommittedOffset[] = [];
  readonly marks: (() => void)[] = [];

  add(partition: Partition, offset: number): void {
    if (offset <= partition.committed) return;
    this.offsets.push({ topic: partition.topic, partition: partition.number, offset });
    const { epoch } = partition;
    this.marks.push(() => {
      // After a rewind, a lower offset may have to be committed again.
      if (partition.epoch === epoch) partition.committed = Math.max(partition.committed, offset);
    });
  }

  taken(): void {
    for (const mark of this.marks) mark();
  }
}

/** Throws if the transaction would expose records that may be redelivered, because they follow an unsettled one. */
function walk(
  partition: Partition,
  sent: ReadonlySet<number>,
  id: string,
): { readonly position: number; mark(): void } {
  let position = partition.settled;
  let hasGap = false;
  let left = sent.size;
  const marks: (() => void)[] = [];
  for (const delivery of partition.open) {
    const { offsets, next } = delivery;
    let mine = 0;
    for (const offset of offsets) if (sent.has(offset)) mine += 1;
    left -= mine;
    const isCurrent = delivery.epoch === partition.epoch;
    if (mine > 0 && !isCurrent) throw unfit(id, "an earlier message was nacked, so these will be redelivered");
    if (mine > 0 && hasGap) throw unfit(id, "earlier messages are neither written nor settled yet");
    if (hasGap || !isCurrent) {
      hasGap = true;
      continue;
    }
    let count = delivery.transacted;
    while (count < offsets.length && sent.has(offsets[count]!)) count += 1;
    marks.push(() => {
      delivery.transacted = count;
    });
    hasGap = count < offsets.length;
    position = hasGap ? offsets[count]! : next;
  }
  if (left > 0) throw unfit(id, "its messages are already acked or nacked");
  const mark = (): void => {
    for (const one of marks) one();
  };
  return { position, mark };
}

function unfit(id: string, reason: string): Error {
  return kafkaErrors.TRANSACTION({ id, what: "be written", reason });
}

function offsetsIn(batch: MessageBatch, id: string): Map<string, Set<number>> {
  const sent = new Map<string, Set<number>>();
  for (let i = 0; i < batch.length; i++) {
    const location = locationOf(batch.metadata(i));
    if (!location) {
      const reason = "a message has no source position, because a middleware or handler created it";
      throw kafkaErrors.NOT_OUR_INPUT({ id, reason });
    }
    const known = sent.get(location.key);
    if (known) known.add(location.offset);
    else sent.set(location.key, new Set([location.offset]));
  }
  return sent;
}

function locationOf(metadata: Metadata): { readonly key: string; readonly offset: number } | undefined {
  const [topic, partition, offset] = [SOURCE.topic, SOURCE.partition, SOURCE.offset].map((name) => metadata.get(name));
  if (topic === undefined || partition === undefined || offset === undefined) return undefined;
  return { key: partitionKey(topic, Number(partition)), offset: Number(offset) };
}
