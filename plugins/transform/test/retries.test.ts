import { createBridge, createRegistry, silentLogger } from "@mqb/core";
import { ACCEPTED, batchOf, failed, Message, type MessageBatch } from "@mqb/sdk";
import standard from "@mqb/standard";
import { fakePlugin } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import transform from "../src/index.ts";

it("sends only the failed part of a split message again", async () => {
  const sent: string[] = [];
  let writes = 0;
  const send = async (batch: MessageBatch) =>
    Array.from(batch, (message) => {
      if (++writes === 2) return failed(new Error("HTTP 500"));
      sent.push(message.text());
      return ACCEPTED;
    });
  const sink = fakePlugin({ sink: { publisher: { send, close: async () => {} } } });
  const bridge = createBridge({ registry: createRegistry([standard, transform, sink]), log: silentLogger });
  onTestFinished(async () => void (await bridge.stop()));

  const input = { memory: { topic: "in", enable_nack: true } };
  const output = { sink: {}, middlewares: [{ split: {} }] };
  await bridge.route<unknown>("r", { input, output, reconnect_interval_ms: 0 }).start();
  await (await bridge.openPublisher(input)).send(batchOf([new Message("[1,2,3]")]), AbortSignal.timeout(10_000));

  await expect.poll(() => sent).toEqual(["1", "3", "2"]);
});
