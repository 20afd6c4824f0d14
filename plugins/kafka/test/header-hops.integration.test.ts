import { createBridge, createRegistry } from "@mqb/core";
import { describeError } from "@mqb/core/plugin";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";
import { createTopic } from "./admin.ts";
import { produceRaw } from "./raw-batches.ts";
import { readAll } from "./records.ts";
import { freshName, KAFKA_URL, withKafka } from "./server.ts";

/** Binary, null and repeated headers. */
const HEADERS: readonly (readonly [string, Buffer | null])[] = [
  ["trace", Buffer.from("abc")],
  ["sig", Buffer.of(0, 255, 128)],
  ["tag", Buffer.from("a")],
  ["tag", Buffer.from("b")],
  ["nul", null],
];

async function topicWithHeaders(): Promise<string> {
  const topic = freshName();
  await createTopic(topic);
  await produceRaw(topic, 0, [{ key: Buffer.from("k"), value: Buffer.from("v"), headers: HEADERS }]);
  return topic;
}

async function copy(input: object, output: object): Promise<void> {
  const registry = createRegistry([plugin, file, standard]);
  const config = { exit_on_empty: true, startup_timeout_ms: 60_000, input, output };
  const route = createBridge({ registry }).route("r", config as never);
  await route.start();
  const { outcome, error } = await route.done;
  expect(outcome, describeError(error)).toBe("completed");
}

const reading = (topic: string): object => ({ kafka: { url: KAFKA_URL, topic, group_id: topic } });

async function headersIn(topic: string): Promise<object> {
  const [record] = await readAll(topic);
  const { "mq_bridge.message_id": _, ...headers } = record!.message.headers!;
  return headers;
}

/** As the other client reads them. */
const AS_READ = {
  trace: Buffer.from("abc"),
  sig: Buffer.of(0, 255, 128),
  tag: [Buffer.from("a"), Buffer.from("b")],
  nul: null,
};

await withKafka(() => {
  it("binary, null and repeated headers survive a copy to another topic", async () => {
    const [from, to] = [await topicWithHeaders(), freshName()];
    await copy(reading(from), { kafka: { url: KAFKA_URL, topic: to } });
    const headers = await headersIn(to);
    expect(headers).toEqual(AS_READ);
    expect(Object.keys(headers)).toEqual(["trace", "sig", "tag", "nul"]);
  });

  it("headers do not grow from topic to topic", async () => {
    const topics = [await topicWithHeaders(), freshName(), freshName(), freshName()];
    for (const [n, to] of topics.slice(1).entries())
      await copy(reading(topics[n]!), { kafka: { url: KAFKA_URL, topic: to } });
    const [record] = await readAll(topics[3]!);
    const { "mq_bridge.message_id": ids, ...headers } = record!.message.headers!;
    expect(headers).toEqual(AS_READ);
    expect(`${ids}`).toMatch(/^[0-9a-f]{32}$/);
  });

  it.each([true, false])("a repeated id header is reduced to the first, with id_header: %s", async (id_header) => {
    const [from, to] = [freshName(), freshName()];
    const ids = ["a".repeat(32), "b".repeat(32)];
    await createTopic(from);
    const headers = ids.map((id) => ["mq_bridge.message_id", Buffer.from(id)] as const);
    await produceRaw(from, 0, [{ key: null, value: Buffer.from("v"), headers }]);

    await copy(reading(from), { kafka: { url: KAFKA_URL, topic: to, partitions: 1, id_header } });
    const [record] = await readAll(to);
    expect(record!.message.headers).toEqual({ "mq_bridge.message_id": Buffer.from(ids[0]!) });
  });

  it("binary, null and repeated headers survive a copy through a file", async () => {
    await using dir = await TempDir.create();
    const [from, to] = [await topicWithHeaders(), freshName()];
    const path = dir.file("messages.jsonl");
    await copy(reading(from), { file: { path, format: "normal" } });
    expect(await dir.read("messages.jsonl")).toContain('[\\"sig\\",{\\"b64\\":\\"AP+A\\"}]');
    await copy({ file: { path, format: "normal" } }, { kafka: { url: KAFKA_URL, topic: to } });
    expect(await headersIn(to)).toEqual(AS_READ);
  });
});
