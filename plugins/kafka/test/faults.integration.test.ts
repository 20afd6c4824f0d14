import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { batchOf, Message, NACK } from "@mqb/core/plugin";
import { describe, expect, it, onTestFinished } from "vitest";
import { committedTotal, deny, produce, withAdmin } from "./admin.ts";
import { AdvertisingProxy, API } from "./advertising-proxy.ts";
import { contextFor, openInput, openOutput, sendAll } from "./open.ts";
import { readAll } from "./records.ts";
import { drain, kafka, startRoute, topicWith } from "./routes.ts";
import { addressOf, KAFKA_URL, withKafka } from "./server.ts";

await withKafka(() => {
  describe("an output", () => {
    it("starts although the first bootstrap address never responds", async () => {
      const silent = createServer((socket) => socket.on("error", () => {}).resume()).listen(0, "127.0.0.1");
      onTestFinished(() => void silent.close());
      await once(silent, "listening");
      const url = `127.0.0.1:${(silent.address() as AddressInfo).port},${KAFKA_URL}`;
      const topic = await topicWith([]);
      // Waiting for the first address would exceed the test's timeout.
      await sendAll({ url, topic, producer_options: [["socket.timeout.ms", "300000"]] }, ["a"]);
      expect(await readAll(topic)).toHaveLength(1);
    });

    it("does not blame the message when a topic rejects all writes", async () => {
      await expect(sendAll({ url: KAFKA_URL, topic: "__consumer_offsets" }, ["a"])).rejects.toMatchObject({
        kind: "connection",
      });
    });

    it("suspends delayed_ack after a failed write", async () => {
      const topic = await topicWith([]);
      const output = await openOutput({ url: KAFKA_URL, topic, delayed_ack: true });
      onTestFinished(() => output.close());
      await deny("WRITE", topic);
      const send = () => output.send(batchOf([new Message("a")]), new AbortController().signal);
      await send();
      await output.flush!();
      expect(await send()).toMatchObject([{ type: "failed", error: { kind: "connection" } }]);
      expect(output.status!()).toMatchObject({ healthy: false, details: { lost: 1 } });
    });

    it("keeps messages at the source while its topic is missing", async () => {
      const [from, to] = [await topicWith([]), await topicWith([])];
      const route = await startRoute({
        input: kafka(from, { group_id: from }),
        output: kafka(to, { create_topic: false }),
      });
      await withAdmin(async (admin) => {
        await admin.deleteTopics({ topics: [to] });
        await expect.poll(() => admin.listTopics()).not.toContain(to);
        // The broker announces a deletion before it applies it, but applies changes in order.
        await topicWith([{ value: "barrier" }]);
      });
      await produce(from, [{ value: "a" }]);
      await expect.poll(() => route.status().reconnects).toBeGreaterThan(0);
      await topicWith([], { topic: to });
      await expect.poll(() => committedTotal(from)).toBe(1);
      expect(await readAll(to)).toHaveLength(1);
    });

    it("with transactions delivers once after a revoked permission is restored", async () => {
      const [from, to] = [await topicWith([{ value: "a" }]), await topicWith([])];
      const allow = await deny("WRITE", to);
      const route = await startRoute({
        input: kafka(from, { group_id: from }),
        output: kafka(to, { transactional_id: to }),
      });
      await expect.poll(() => route.status().reconnects).toBeGreaterThan(0);
      expect(await committedTotal(from)).toBe(0);
      await allow();
      await expect.poll(() => committedTotal(from)).toBe(1);
      await expect.poll(() => readAll(to)).toHaveLength(1);
    });

    it("with transactions does not move the group back when a send is aborted during its commit", async () => {
      const [from, to] = [await topicWith([{ value: "a" }]), await topicWith([])];
      const proxy = await AdvertisingProxy.to(addressOf(KAFKA_URL));
      onTestFinished(() => proxy.close());
      const context = contextFor("output");
      const local = context.local.bind(context);
      const output = await openOutput(
        { url: `127.0.0.1:${proxy.address.port}`, topic: to, transactional_id: to },
        { local },
      );
      const input = await openInput({ url: KAFKA_URL, topic: from, group_id: from }, { local, positions: true });
      const delivery = await input.receive(1, AbortSignal.timeout(30_000));
      const timeout = new AbortController();
      proxy.onRequest = (api) => api === API.END_TXN && timeout.abort();
      await output.send(delivery.batch, timeout.signal);
      // The route no longer waits for the result, so it nacks.
      await delivery.commit([NACK]);
      await input.close();
      await output.close();
      await drain(kafka(from, { group_id: from }), { output: kafka(to, { transactional_id: to }) });
      expect(await readAll(to)).toHaveLength(1);
    });
  });
});
