import { ACK, NACK, Session } from "@mqb/core/plugin";
import { CollectingPublisher, emptyAtEnd, recordingLogger } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { addPartitions, committedTotal, produce } from "./admin.ts";
import { AdvertisingProxy, API } from "./advertising-proxy.ts";
import { openInput, receiveAll } from "./open.ts";
import { readAll } from "./records.ts";
import { drain, kafka, startRoute, texts, topicWith } from "./routes.ts";
import { addressOf, freshName, KAFKA_URL, withKafka } from "./server.ts";

const DISCOVERY = { consumer_options: [["topic.metadata.refresh.interval.ms", "1000"]] as [string, string][] };
const signal = (): AbortSignal => AbortSignal.timeout(30_000);

/** An input that has prefetched ten responses for each of three partitions. Values are the partition and the offset. */
async function afterTrickle() {
  const topic = await topicWith([], { numPartitions: 3 });
  const input = await openInput({
    url: KAFKA_URL,
    topic,
    group_id: topic,
    consumer_options: [["fetch.wait.max.ms", "10000"]],
  });
  onTestFinished(() => input.close());
  for (let n = 0; n < 10; n++) {
    await produce(
      topic,
      [0, 1, 2].map((partition) => ({ partition, key: `${partition}${n}`, value: `${partition}${n}` })),
    );
    await expect.poll(() => input.status!().pending).toBe(3 * (n + 1));
  }
  return { topic, input };
}

await withKafka(() => {
  describe("under live traffic, an input", () => {
    it("fills a batch from all queued responses, and redelivers only the partition of a nack", async () => {
      const { topic, input } = await afterTrickle();
      const delivery = await input.receive(100, signal()).catch(emptyAtEnd);
      const values = texts(delivery.batch);
      expect(values.map(Number)).toEqual([...Array(30).keys()]);
      expect(Array.from(delivery.batch, ({ metadata }) => metadata.get("mqb.kafka.key"))).toEqual(values);
      await delivery.commit(values.map((value) => (value === "18" ? NACK : ACK)));
      await expect.poll(() => committedTotal(topic)).toBe(28);
      await produce(topic, [{ partition: 1, value: "new" }]);
      expect(texts((await input.receive(100, signal()).catch(emptyAtEnd)).batch).slice(0, 2)).toEqual(["18", "19"]);
    });

    it("rotates through its partitions", async () => {
      const { input } = await afterTrickle();
      const batches: string[] = [];
      for (let n = 0; n < 4; n++)
        batches.push(texts((await input.receive(2, signal()).catch(emptyAtEnd)).batch).join());
      expect(batches).toEqual(["00,01", "10,11", "20,21", "02,03"]);
    });

    it("ends a drain at the offsets it found at the start", async () => {
      const topic = await topicWith([{ value: "a" }]);
      const sink = new CollectingPublisher();
      sink.stall();
      const route = await startRoute({ exit_on_empty: true, input: kafka(topic, { group_id: topic }) }, sink);
      await expect.poll(() => sink.inFlight).toBe(1);
      await produce(topic, [{ value: "b" }]);
      await expect.poll(() => route.status().input?.pending).toBe(2);
      expect(route.status().input?.capacity).toBeUndefined();
      sink.release();
      await route.done;
      expect(texts(sink.messages)).toEqual(["a"]);
    });
  });

  describe("the start position", () => {
    const base = Date.now() - 60_000;
    const records = [..."abc"].map((value, n) => ({ value, timestamp: `${base + n}` }));

    it.each([
      ["the beginning in a drain without a group", {}, "abc"],
      ["the end", { start_from: "latest" }, ""],
      ["an ISO time", { start_from: new Date(base + 1).toISOString() }, "bc"],
      ["epoch milliseconds", { start_from: base + 2 }, "c"],
      ["a time after the last record", { start_from: base + 3 }, ""],
    ])("can be %s", async (_, options, expected) => {
      expect(texts(await drain(kafka(await topicWith(records), options))).join("")).toBe(expected);
    });

    it("can be the beginning for a subscriber", async () => {
      const topic = await topicWith(records);
      expect(texts(await receiveAll({ url: KAFKA_URL, topic, start_from: "earliest" }, 3))).toEqual([..."abc"]);
    });

    it("yields to committed offsets", async () => {
      const topic = await topicWith(records);
      await receiveAll({ url: KAFKA_URL, topic, group_id: topic }, 1);
      await expect.poll(() => committedTotal(topic)).toBe(1);
      expect(texts(await drain(kafka(topic, { group_id: topic, start_from: "latest" })))).toEqual([..."bc"]);
    });

    it.each([
      ["the end", "latest", 3],
      ["a time", base + 1, 1],
    ])("is committed before a new group is joined, if it is %s", async (_, start_from, offset) => {
      const topic = await topicWith(records);
      const proxy = await AdvertisingProxy.to(addressOf(KAFKA_URL));
      onTestFinished(() => proxy.close());
      proxy.dropResponses(API.JOIN_GROUP, Infinity, "silent");

      const url = `${proxy.address.host}:${proxy.address.port}`;
      const input = await openInput({ url, topic, group_id: topic, start_from });
      onTestFinished(() => input.close());
      expect(await committedTotal(topic)).toBe(offset);
    });

    it("is committed at the assignment if the group has members that read other topics", async () => {
      const group = { url: KAFKA_URL, group_id: freshName() };
      const other = await openInput({ ...group, topic: await topicWith([]) });
      onTestFinished(() => other.close());
      await expect.poll(() => other.status!().pending).toBe(0);

      const input = await openInput({ ...group, topic: await topicWith(records), start_from: base + 1 });
      onTestFinished(() => input.close());
      await expect.poll(() => committedTotal(group.group_id)).toBe(1);
    });

    it("is the beginning in a partition added after a subscriber started", async () => {
      const topic = await topicWith(records);
      const session = new Session();
      await (await openInput({ url: KAFKA_URL, topic }, { session })).close();
      await addPartitions(topic, 2);
      await produce(topic, [{ partition: 1, value: "before discovery" }]);
      const input = await openInput({ url: KAFKA_URL, topic }, { session });
      onTestFinished(() => input.close());
      await produce(topic, [{ partition: 1, value: "after discovery" }]);
      expect(texts((await input.receive(1, signal()).catch(emptyAtEnd)).batch)).toEqual(["before discovery"]);
    });
  });

  it.each([
    ["a service", {}, {}, "connection"],
    ["a drain", {}, { drain: {} }, "config"],
    ["a peek", { peek: true }, {}, "config"],
  ])("classifies the missing topic of %s", async (_, options, context, kind) => {
    const opening = openInput({ url: KAFKA_URL, topic: freshName(), ...options }, context);
    await expect(opening).rejects.toMatchObject({ code: "MQB_KAFKA_NO_TOPIC", kind });
  });

  it("reads a topic that it has waited for from its beginning, although a subscriber starts at the end", async () => {
    const [topic, sink, log] = [freshName(), new CollectingPublisher(), recordingLogger()];
    const starting = startRoute({ input: kafka(topic), startup_timeout_ms: 120_000 }, sink, { log });
    await expect.poll(() => log.text()).toContain("has no topic");

    await topicWith([{ value: "a" }, { value: "b" }], { topic });
    await starting;
    await expect.poll(() => texts(sink.messages).sort()).toEqual(["a", "b"]);
  });

  describe("a topic pattern", () => {
    it("reads topics created later from their beginning", async () => {
      const stem = freshName();
      const sink = new CollectingPublisher();
      const route = await startRoute({ input: kafka(`^${stem}-[ab]$`, DISCOVERY) }, sink);
      expect(route.status().attention?.reason).toBe("source_missing");

      for (const value of "acb") await topicWith([{ value }], { topic: `${stem}-${value}` });
      await expect.poll(() => texts(sink.messages).sort()).toEqual(["a", "b"]);
      expect(route.status().input?.isMissing).toBeUndefined();
    });

    it("excludes internal topics and the route's own output", async () => {
      const from = await topicWith([{ value: "in" }]);
      const to = await topicWith([{ value: "out" }], { topic: `${from}-out` });
      await drain(kafka([`^${from}`, "^__"]), { output: kafka(to) });
      expect((await readAll(to)).map(({ message }) => `${message.value}`)).toEqual(["out", "in"]);
    });

    it("fails a drain if nothing matches", async () => {
      const opening = openInput({ url: KAFKA_URL, topic: `^${freshName()}` }, { drain: {} });
      await expect(opening).rejects.toMatchObject({ code: "MQB_KAFKA_NO_TOPIC" });
    });
  });

  it("warns once that tombstones become empty payloads", async () => {
    const topic = await topicWith([
      { key: "a", value: null },
      { key: "b", value: null },
    ]);
    const log = recordingLogger();
    const input = await openInput({ url: KAFKA_URL, topic, group_id: topic }, { log });
    for (let n = 0; n < 2; n++) await input.receive(1, signal()).catch(emptyAtEnd);
    await input.close();
    expect(log.entries.filter(({ level }) => level === "warn")).toMatchObject([
      { message: expect.stringContaining("tombstones") },
    ]);
  });
});
