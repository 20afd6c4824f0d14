import { ACK, batchOf, type Disposition, Message, NACK, silentLogger, systemClock } from "@mqb/core/plugin";
import { expect, it, vi } from "vitest";
import type { KafkaClient } from "../src/client/client.ts";
import { AssignedPartitions } from "../src/source/assigned.ts";
import { Partition } from "../src/source/partition.ts";
import { Replier } from "../src/source/replies.ts";
import { Settler } from "../src/source/settler.ts";

const reply = (text: string): Disposition => ({ type: "reply", message: new Message(text) });

/** One delivery with the offsets 0 and 1 of two partitions. */
function deliver() {
  const committed = [0, 0];
  const settler = new Settler({
    client: { clock: systemClock } as KafkaClient,
    context: { log: silentLogger, reportDropped() {} },
    commitsOffsets: true,
    assigned: new AssignedPartitions(),
    commits: { add: ({ number, settled }) => (committed[number] = settled), hold() {}, resume() {}, async flush() {} },
    subscriberPositions: undefined,
    failure: () => undefined,
    failed() {},
    onPartitionIdle() {},
  });
  const spans = [0, 1].map((number) => {
    const partition = new Partition("t", number, 0);
    partition.position = 2;
    return partition.acks.deliver({ partition, runs: [], offsets: [0, 1], next: 2, transacted: 0 }, 2);
  });
  const batch = batchOf(Array.from({ length: 4 }, () => new Message("")));
  return { delivery: settler.deliver(batch, spans), committed };
}

it("holds back only the partition of an unfinished record", async () => {
  const { delivery, committed } = deliver();
  await delivery.commitPart!([undefined, ACK, ACK, undefined]);
  expect(committed).toEqual([0, 1]);
  await delivery.commitPart!([undefined, ACK, ACK, ACK]);
  expect(committed).toEqual([0, 2]);
  await delivery.commit([NACK, ACK, ACK, ACK]);
  expect(committed).toEqual([0, 2]);
});

it("sends each reply once", async () => {
  const send = vi.spyOn(Replier.prototype, "send").mockResolvedValue();
  const { delivery } = deliver();
  await delivery.commitPart!([undefined, reply("b"), ACK, ACK]);
  await delivery.commit([reply("a"), reply("b"), ACK, ACK]);
  expect(send.mock.calls.map(([replies]) => replies.map(({ message }) => message.text()))).toEqual([["b"], ["a"]]);
});

it("never commits a record whose reply was not sent", async () => {
  vi.spyOn(Replier.prototype, "send").mockRejectedValue(new Error("down"));
  const { delivery, committed } = deliver();
  await expect(delivery.commitPart!([reply("a"), undefined, ACK, ACK])).rejects.toThrow("down");
  await expect(delivery.commit([reply("a"), ACK, ACK, ACK])).rejects.toThrow("down");
  expect(committed[0]).toBe(0);
});
