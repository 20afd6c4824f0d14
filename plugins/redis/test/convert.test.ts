import { readFileSync } from "node:fs";
import { batchOf, Message } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import { toFields, toMessage } from "../src/convert.ts";

type Recorded = string | { readonly b64: string };
interface Envelope {
  readonly message_id: string;
  readonly payload?: string;
  readonly payload_base64?: string;
  readonly metadata?: Record<string, string>;
}

function vectors<Fields>(name: string): { message: Envelope; fields: Fields }[] {
  const lines = readFileSync(new URL(`vectors/${name}.jsonl`, import.meta.url), "utf8").trimEnd();
  return lines.split("\n").map((line) => JSON.parse(line));
}

const bytes = (value: Recorded | Buffer) =>
  typeof value === "string" || Buffer.isBuffer(value) ? Buffer.from(value) : Buffer.from(value.b64, "base64");
const payloadOf = (envelope: Envelope) => bytes(envelope.payload ?? { b64: envelope.payload_base64! });
const read = (fields: readonly (Recorded | Buffer)[], id = "1-1", origin = "s") =>
  toMessage({ id, fields: fields.map(bytes) }, origin, false);
const write = (message: Message) => toFields(batchOf([message]), 0).map(bytes);
const pairs = (fields: readonly Buffer[]) =>
  fields.flatMap((name, i) => (i % 2 ? [] : `${name.toString("latin1")}=${fields[i + 1]!.toString("latin1")}`));
const BINARY = Buffer.from([0, 0xff]);

describe("entries recorded from mq-bridge", () => {
  const written = ["505-redis-out-all-rules", "510-redis-out-field-collision"].flatMap(vectors<Recorded[][]>);

  it.each(written)("writes the same fields for $message.message_id, and reads them back", ({ message, fields }) => {
    const metadata = new Map(Object.entries(message.metadata ?? {}));
    const actual = write(new Message(payloadOf(message), metadata, message.message_id));
    const expected = pairs(fields.flat().map(bytes));
    const additions = ["payload", "mqb_message_id"]
      .filter((key) => metadata.has(key))
      .map((key) => `mqb.redis.metadata.${key}=${metadata.get(key)}`);
    if (!metadata.has("mq_bridge.message_id"))
      additions.push(`mq_bridge.message_id=${message.message_id.replaceAll("-", "")}`);
    expect(pairs(actual).slice(0, 2)).toEqual(expected.slice(0, 2));
    expect(pairs(actual).sort()).toEqual([...expected, ...additions].sort());

    const again = read(actual);
    expect(again.id).toBe(message.message_id);
    expect(again.metadata).toEqual(new Map([...metadata].filter(([key]) => !key.startsWith("mqb.src."))));
  });

  it.each(vectors<Recorded[]>("511-redis-in-all-kinds"))("reads $fields", ({ message, fields }) => {
    const actual = read(fields);
    if (fields.includes("payload")) expect(Buffer.from(actual.payload)).toEqual(payloadOf(message));
    else expect(actual.json()).toEqual(message.metadata);
    if (message.message_id !== "<UUID7>") expect(actual.id).toBe(message.message_id);
    const common = [...actual.metadata].filter(([key]) => !key.startsWith("mqb.redis."));
    expect(Object.fromEntries(common)).toEqual(message.metadata ?? {});
  });
});

describe("entries of other clients", () => {
  it.each([
    [["b", "1", "__proto__", ""], '{"b":"1","__proto__":""}'],
    [["image", BINARY], '{"image":{"base64":"AP8="}}'],
    [["k", "1", "k", "2"], '[["k","1"],["k","2"]]'],
    [[BINARY, "v"], '[[{"base64":"AP8="},"v"]]'],
  ])("without a payload field, %j becomes %s", (fields, json) => {
    expect(read(fields).text()).toBe(json);
  });

  it.each([
    [["a", "1", "image", BINARY]],
    [["payload", "\uFEFFbyte order mark"]],
    [["k", "1", "k", "2", BINARY, "v"]],
    [["payload", "first", "payload", "second", "k", "1", "k", BINARY]],
    [["payload", BINARY, "mqb_message_id", "not hex", "mqb.redis.extra_fields", "{"]],
    [["payload", '{"a":"1"}', "mqb.redis.fields_as_payload", "true", "mqb.redis.metadata.x", "1"]],
  ])("a copy of %j has the same fields and the id", (fields) => {
    const message = read(fields);
    const hex = message.id.replaceAll("-", "");
    const expected = [...pairs(fields.map(bytes)), `mqb_message_id=${hex}`, `mq_bridge.message_id=${hex}`];
    expect(pairs(write(message)).sort()).toEqual(expected.sort());
    expect(read(write(message)).payload).toEqual(message.payload);
  });

  it("writes a transformed payload as fields if it still lists fields, and otherwise as a payload", () => {
    const transformed = (payload: string) => pairs(write(read(["a", "1"]).with({ payload: Buffer.from(payload) })));
    const withoutIds = (list: string[]) => list.filter((pair) => !pair.includes("message_id"));
    expect(withoutIds(transformed('{"a":"2"}'))).toEqual(["a=2"]);
    expect(withoutIds(transformed('{"a":2}'))).toEqual(['payload={"a":2}', "a=1"]);
  });

  it("derives an id from the stream, the entry id and the content", () => {
    const [x, y] = [
      ["payload", "x"],
      ["payload", "y"],
    ];
    expect(read(x).id).toBe(read(x).id);
    expect(new Set([read(x), read(y), read(x, "1-2"), read(x, "1-1", "t")].map(({ id }) => id)).size).toBe(4);
  });
});

describe("an entry without a payload field", () => {
  it("does not repeat long or multi-line fields as metadata, which brokers would reject", () => {
    const fields = { level: "error", trace: "a\n\tat b", body: "x".repeat(70_000) };
    const message = read(Object.entries(fields).flat());
    expect(message.json()).toEqual(fields);
    expect([...message.metadata.keys()]).toEqual(["level", "mqb.redis.fields_as_payload"]);
    expect(write(message).slice(0, 6).map(String)).toEqual(Object.entries(fields).flat());
  });
});

it("does not mistake the field names of an entry for those of the previous one", () => {
  const entries = [
    ["é", "1"],
    [Buffer.from([0xe9]), "1"],
    ["a", "1"],
    ["b", "1"],
    ["b", "1", "c", "2"],
    ["b", "1"],
  ];
  expect(entries.map((fields) => read(fields).text())).toEqual([
    '{"é":"1"}',
    '[[{"base64":"6Q=="},"1"]]',
    '{"a":"1"}',
    '{"b":"1"}',
    '{"b":"1","c":"2"}',
    '{"b":"1"}',
  ]);
});
