import { describeError } from "@mqb/core/plugin";
import { CollectingPublisher, eventually, TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { BrokerConnection } from "../src/client/broker.ts";
import type { KafkaOptions } from "../src/index.ts";
import { METADATA } from "../src/wire/metadata.ts";
import { committedTotal, produce, recreateTopic } from "./admin.ts";
import { openInput } from "./open.ts";
import { drain, kafka, startRoute, texts, topicWith } from "./routes.ts";
import { freshName, KAFKA_URL, withKafka } from "./server.ts";

/** All records have one timestamp, so that only the topic id tells two topics apart. */
const TIMESTAMP = `${Date.now()}`;
const values = (prefix: string, length: number): string[] => Array.from({ length }, (_, n) => `"${prefix}${n}"`);
const records = (list: readonly string[]) => list.map((value) => ({ value, timestamp: TIMESTAMP }));
const [OLD, NEW] = [values("old", 10), values("new", 30)];
const FAST_OPTIONS: [string, string][] = [["fetch.wait.max.ms", "50"]];

async function replace(topic: string): Promise<void> {
  await recreateTopic(topic);
  await produce(topic, records(NEW));
}

/** Holds back all fetches, as if the process were suspended. Resolves, once one waits, with a function that ends this. */
async function suspendFetches(): Promise<() => void> {
  const { raw } = BrokerConnection.prototype;
  let resume = (): void => {};
  const resumed = new Promise<void>((resolve) => {
    resume = resolve;
  });
  let isWaiting = false;
  const spy = vi.spyOn(BrokerConnection.prototype, "raw");
  spy.mockImplementation(async function (this: BrokerConnection, request) {
    if (request.name === "Fetch") {
      isWaiting = true;
      await resumed;
    }
    return raw.call(this, request);
  });
  onTestFinished(() => spy.mockRestore());
  await eventually(() => isWaiting, "the next fetch", 60_000);
  return resume;
}

await withKafka(() => {
  describe("a recreated topic", () => {
    it.each<[string, KafkaOptions]>([
      ["a group", { group_id: freshName() }],
      ["a group that started at the end", { group_id: freshName(), start_from: "latest" }],
      ["a subscriber", {}],
    ])("that has outgrown the position between two fetches is read in full by %s", async (_, options) => {
      const topic = await topicWith([]);
      const sink = new CollectingPublisher();
      await startRoute({ input: kafka(topic, { ...options, consumer_options: FAST_OPTIONS }) }, sink);
      await produce(topic, records(OLD));
      await eventually(() => sink.messages.length === OLD.length, "the old records", 60_000);

      const resume = await suspendFetches();
      await replace(topic);
      resume();

      await eventually(() => texts(sink.messages).includes(NEW.at(-1)!), "the new records", 60_000);
      expect(texts(sink.messages)).toEqual([...OLD, ...NEW]);
      // Deduplication by id would otherwise drop the first ten.
      expect(new Set(sink.messages.map(({ id }) => id)).size).toBe(OLD.length + NEW.length);
    });

    it("is not skipped by a late commit for the deleted one", async () => {
      const topic = await topicWith(records(OLD));
      const options = { url: KAFKA_URL, topic, group_id: topic, consumer_options: FAST_OPTIONS };
      const consumer = await openInput(options);
      onTestFinished(() => consumer.close());
      const delivery = await consumer.receive(OLD.length, AbortSignal.timeout(60_000));

      const resume = await suspendFetches();
      await replace(topic);
      await delivery.commit();
      await eventually(async () => (await committedTotal(topic)) > 0, "the late commit", 60_000);
      await consumer.close();
      resume();

      expect(texts(await drain(kafka(topic, { group_id: topic, start_from: "latest" })))).toEqual(NEW);
    });

    it("fails an output whose part files have the same offsets", async () => {
      await using dir = await TempDir.create();
      const topic = await topicWith(records(OLD));
      const output = { file: { path: dir.file("parts"), format: "raw", name_by: "source_position" } };
      const input = () => kafka(topic, { group_id: freshName() });
      await drain(input(), { output });
      await drain(input(), { output });

      await replace(topic);
      const { outcome, error } = await (await startRoute({ exit_on_empty: true, input: input(), output })).done;
      expect(outcome).toBe("failed");
      expect(describeError(error)).toContain("the topic was recreated");
    });
  });

  it("a broker without topic ids is read by name, and resumes", async () => {
    const topic = await topicWith(records(OLD));
    expect(texts(await drain(kafka(topic, { group_id: topic })))).toEqual(OLD);

    const { supports } = BrokerConnection.prototype;
    const spy = vi.spyOn(BrokerConnection.prototype, "supports");
    spy.mockImplementation(function (this: BrokerConnection, apiKey, version) {
      return apiKey !== METADATA && supports.call(this, apiKey, version);
    });
    onTestFinished(() => spy.mockRestore());
    await produce(topic, records(NEW));
    expect(texts(await drain(kafka(topic, { group_id: topic })))).toEqual(NEW);

    // The offset now has no id, like that of another client.
    spy.mockRestore();
    expect(await drain(kafka(topic, { group_id: topic }))).toEqual([]);
  });
});
