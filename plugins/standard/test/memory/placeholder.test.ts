import { batchOf, createBridge, createRegistry, Message } from "@mqb/core";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";

const bridge = createBridge({ registry: createRegistry([standard]) });

it.each(["ipc://orders-${payload:kind}", "memory://${now:date}", "${env:TOPIC}"])(
  "a placeholder left over in a topic is an error: %s",
  (topic) => {
    const { problems } = bridge.check("r", { input: { static: "x" }, output: { memory: { topic } } });
    expect(problems).toEqual([
      expect.objectContaining({
        level: "error",
        path: ["output", "memory", "topic"],
        message: expect.stringMatching(/\$\{\w+:\w+\}.*not supported/),
      }),
    ]);
  },
);

it("a templated output writes to topics that exist, and an input cannot be a template", async () => {
  const memory = { topic: "orders-${payload:kind}" };
  expect(bridge.check("r", { input: { memory } }).problems).toMatchObject([{ path: ["input", "memory", "topic"] }]);
  const { signal } = new AbortController();
  const consumer = await bridge.openConsumer({ memory: { topic: "orders-a" } });
  const publisher = await bridge.openPublisher({ memory });
  const outcomes = await publisher.send(batchOf([new Message('{"kind":"a"}'), new Message('{"kind":"b"}')]), signal);
  expect(outcomes).toMatchObject([{ type: "accepted" }, { error: { code: "MQB_NOT_FOUND" } }]);
  expect(Array.from((await consumer.receive(5, signal)).batch, (one) => one.text())).toEqual(['{"kind":"a"}']);
  await Promise.all([consumer.close(), publisher.close()]);
});
