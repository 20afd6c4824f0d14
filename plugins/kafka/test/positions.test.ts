import { batchOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { Partition } from "../src/source/partition.ts";
import { TransactionPositions } from "../src/source/positions.ts";
import { partitionKey } from "../src/wire/produce.ts";

function message(offset: number): Message {
  const location = { "mqb.src.kafka_topic": "t", "mqb.src.kafka_partition": "0", "mqb.src.kafka_offset": `${offset}` };
  return new Message("", new Map(Object.entries(location)));
}

const messages = (...offsets: readonly number[]) => batchOf(offsets.map(message));

/** A partition at offset 0 with these deliveries in flight. */
function partitionWith(...deliveries: readonly (readonly number[])[]) {
  const partition = new Partition("t", 0, 0);
  const settled: Partition[] = [];
  const positions = new TransactionPositions(new Map([[partitionKey("t", 0), partition]]), () => settled);
  const open = deliveries.map((offsets) => {
    const next = offsets.at(-1)! + 1;
    const batch = messages(...offsets);
    const segment = { partition, runs: [], offsets: [...offsets], next, transacted: 0 };
    positions.register(batch, [segment]);
    return { batch, span: partition.acks.deliver(segment, offsets.length) };
  });
  const commit = (batch = messages()) => {
    const result = positions.of(batch, "id");
    result.onCommitted();
    return result.offsets.map(({ offset }) => offset);
  };
  return { partition, open, commit, positions, settled };
}

describe("the position that a transaction commits", () => {
  it("advances with each delivery, whether original or copied", () => {
    const { open, commit } = partitionWith([0, 1], [2, 5], [6]);
    expect(commit(open[0]!.batch)).toEqual([2]);
    expect(commit(messages(2, 5))).toEqual([6]);
    expect(commit(open[2]!.batch)).toEqual([7]);
  });

  it("stops before a message that was removed from its delivery", () => {
    const { commit } = partitionWith([0, 1, 2]);
    expect(commit(messages(0, 2))).toEqual([1]);
  });

  it.each(["unchanged", "copied"])("never passes nacked messages: later ones fail %s", (mode) => {
    const { partition, open, commit } = partitionWith([0, 1], [2, 3]);
    partition.settle(open[0]!.span, 0);
    const later = mode === "copied" ? messages(2, 3) : open[1]!.batch;
    expect(() => commit(later)).toThrow(expect.objectContaining({ kind: "connection" }));
  });

  it("does not pass an unsettled delivery", () => {
    const { open, commit } = partitionWith([0, 1], [2, 3]);
    expect(() => commit(open[1]!.batch)).toThrow("neither written nor settled");
    expect(commit(open[0]!.batch)).toEqual([2]);
    expect(commit(open[1]!.batch)).toEqual([4]);
  });

  it("advances with each slice of a delivery, and past a removed message once that is acked", () => {
    const { open, partition, commit } = partitionWith([0, 1, 2, 3, 4]);
    expect(commit(messages(0))).toEqual([1]);
    partition.settlePart(open[0]!.span, 2);
    expect(commit(messages(2, 3))).toEqual([4]);
    expect(commit(messages(4))).toEqual([5]);
  });

  it("waits for an unsettled delivery as for an outage, and reconnects if it stays unsettled", () => {
    const { open, commit } = partitionWith([0], [1]);
    const attempt = () => commit(open[1]!.batch);
    for (let i = 0; i < 5; i++) expect(attempt).toThrow(expect.objectContaining({ outage: "overloaded" }));
    expect(attempt).toThrow(expect.objectContaining({ kind: "connection" }));
  });

  it("is unavailable for settled messages", () => {
    const { open, partition, commit } = partitionWith([0, 1]);
    const [delivery] = open;
    partition.settle(delivery!.span, undefined);
    expect(() => commit(delivery!.batch)).toThrow("already acked");
  });

  it("is reset by a rewind, so that the group moves back too", () => {
    const { open, partition, commit } = partitionWith([0, 1]);
    commit(open[0]!.batch);
    expect(partition.committed).toBe(2);
    partition.rewind(0);
    expect(partition.settled).toBeGreaterThan(partition.committed);
  });

  it("includes offsets of other partitions that were settled outside a transaction", () => {
    const { open, commit, positions, settled } = partitionWith([0, 1]);
    const other = new Partition("t", 1, 0);
    other.settled = 7;
    settled.push(other);
    expect(positions.settled().offsets).toEqual([{ topic: "t", partition: 1, offset: 7 }]);
    expect(commit(open[0]!.batch)).toEqual([2, 7]);
    expect(other.committed).toBe(7);
    expect(positions.settled().offsets).toEqual([]);
  });
});
