import type { OffsetRange, SourcePartition, SourcePosition } from "@mqb/sdk";
import type { BatchPositions, StoredOffsets } from "@mqb/sdk/unstable";
import type { KafkaClient } from "../client/client.ts";
import { LATEST, listOffsets } from "./offsets.ts";
import type { Partition, Segment } from "./partition.ts";

/** Provides the positions that a sink stores. */
export class SourcePositions {
  private readonly client: KafkaClient;
  private readonly groupId: string;
  private readonly signal: AbortSignal;
  private readonly assignments = new WeakMap<Partition, Assignment>();

  constructor(client: KafkaClient, groupId: string, signal: AbortSignal) {
    this.client = client;
    this.groupId = groupId;
    this.signal = signal;
  }

  /** Returns the positions of a delivery's records, in order. */
  of(segments: readonly Segment[]): BatchPositions {
    const positions: SourcePosition[] = [];
    for (const segment of segments) {
      const partition = this.assignmentOf(segment.partition);
      let previous: bigint | undefined;
      for (const { chunk, from, to } of segment.runs) {
        for (let i = from; i < to; i++) {
          const offset = BigInt(chunk.offsets[i]!);
          const time = chunk.timestamps[i]!;
          if (time > partition.latestTime) partition.latestTime = time;
          positions.push({ partition, offset, previous, time });
          previous = offset;
        }
      }
    }
    return (index) => positions[index];
  }

  private assignmentOf(partition: Partition): Assignment {
    let assignment = this.assignments.get(partition);
    if (assignment) return assignment;
    const { client, groupId, signal } = this;
    const { topic, number, key } = partition;
    const endOfLog = async () =>
      (await listOffsets(client, [{ topic, partition: number }], LATEST, false, signal)).get(key)!;
    assignment = new Assignment(`kafka:${client.clusterId ?? ""}/${groupId}/${topic}/${number}`, partition, endOfLog);
    this.assignments.set(partition, assignment);
    return assignment;
  }
}

/** A sink recognizes a recreated topic by its id. Timestamps reveal a truncated log, and serve for brokers without ids. */
class Assignment implements SourcePartition {
  readonly id: string;
  readonly streamId: string | undefined;
  latestTime = -1;
  private readonly partition: Partition;
  private readonly endOfLog: () => Promise<number>;

  constructor(id: string, partition: Partition, endOfLog: () => Promise<number>) {
    this.id = id;
    this.streamId = partition.incarnation?.topicId;
    this.partition = partition;
    this.endOfLog = endOfLog;
  }

  get settled(): OffsetRange {
    const { start, settled } = this.partition;
    return { from: BigInt(Math.min(start, settled)), to: BigInt(settled) };
  }

  async compare({ end }: StoredOffsets): Promise<"same" | "replaced"> {
    return end > (await this.endOfLog()) ? "replaced" : "same";
  }
}
