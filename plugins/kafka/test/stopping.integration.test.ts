import { setTimeout as pause } from "node:timers/promises";
import { createBridge, createRegistry, type Handler } from "@mqb/core";
import { describeError } from "@mqb/core/plugin";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { committedTotal, createTopic, produce } from "./admin.ts";
import { drain, kafka, texts, topicWith } from "./routes.ts";
import { freshName, KAFKA_URL, withKafka } from "./server.ts";

const COUNT = 400;
const STOP_AFTER = 40;

await withKafka(() => {
  describe("a route that is stopped in the middle of a batch", () => {
    it("commits the handled messages, starts no other, and leaves them for the next run", async () => {
      const topic = freshName();
      await createTopic(topic);
      await produce(
        topic,
        Array.from({ length: COUNT }, (_, n) => ({ value: `${n}` })),
      );
      const all = Array.from({ length: COUNT }, (_, n) => n);

      expect(await run(topic, STOP_AFTER)).toEqual({ handled: STOP_AFTER, sent: all.slice(0, STOP_AFTER) });
      expect(await committedTotal(topic)).toBe(STOP_AFTER);
      expect(await run(topic)).toEqual({ handled: COUNT - STOP_AFTER, sent: all.slice(STOP_AFTER) });
    });

    it("writes each record once and in order with transactions, although the handler is retried", async () => {
      const values = Array.from({ length: 60 }, (_, n) => `${n}`);
      const [topic, target] = [await topicWith(values.map((value) => ({ value }))), await topicWith([])];
      const config = {
        exit_on_empty: true,
        startup_timeout_ms: 60_000,
        input: kafka(topic, { group_id: topic }),
        output: kafka(target, { transactional_id: topic }),
      };
      const failsOnce = new Set(["5", "25", "45"]);

      // The first run stops at a record that has just failed.
      for (const committed of [25, 60]) {
        const handler: Handler = async (message) => {
          if (!failsOnce.delete(message.text())) return message;
          if (message.text() === "25") void route.stop({ graceMs: 60_000 });
          throw new Error("busy");
        };
        const route = createBridge({ registry: createRegistry([plugin]) }).route("r", { ...config, handler });
        await route.start();
        await route.done;
        await expect.poll(() => committedTotal(topic)).toBe(committed);
      }
      expect(texts(await drain(kafka(target, { group_id: target })))).toEqual(values);
    });
  });
});

/** Drains the topic, or stops during the handler call number `stopAfter`. */
async function run(topic: string, stopAfter?: number) {
  const sink = new CollectingPublisher();
  const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: () => sink } })]);
  const config = {
    startup_timeout_ms: 60_000,
    exit_on_empty: stopAfter === undefined,
    input: { kafka: { url: KAFKA_URL, topic, group_id: topic, consumer_options: [["fetch.wait.max.ms", "50"]] } },
    output: { sink: {} },
  };
  let handled = 0;
  const handler: Handler = async (message) => {
    handled += 1;
    if (handled === stopAfter) void route.stop({ graceMs: 60_000 });
    if (stopAfter !== undefined) await pause(5);
    return message;
  };
  const route = createBridge({ registry }).route("r", { ...config, handler });
  await route.start();
  const { outcome, error } = await route.done;
  expect(outcome, describeError(error)).toBe(stopAfter === undefined ? "completed" : "stopped");
  return { handled, sent: sink.messages.map((message) => Number(message.text())) };
}
