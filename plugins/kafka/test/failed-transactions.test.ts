import { batchOf, Message, type MessageBatch, type MqbError, systemClock } from "@mqb/core/plugin";
import { errors } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import { producerOptions } from "../src/options/producer.ts";
import type { Outcomes } from "../src/sink/outcomes.ts";
import { Producer, type Transaction } from "../src/sink/producer.ts";
import type { KafkaPublisher } from "../src/sink/publisher.ts";
import type { RecordBatches } from "../src/sink/record-batches.ts";
import { TransactionalPublisher } from "../src/sink/transactional.ts";

const forever = () => new AbortController().signal;
const BATCH = batchOf([new Message("a"), new Message("b")]);

/**
 * A transactional output whose writes fail with `failure` or get no response. `calls` lists its coordinator requests.
 */
function outputOn(failure: MqbError | "never", codes: Record<string, number> = {}) {
  const calls: string[] = [];
  let announced: () => void = () => {};
  const begun = new Promise<void>((resolve) => {
    announced = resolve;
  });
  const coordinator = {
    request: async (name: string, { transactionResult }: { readonly transactionResult?: boolean }) => {
      calls.push(transactionResult === undefined ? name : `${name} ${transactionResult}`);
      return { errorCode: codes[name] ?? 0, producerId: "1", producerEpoch: 0 };
    },
  };
  const client = { clock: systemClock, clusterId: "c", coordinator: async () => coordinator };
  let closed: () => void = () => {};
  const closing = new Promise<void>((resolve) => {
    closed = resolve;
  });
  const inner = {
    producer: { client, options: producerOptions(null).options },
    status: () => ({ healthy: true }),
    close: async () => closed(),
    write: async (batch: MessageBatch, outcomes: Outcomes, { addPartitions }: Transaction) => {
      await addPartitions("t", [0]);
      announced();
      if (failure === "never") await closing;
      else if (batch.at(0).text() === "a") outcomes.set([0], failure);
      outcomes.set(
        Array.from(batch, (_, i) => i),
        undefined,
      );
    },
  } as unknown as KafkaPublisher & RecordBatches;
  const source = {
    groupId: "g",
    memberId: "m",
    generation: 1,
    clusterId: "c",
    positionsOf: () => ({ offsets: [], onCommitted() {} }),
    settledPositions: () => ({ offsets: [{ topic: "t", partition: 0, offset: 1 }], onCommitted() {} }),
  };
  return { calls, begun, output: new TransactionalPublisher(inner, inner, "id", { source, sink: undefined }, false) };
}

describe("a failed transaction", () => {
  it("is aborted at once, so that it blocks no readers", async () => {
    const { output, calls } = outputOn(errors.UNAVAILABLE({ target: "t", reason: "r" }));
    const outcomes = await output.send(BATCH, forever());
    expect(outcomes!.map((outcome) => outcome.type === "failed" && (outcome.error as MqbError).code)).toEqual([
      "MQB_UNAVAILABLE",
      "MQB_KAFKA_TRANSACTION",
    ]);
    expect(calls).toEqual(["InitProducerId", "AddPartitionsToTxn", "EndTxn false"]);
    await output.send(BATCH, forever());
    expect(calls.slice(3)).toEqual(["InitProducerId", "AddPartitionsToTxn", "EndTxn false"]);
  });

  it("is retried without the message that the broker rejects permanently", async () => {
    const { output, calls } = outputOn(errors.MESSAGE_TOO_LARGE({ target: "t" }));
    const outcomes = await output.send(BATCH, forever());
    expect(
      outcomes!.map((outcome) => (outcome.type === "failed" ? (outcome.error as MqbError).code : outcome.type)),
    ).toEqual(["MQB_MESSAGE_TOO_LARGE", "accepted"]);
    expect(calls.slice(2)).toEqual(["EndTxn false", "InitProducerId", "AddPartitionsToTxn", "EndTxn true"]);
  });

  it("is left to the next epoch if requests may still be in flight", async () => {
    const { output, calls } = outputOn(errors.CONNECTION_LOST({ target: "t:1", reason: "r" }));
    await output.send(BATCH, forever());
    expect(calls).toEqual(["InitProducerId", "AddPartitionsToTxn"]);
  });

  it("is aborted with a timeout when the output closes", async () => {
    const { output, begun } = outputOn("never");
    const sent = output.send(BATCH, forever());
    await begun;
    await output.close();
    await sent.catch(() => {});
  });

  it("prevents further writes and commits if its result is unknown", async () => {
    const { output, calls } = outputOn(errors.CONNECTION_LOST({ target: "t:1", reason: "r" }), { EndTxn: 47 });
    const lost = { code: "MQB_KAFKA_TRANSACTION_LOST", kind: "connection" };
    const sent = output.send(batchOf([new Message("b")]), forever());
    const queued = expect(output.send(batchOf([new Message("c")]), forever())).rejects.toMatchObject(lost);
    expect(await sent).toMatchObject([{ type: "failed", error: lost }]);
    await queued;
    await expect(output.commitPositions()).rejects.toMatchObject(lost);
    expect(calls).toEqual(["InitProducerId", "AddPartitionsToTxn", "EndTxn true"]);
  });

  it("is not retried after close", async () => {
    const { output, calls } = outputOn("never");
    await output.close();
    await expect(output.send(BATCH, forever())).rejects.toMatchObject({ code: "MQB_CLOSED" });
    await expect(output.commitPositions()).rejects.toMatchObject({ code: "MQB_CLOSED" });
    expect(calls).toEqual([]);
  });

  it("is a configuration error if the broker can never accept it", async () => {
    const { output } = outputOn("never", { InitProducerId: 50 });
    await expect(output.begin()).rejects.toMatchObject({ code: "MQB_INVALID_CONFIG", kind: "config" });
  });
});

it("reports fencing when a broker rejects its epoch", async () => {
  const response = Buffer.alloc(46);
  response.writeInt32BE(1, 0);
  response.writeInt16BE(1, 4);
  response.write("t", 6);
  response.writeInt32BE(1, 7);
  response.writeInt16BE(47, 15);
  const broker = { supports: () => true, ready: () => undefined, raw: async () => response };
  const client = { clock: systemClock, broker: async () => broker };
  const producer = new Producer(client as never, producerOptions(null).options);
  producer.cacheTopic("t", { error: 0, leaders: [1] });
  const identity = { producer: { id: 1n, epoch: 0 }, take: () => 0 };
  const chunk = { partition: 0, body: Buffer.from("x"), codec: 0, positions: [0] };
  const written: unknown[] = [];
  const transaction = { id: "id", identity, addPartitions: async () => {} } as unknown as Transaction;
  await producer.write("t", [chunk], (_, outcome) => written.push(outcome), transaction);
  expect(written).toEqual([{ type: "failed", error: expect.objectContaining({ code: "MQB_KAFKA_FENCED" }) }]);
});
