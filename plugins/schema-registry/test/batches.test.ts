import { batchOf, Message, type MessageBatch, type Publisher, systemClock } from "@mqb/core";
import { avroSchemaOf, joinBatches } from "@mqb/sdk/unstable";
import { fakeContext, httpStub, integer, randomFrom } from "@mqb/testkit";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import type { SchemaRegistryConfig } from "../src/index.ts";
import { output } from "../src/middleware.ts";
import { NEVER } from "./support.ts";

/** By id, which is also the subject. */
const SCHEMAS = ["", '{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}', '"boolean"'];

const registry = await httpStub(({ path }) => {
  const id = Number(/\/(?:ids|subjects)\/(\d)/.exec(path)?.[1] ?? 1);
  return { json: { id, schema: SCHEMAS[id] } };
});
afterAll(() => registry[Symbol.asyncDispose]());

/** Returns the batch that reaches the sink, and the indices of the messages that fail. */
async function convert(config: Partial<SchemaRegistryConfig>, batch: MessageBatch) {
  const sent: MessageBatch[] = [];
  const sink: Publisher = { send: async (converted) => void sent.push(converted), close: async () => {} };
  const context = fakeContext({ side: "output", clock: systemClock });
  const publisher = await output(sink, schema.parse({ url: registry.url, proxy: "none", ...config }), context);
  onTestFinished(() => publisher.close());

  const outcomes = (await publisher.send(batch, NEVER)) ?? [];
  return { batch: sent[0]!, failed: outcomes.flatMap(({ type }, index) => (type === "failed" ? [index] : [])) };
}

const messageOf = (hex: string): Message => new Message(Buffer.from(hex, "hex"));
const hexOf = ({ payload }: Message): string => Buffer.from(payload).toString("hex");

it.each([1, 2, 3, 4, 5])("keeps the order of mixed schemas, tombstones and failures (seed %i)", async (seed) => {
  const random = randomFrom(seed);
  const cases = [
    { hex: "00000000010a", json: '{"a":5}', avro: SCHEMAS[1], type: "R" },
    { hex: "000000000201", json: "true", avro: SCHEMAS[2], type: undefined },
    { hex: "", json: "", avro: undefined, type: undefined },
    { hex: "00000000010202", json: undefined },
    { hex: "ff", json: undefined },
  ];
  const rows = Array.from({ length: 40 }, () => cases[integer(random, 0, cases.length - 1)]!);
  const messages = rows.map(({ hex }) => messageOf(hex));

  const { batch, failed } = await convert({ mode: "decode" }, batchOf(messages));

  expect(failed).toEqual(rows.flatMap(({ json }, index) => (json === undefined ? [index] : [])));
  expect(
    Array.from(batch, (message) => ({
      id: message.id,
      json: message.text(),
      avro: avroSchemaOf(message.payload),
      type: message.metadata.get("mqb.schema.type"),
    })),
  ).toEqual(
    rows.flatMap(({ json, avro, type }, index) =>
      json === undefined ? [] : { id: messages[index]!.id, json, avro, type },
    ),
  );
  const { starts } = batch.unsafeSlab!;
  expect(starts).toEqual(starts.toSorted());
});

it("keeps the original bytes of payloads whose batches were joined", async () => {
  // The integer 1, in two bytes instead of one.
  const padded = "00000000018200";
  const decode = async () => (await convert({ mode: "decode" }, batchOf([messageOf(padded)]))).batch;

  const { batch } = await convert({ schema_id: 1 }, joinBatches([await decode(), await decode()]));

  expect(Array.from(batch, hexOf)).toEqual([padded, padded]);
});

it("keeps the order of messages that are encoded with several schemas", async () => {
  const subjects = ["1", "2", "1", "2", "2", "1"];
  const payloads = ['{"a":1}', "true", "", "7", "false", '{"a":2}'];
  const messages = payloads.map((payload, index) => new Message(payload, { subject: subjects[index]! }));

  const { batch, failed } = await convert({ subject: "${metadata:subject}" }, batchOf(messages));

  expect(failed).toEqual([3]);
  expect(Array.from(batch, hexOf)).toEqual(["000000000102", "000000000201", "", "000000000200", "000000000104"]);
  expect([...batch.unsafeSlab!.starts]).toEqual([0, 6, 12, 12, 18]);
});

it("gives a part of a decoded payload no schema", async () => {
  const { batch } = await convert({ mode: "decode" }, batchOf([messageOf("00000000010a")]));

  expect(avroSchemaOf(batch.payload(0).subarray(1))).toBeUndefined();
});
