import { setTimeout } from "node:timers/promises";
import { FaultProxy } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { committedTotal, produce } from "./admin.ts";
import { AdvertisingProxy } from "./advertising-proxy.ts";
import { SECURED, tokenEndpoint } from "./oauth.ts";
import { openInput } from "./open.ts";
import { kafka, startRoute, texts, topicWith } from "./routes.ts";
import { addressOf, KAFKA_URL, withKafka } from "./server.ts";

await withKafka(() => {
  describe("sessions", { timeout: 180_000 }, () => {
    it("a drain waits for the session of a killed member to expire", async () => {
      const topic = await topicWith([{ value: "a" }]);
      const proxy = await AdvertisingProxy.to(addressOf(KAFKA_URL));
      const faults = await FaultProxy.to(proxy.address);
      proxy.advertise(faults.address.port);
      const killed = await openInput({ url: `127.0.0.1:${faults.address.port}`, topic, group_id: topic });
      await killed.receive(1, AbortSignal.timeout(30_000));
      await faults[Symbol.asyncDispose]();
      proxy.close();
      await killed.close();
      const input = await openInput({ url: KAFKA_URL, topic, group_id: topic }, { drain: {} });
      onTestFinished(() => input.close());
      expect(texts((await input.receive(1, AbortSignal.timeout(120_000))).batch)).toEqual(["a"]);
    });

    it("a member without partitions stays healthy", async () => {
      const topic = await topicWith([]);
      const members = await Promise.all([1, 2].map(() => openInput({ url: KAFKA_URL, topic, group_id: topic })));
      // Longer than an input waits for a partition leader.
      await setTimeout(40_000);
      expect(members.map((member) => member.status!().healthy)).toEqual([true, true]);
      await Promise.all(members.map((member) => member.close()));
    });

    it("a transactional route outlives its OAuth tokens without reconnecting", async () => {
      const { oauth2 } = await tokenEndpoint(15);
      const [from, to] = [await topicWith([]), await topicWith([])];
      const route = await startRoute({
        input: kafka(from, { ...SECURED, oauth2, group_id: from }),
        output: kafka(to, { ...SECURED, oauth2, transactional_id: to }),
      });
      for (const [n, idleMs] of [0, 6000, 16_000].entries()) {
        await setTimeout(idleMs);
        await produce(from, [{ value: "a" }]);
        await expect.poll(() => committedTotal(from)).toBe(n + 1);
      }
      expect(route.status().reconnects).toBe(0);
    });
  });
});
