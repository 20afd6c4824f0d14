// Runs Debezium's embedded engine. With MQB_RECORD=1, it also rewrites fixtures/recorded.json.
import { writeFileSync } from "node:fs";
import { isJsonObject, type JsonObject, parseJson, writeJson } from "@mqb/json";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, createTopic, KAFKA_URL } from "./servers.ts";
import { drain, fixture, type KafkaRecord, RECORDING, type Recording } from "./support.ts";

const DEBEZIUM_URL = process.env["MQB_TEST_DEBEZIUM_URL"] ?? "http://127.0.0.1:28083";
const WAIT = { timeout: 120_000 };
const TEST = { timeout: 300_000 };
/** mqb describes these columns as strings, and writes PostgreSQL's text. */
const TEXT_COLUMNS = ["zoned_clock", "span", "place"];

async function call(path: string, request: object): Promise<unknown> {
  const response = await fetch(`${DEBEZIUM_URL}/${path}`, { method: "POST", body: JSON.stringify(request) });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return await response.json();
}

/** Captures the snapshot of schema.sql and the changes of changes.sql. `before` runs between the two. */
async function capture(before?: (url: string) => Promise<void>) {
  const source = await createDatabase();
  await source.query(fixture("schema.sql"));
  const topic = await createTopic();
  const { hostname, port, username, password } = new URL(source.url);
  const properties = {
    name: source.name,
    "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
    "offset.storage": "org.apache.kafka.connect.storage.MemoryOffsetBackingStore",
    "database.hostname": hostname,
    "database.port": port,
    "database.user": username,
    "database.password": password,
    "database.dbname": source.name,
    "plugin.name": "pgoutput",
    "slot.name": `${source.name}_engine`,
    "topic.prefix": "shop",
    "provide.transaction.metadata": true,
    "heartbeat.interval.ms": 600_000,
    // The settings that the README requires.
    "skipped.operations": "none",
    "interval.handling.mode": "string",
    "key.converter.replace.null.with.default": false,
    "value.converter.replace.null.with.default": false,
    // One topic keeps all records in order.
    transforms: "route",
    "transforms.route.type": "org.apache.kafka.connect.transforms.RegexRouter",
    "transforms.route.regex": ".*",
    "transforms.route.replacement": topic.topic,
  };
  await call("start", { kafka: KAFKA_URL, properties });
  onTestFinished(async () => void (await call("stop", { name: source.name })));
  const records = await topic.follow();
  await arrival(records, '"op":"r"');
  await before?.(source.url);
  await source.change();
  await arrival(records, '"region":"end"');
  return { source, topic, records: [...records] };
}

function arrival(records: readonly KafkaRecord[], text: string): Promise<void> {
  return expect.poll(() => records.some(({ value }) => value?.includes(text)), WAIT).toBe(true);
}

function record(records: readonly KafkaRecord[]): void {
  const schemas: string[] = [];
  const split = (text: string): [number, string] => {
    const [, schema, payload] = /^\{"schema":(.*),"payload":(\{.*\})\}$/.exec(text)!;
    if (!schemas.includes(schema!)) schemas.push(schema!);
    return [schemas.indexOf(schema!), payload!];
  };
  // Every statement has transaction records; two of them are enough.
  const surplus = records.filter(({ value }) => value?.includes("TransactionMetadataValue")).slice(2);
  const kept = records.filter((one) => !surplus.includes(one));
  const parts = kept.map(({ key, value }) => [key, value].map((text) => (text === null ? null : split(text))));
  writeFileSync(RECORDING, `${JSON.stringify({ schemas, records: parts } satisfies Recording, undefined, 2)}\n`);
}

it("makes PostgreSQL equal to the source from the engine's topic", TEST, async () => {
  const { source, topic, records } = await capture();
  if (process.env["MQB_RECORD"]) record(records);
  const target = await createDatabase();
  const input = { kafka: topic.input, middlewares: [{ debezium: {} }] };
  const { error } = await drain({ input, output: { sqlx: { url: target.url } }, batch_size: 1000 });
  expect(error).toBeUndefined();
  expect(await target.rows()).toEqual(await source.rows());
});

it("writes records that Kafka Connect reads as it reads the engine's", TEST, async () => {
  const encoded = await createTopic();
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const copy = async (url: string): Promise<void> => {
    const options = { tables: "*", consume: "capture_all", old_values: true, checkpoint_store: dir.file("state.json") };
    const { error } = await drain({
      input: { postgres_cdc: { url, slot_name: encoded.topic, ...options } },
      output: {
        // The independent client cannot read lz4.
        kafka: { url: KAFKA_URL, topic: encoded.topic, producer_options: [["compression.type", "none"]] },
        middlewares: [{ debezium: { schema: true, types: { bits: "Bits(10)" } } }],
      },
    });
    expect(error).toBeUndefined();
  };
  const { source, records } = await capture(copy);
  await copy(source.url);
  const ours = await encoded.follow();
  await arrival(ours, '"region":"end"');
  // Debezium also writes a tombstone without a key, which a compacted topic rejects.
  const theirs = records.filter(({ key, value }) => (value === null ? key !== null : /"op":"[crudt]"/.test(value)));
  const read = async (all: readonly KafkaRecord[]) => {
    const results = [];
    for (const one of all) {
      const { key, value } = (await call("unwrap", one)) as KafkaRecord;
      const envelope = one.value === null ? undefined : (objectOf(one.value).get("payload") as JsonObject);
      const before = envelope?.get("op") === "u" ? writeJson(envelope.get("before")!).toString() : undefined;
      results.push({ key, value: value && comparable(value), before, types: one.value && typesOf(one.value) });
    }
    return results;
  };
  expect(await read(ours)).toEqual(await read(theirs));
});

function objectOf(text: string): JsonObject {
  const value = parseJson(Buffer.from(text));
  if (!isJsonObject(value)) throw new Error(`not an object: ${text}`);
  return value;
}

/** JSON columns differ in their whitespace. */
function comparable(text: string): Record<string, string> {
  const members = [...objectOf(text)].filter(([name]) => !TEXT_COLUMNS.includes(name));
  return Object.fromEntries(members.map(([name, value]) => [name, `${writeJson(value)}`.replaceAll('": ', '":')]));
}

function typesOf(text: string): string[] {
  type Field = { field: string; type: string; name?: string; items?: Field; fields: Field[] };
  const { schema } = JSON.parse(text) as { schema: Field };
  const typeOf = ({ type, name, items }: Field): string =>
    items ? `${typeOf(items)}[]` : `${type} ${name?.endsWith("Enum") ? undefined : name}`;
  const { fields } = schema.fields.find(({ field }) => field === "after")!;
  return fields.filter(({ field }) => !TEXT_COLUMNS.includes(field)).map((one) => `${one.field} ${typeOf(one)}`);
}
