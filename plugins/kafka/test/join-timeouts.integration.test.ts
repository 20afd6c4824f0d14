import { codeOf, kindOf } from "@mqb/core/plugin";
import { eventually } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { KafkaOptions } from "../src/index.ts";
import { createTopic, produce } from "./admin.ts";
import { AdvertisingProxy, API } from "./advertising-proxy.ts";
import { openInput } from "./open.ts";
import { addressOf, freshName, KAFKA_URL, withKafka } from "./server.ts";

const ALWAYS = 1000;

/** A stall exceeds these timeouts, so the tests that wait for them run only nightly. */
const SHORT_TIMEOUTS: KafkaOptions["consumer_options"] = [
  ["socket.timeout.ms", "500"],
  ["session.timeout.ms", "2000"],
  ["heartbeat.interval.ms", "200"],
  ["max.poll.interval.ms", "5000"],
  ["fetch.wait.max.ms", "50"],
];
const NIGHTLY = process.env["MQB_TEST_NIGHTLY"];

async function behindProxy(
  consumer_options: KafkaOptions["consumer_options"] = [],
): Promise<{ readonly proxy: AdvertisingProxy; readonly input: KafkaOptions }> {
  const topic = freshName();
  await createTopic(topic);
  await produce(topic, [{ value: "a" }]);
  const proxy = await AdvertisingProxy.to(addressOf(KAFKA_URL));
  return {
    proxy,
    input: { url: `${proxy.address.host}:${proxy.address.port}`, topic, group_id: topic, consumer_options },
  };
}

await withKafka(() => {
  describe("a join without a response", () => {
    it.runIf(NIGHTLY)("is retried on a new connection after the session timeout", async () => {
      const { proxy, input } = await behindProxy(SHORT_TIMEOUTS);
      proxy.dropResponses(API.JOIN_GROUP, 1, "silent");
      const consumer = await openInput(input);
      const { batch } = await consumer.receive(1, AbortSignal.timeout(30_000));
      expect(batch.at(0).text()).toBe("a");
      expect(proxy.remainingDrops(API.JOIN_GROUP)).toBe(0);
      await consumer.close();
      proxy.close();
    });

    it.runIf(NIGHTLY)("fails after the rebalance timeout", async () => {
      const { proxy, input } = await behindProxy(SHORT_TIMEOUTS);
      proxy.dropResponses(API.JOIN_GROUP, ALWAYS, "silent");
      const consumer = await openInput(input);
      const error = await consumer.receive(1, AbortSignal.timeout(40_000)).catch((thrown: unknown) => thrown);
      expect(codeOf(error)).toBe("MQB_KAFKA_REQUEST_FAILED");
      expect(kindOf(error, "retryable")).toBe("connection");
      expect(consumer.status!()).toMatchObject({ healthy: false });
      await consumer.close();
      proxy.close();
    });

    it("delays a drain by at most MQ_BRIDGE_DRAIN_JOIN_TIMEOUT_MS", async () => {
      const { proxy, input } = await behindProxy();
      proxy.dropResponses(API.JOIN_GROUP, ALWAYS, "silent");
      process.env["MQ_BRIDGE_DRAIN_JOIN_TIMEOUT_MS"] = "300";
      try {
        const consumer = await openInput(input, { drain: {} });
        const received = consumer.receive(1, AbortSignal.timeout(60_000));
        await expect(received).rejects.toMatchObject({
          code: "MQB_UNAVAILABLE",
          message: expect.stringContaining("not within 300 ms"),
        });
        await consumer.close();
      } finally {
        delete process.env["MQ_BRIDGE_DRAIN_JOIN_TIMEOUT_MS"];
        proxy.close();
      }
    });

    it("does not block closing the input", async () => {
      const { proxy, input } = await behindProxy();
      proxy.dropResponses(API.JOIN_GROUP, ALWAYS, "silent");
      const consumer = await openInput(input);
      await eventually(() => (proxy.requestCounts.get(API.JOIN_GROUP) ?? 0) > 0, "a join");
      await consumer.close();
      expect(consumer.status!().healthy).toBe(false);
      proxy.close();
    });
  });
});
