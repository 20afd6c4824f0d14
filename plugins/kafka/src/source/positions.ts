import type { MessageBatch, Metadata } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import { kafkaErrors, transactionFailed } from "../errors.ts";
import type { TransactionOffsets, TransactionSource } from "../transaction-source.ts";
import { SOURCE } from "../wire/names.ts";
import { partitionKey } from "../wire/produce.ts";
import type { CommittedOffset, GroupMember } from "./group.ts";
import { offsetTag } from "./incarnation.ts";
import type { Partition, Segment } from "./partition.ts";

/** How often consecutive transactions may wait for earlier records before the route reads them again. */
const MAX_WAITS = 5;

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
  private waits = 0;

  constructor(partitions: ReadonlyMap<string, Partition>, pending: () => readonly Partition[]) {
    this.partitions = partitions;
    this.pending = pending;
  }

  register(batch: MessageBatch, segments: readonly Segment[]): void {
    this.byBatch.set(batch, segments);
  }

  of(batch: MessageBatch, id: string): TransactionOffsets {
    const segments = this.byBatch.get(batch);
    const sent = segments
      ? new Map(segments.map(({ partition, offsets }) => [partition.key, new Set(offsets)]))
      : offsetsIn(batch, id);
    const result = new Offsets();
    for (const [key, offsetSet] of sent) {
      const partition = this.partitions.get(key);
      if (!partition || partition.isLost) throw notWritable(id, "a partition was reassigned to another member");
      const next = nextPosition(partition, offsetSet, id);
      if (!next) throw this.mustWait(id);
      result.add(partition, next.position);
      result.marks.push(next.mark);
    }
    for (const partition of this.pending()) if (!sent.has(partition.key)) result.add(partition, partition.settled);
    this.waits = 0;
    return result;
  }

  /** The earlier delivery is usually about to be committed, but not if a middleware has joined it with this one. */
  private mustWait(id: string): Error {
    const reason = "earlier messages are neither written nor settled yet";
    this.waits += 1;
    return this.waits > MAX_WAITS ? notWritable(id, reason) : transactionFailed({ id, action: "be written", reason });
  }

  /** Settled offsets that no transaction has committed. */
  settled(): TransactionOffsets {
    const result = new Offsets();
    for (const partition of this.pending()) result.add(partition, partition.settled);
    return result;
  }
}

/** The view of the input that a transactional output uses. */
export class TransactionInput implements TransactionSource {
  readonly groupId: string;
  private readonly client: KafkaClient;
  private readonly member: GroupMember;
  private readonly positions: TransactionPositions;

  constructor(groupId: string, client: KafkaClient, member: GroupMember, positions: TransactionPositions) {
    this.groupId = groupId;
    this.client = client;
    this.member = member;
    this.positions = positions;
  }

  get memberId(): string {
    return this.member.memberId;
  }

  get generation(): number {
    return this.member.generation;
  }

  get clusterId(): string | undefined {
    return this.client.clusterId;
  }

  positionsOf(batch: MessageBatch): TransactionOffsets {
    return this.positions.of(batch, this.groupId);
  }

  settledPositions(): TransactionOffsets {
    return this.positions.settled();
  }
}

class Offsets implements TransactionOffsets {
  readonly offsets: CommittedOffset[] = [];
  readonly marks: (() => void)[] = [];

  add(partition: Partition, offset: number): void {
    if (offset <= partition.committed) return;
    const { topic, number, incarnation } = partition;
    this.offsets.push({ topic, partition: number, offset, tag: offsetTag(incarnation) });
    const { epoch } = partition.acks;
    this.marks.push(() => {
      // After a rewind, a lower offset may have to be committed again.
      if (partition.acks.epoch === epoch) partition.committed = Math.max(partition.committed, offset);
    });
  }

  onCommitted(): void {
    for (const mark of this.marks) mark();
  }
}

/**
 * Returns `undefined` if the records follow an unsettled delivery, so that they could still be redelivered.
 * @throws If they are certain to be redelivered.
 */
function nextPosition(
  partition: Partition,
  sent: ReadonlySet<number>,
  id: string,
): { readonly position: number; mark(): void } | undefined {
  let position = partition.settled;
  let hasGap = false;
  let unmatched = sent.size;
  const marks: (() => void)[] = [];
  for (const { item: delivery, state, ackedTo } of partition.acks.inFlight) {
    const { offsets, next } = delivery;
    let included = 0;
    for (const offset of offsets) if (sent.has(offset)) included += 1;
    unmatched -= included;
    const isCurrent = state !== "stale";
    if (included > 0 && !isCurrent)
      throw notWritable(id, "an earlier message was nacked, so these will be redelivered");
    if (included > 0 && hasGap) return undefined;
    if (hasGap || !isCurrent) {
      hasGap = true;
      continue;
    }
    let count = Math.max(delivery.transacted, ackedTo);
    while (count < offsets.length && sent.has(offsets[count]!)) count += 1;
    marks.push(() => {
      delivery.transacted = count;
    });
    hasGap = count < offsets.length;
    position = hasGap ? offsets[count]! : next;
  }
  if (unmatched > 0) throw notWritable(id, "its messages are already acked or nacked");
  const mark = (): void => {
    for (const apply of marks) apply();
  };
  return { position, mark };
}

/** Sending the batch again cannot succeed, so the route reconnects. */
function notWritable(id: string, reason: string): Error {
  return kafkaErrors.TRANSACTION_LOST({ id, action: "be written", reason });
}

function offsetsIn(batch: MessageBatch, id: string): Map<string, Set<number>> {
  const sent = new Map<string, Set<number>>();
  for (let i = 0; i < batch.length; i++) {
    const location = locationOf(batch.metadata(i));
    if (!location) {
      const reason = "a message has no source position, because a middleware or handler created it";
      throw kafkaErrors.TRANSACTION_INPUT({ id, reason });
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
