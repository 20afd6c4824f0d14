import { ACK, NACK, type OpenContext } from "@mqb/core/plugin";
import { messageBatch, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { memory } from "../../src/memory/definition.ts";
import { NEVER, TestBridge } from "../setup.ts";

/** Opens the endpoint itself, because a nested input keeps no order. */
async function openInput(context: OpenContext) {
  const parsed = await memory.schema["~standard"].validate({ topic: "t", enable_nack: true });
  if (parsed.issues) throw new Error(JSON.stringify(parsed.issues));
  return await memory.input!.open(parsed.value, context);
}

it("redelivers nacked messages in order, before newer ones", async () => {
  const bridge = new TestBridge();
  const consumer = await bridge.consumer({ memory: { topic: "t", enable_nack: true } });
  const publisher = await bridge.publisher({ memory: { topic: "t" } });
  await publisher.send(messageBatch(4), NEVER);
  await publisher.send(messageBatch(2, { from: 4 }), NEVER);
  const first = await consumer.receive(4, NEVER);
  await first.commit([NACK, ACK, NACK, ACK]);
  expect(texts((await consumer.receive(10, NEVER)).batch)).toEqual(["message 0", "message 2"]);
  expect(texts((await consumer.receive(10, NEVER)).batch)).toEqual(["message 4", "message 5"]);
});

it("does not let a message that always fails block the others", async () => {
  const bridge = new TestBridge();
  const consumer = await bridge.consumer({ memory: { topic: "t", enable_nack: true } });
  const publisher = await bridge.publisher({ memory: { topic: "t" } });
  await publisher.send(messageBatch(2), NEVER);
  const seen: string[] = [];
  for (let i = 0; i < 6; i++) {
    const delivery = await consumer.receive(1, NEVER);
    const [text] = texts(delivery.batch);
    seen.push(text!);
    await delivery.commit(text === "message 0" ? [NACK] : undefined);
  }
  expect(seen).toContain("message 1");
  expect(seen.filter((text) => text === "message 0").length).toBeGreaterThan(3);
});

it("keeps a failing message first if the route keeps an order", async () => {
  const bridge = new TestBridge();
  const context = bridge.context({ keepsOrder: true });
  const consumer = await openInput(context);
  await (await bridge.publisher({ memory: { topic: "t" } })).send(messageBatch(2), NEVER);
  for (let i = 0; i < 6; i++) {
    const delivery = await consumer.receive(1, NEVER);
    expect(texts(delivery.batch)).toEqual(["message 0"]);
    await delivery.commit([NACK]);
  }
});

it("requeues only the unfinished messages of a partly committed batch", async () => {
  const bridge = new TestBridge();
  const consumer = await openInput(bridge.context());
  await (await bridge.publisher({ memory: { topic: "t" } })).send(messageBatch(3), NEVER);
  await (await consumer.receive(3, NEVER)).commitPart!([ACK, undefined, ACK]);
  await consumer.close();

  const next = await openInput(bridge.context());
  expect(texts((await next.receive(3, NEVER)).batch)).toEqual(["message 1"]);
});

it("does not merge requeued messages, preserving their nack count", async () => {
  const bridge = new TestBridge();
  const consumer = await bridge.consumer({ memory: { topic: "t", enable_nack: true } });
  const publisher = await bridge.publisher({ memory: { topic: "t" } });
  await publisher.send(messageBatch(1), NEVER);
  for (let i = 0; i < 2; i++) await (await consumer.receive(10, NEVER)).commit([NACK]);
  const last = await consumer.receive(10, NEVER);
  await publisher.send(messageBatch(1, { from: 1 }), NEVER);
  await last.commit([NACK]);
  await publisher.send(messageBatch(1, { from: 2 }), NEVER);
  const batches = [
    await consumer.receive(10, NEVER),
    await consumer.receive(10, NEVER),
    await consumer.receive(10, NEVER),
  ];
  expect(batches.map(({ batch }) => texts(batch))).toEqual([["message 1"], ["message 0"], ["message 2"]]);
});

it("requeues into a full topic without blocking", async () => {
  const bridge = new TestBridge();
  const consumer = await bridge.consumer({ memory: { topic: "t", enable_nack: true } });
  const publisher = await bridge.publisher({ memory: { topic: "t", capacity: 1 } });
  await publisher.send(messageBatch(1), NEVER);
  const delivery = await consumer.receive(1, NEVER);
  await publisher.send(messageBatch(1, { from: 1 }), NEVER);
  await delivery.commit([NACK]);
  expect(texts((await consumer.receive(1, NEVER)).batch)).toEqual(["message 0"]);
});

it("does not requeue a nacked message without `enable_nack`", async () => {
  const bridge = new TestBridge();
  const consumer = await bridge.consumer({ memory: { topic: "t" } });
  const publisher = await bridge.publisher({ memory: { topic: "t" } });
  await publisher.send(messageBatch(3), NEVER);
  await (await consumer.receive(3, NEVER)).commit([NACK, ACK, NACK]);
  expect(consumer.status?.()).toMatchObject({ pending: 0 });
});

it("requeues unsettled batches when the consumer closes", async () => {
  const bridge = new TestBridge();
  const publisher = await bridge.publisher({ memory: { topic: "t" } });
  for (const from of [0, 100, 200]) await publisher.send(messageBatch(100, { from }), NEVER);
  const consumer = await bridge.consumer({ memory: { topic: "t", enable_nack: true } });
  const deliveries = [await consumer.receive(100, NEVER), await consumer.receive(100, NEVER)];
  await deliveries[0]!.commit();
  await consumer.close();
  await expect(deliveries[1]!.commit()).rejects.toMatchObject({ code: "MQB_CLOSED" });
  const next = await bridge.consumer({ memory: { topic: "t", enable_nack: true } });
  expect(texts((await next.receive(100, NEVER)).batch)[0]).toBe("message 100");
  expect(texts((await next.receive(100, NEVER)).batch)[0]).toBe("message 200");
});

it("delivers a nacked message to a waiting consumer", async () => {
  const bridge = new TestBridge();
  const consumer = await bridge.consumer({ memory: { topic: "t", enable_nack: true } });
  const other = await bridge.consumer({ memory: { topic: "t", enable_nack: true } });
  const publisher = await bridge.publisher({ memory: { topic: "t" } });
  await publisher.send(messageBatch(1), NEVER);
  const delivery = await consumer.receive(1, NEVER);
  const waiting = other.receive(1, NEVER);
  await delivery.commit([NACK]);
  expect(texts((await waiting).batch)).toEqual(["message 0"]);
});

it("rejects a wrong number of dispositions", async () => {
  const bridge = new TestBridge();
  const consumer = await bridge.consumer({ memory: { topic: "t" } });
  const publisher = await bridge.publisher({ memory: { topic: "t" } });
  await publisher.send(messageBatch(3), NEVER);
  await expect((await consumer.receive(3, NEVER)).commit([ACK])).rejects.toThrow("1 dispositions for a batch of 3");
});
