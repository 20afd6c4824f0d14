import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { eventually } from "@mqb/testkit";
import kafkajs, { type Admin, type ITopicConfig, type Message } from "kafkajs";
import { MongoClient } from "mongodb";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { createShell, ROOT, recipe, serverUrl } from "./shell.ts";

const { Kafka, logLevel, ConfigResourceTypes } = kafkajs;

const command = recipe("connectors/kafka");
const outboxCommand = recipe("routes/outbox");
const NOW = Date.now();

function connect(url: string) {
  const client = new Kafka({ brokers: [url], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
  const admin: Admin = client.admin();
  const producer = client.producer({ idempotent: true, maxInFlightRequests: 1, allowAutoTopicCreation: false });
  beforeAll(async () => void (await Promise.all([admin.connect(), producer.connect()])));
  afterAll(() => Promise.all([admin.disconnect(), producer.disconnect()]));
  // The broker serves a new partition some time after it appears in the metadata.
  const offsetsOf = (topic: string) => vi.waitFor(() => admin.fetchTopicOffsets(topic), { timeout: 60_000 });
  return {
    uri: `kafka://${url}`,
    admin,
    producer,
    async create(topic: string, messages: Message[], config: Partial<ITopicConfig> = {}) {
      await admin.createTopics({ topics: [{ topic, numPartitions: 3, ...config }], waitForLeaders: false });
      await offsetsOf(topic);
      if (messages.length > 0) await producer.send({ topic, messages });
    },
    /** The records by partition and offset. */
    async read(topic: string) {
      const count = (await offsetsOf(topic)).reduce((sum, { high }) => sum + Number(high), 0);
      const records: { partition: number; offset: string; key: Buffer | null; value: Buffer | null }[] = [];
      const consumer = client.consumer({ groupId: randomUUID(), maxWaitTimeInMs: 50 });
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ partition, message: { offset, key, value, timestamp, headers } }) =>
          void records.push({ partition, offset, key, value, ...{ timestamp, headers } }),
      });
      await eventually(() => records.length === count, "the records", 30_000);
      await consumer.disconnect();
      return records.sort((a, b) => a.partition - b.partition);
    },
  };
}

lockServer("kafka-spare");
const first = connect(serverUrl("KAFKA"));
const second = connect(serverUrl("KAFKA_SPARE"));
const postgres = await postgresDatabase();

/** A shell whose commands use unique names for the topics and groups of the recipe. */
async function setUp(variables: Record<string, string> = {}) {
  const id = randomUUID();
  const shell = await createShell({ KAFKA: first.uri, KAFKA2: second.uri, PG: postgres.url, ...variables });
  const own = (text: string): string =>
    text.replace(/(?<=\$KAFKA2?\/\^?|group_id=)(?:orders|events|billing|shop|users)/g, (name) => `${id}-${name}`);
  return {
    shell,
    name: (name: string) => `${id}-${name}`,
    run: (text: string) => shell.run(own(text)),
    succeed: (text: string) => shell.succeed(own(text)),
    start: (text: string) => shell.start(own(text)),
  };
}

const orders = Array.from({ length: 9 }, (_, n) => `{"n":${n},"amount":${n * 25}}`);
const records = orders.map((value, n) => ({ value, key: `k${n}`, partition: n % 3, timestamp: `${NOW + n}` }));

it("prints a topic, its newest records, and what a group has not read", async () => {
  const { shell, name, succeed, start } = await setUp();
  await first.create(name("orders"), records);
  const printed = async (text: string) => (await succeed(command(text))).lines;
  expect((await succeed('mqb copy "$KAFKA/orders" - --drain')).lines.sort()).toEqual(orders);
  expect(await printed("--last 5")).toEqual(orders.slice(4));
  expect((await printed("--filter")).sort()).toEqual(orders.slice(5));
  const following = start('mqb copy "$KAFKA/orders" -');
  await eventually(() => following.stdout.split("\n").length > orders.length, "the existing records", 30_000);

  await succeed(`mqb copy "$KAFKA/orders?source_metadata=true" 'orders.jsonl?format=normal' --drain`);
  const envelope: unknown = JSON.parse((await shell.dir.read("orders.jsonl")).split("\n")[0]!);
  expect(envelope).toMatchObject({ metadata: { "mqb.kafka.offset": "0", "mqb.kafka.key": expect.any(String) } });

  const groupId = name("billing");
  expect((await succeed('mqb copy "$KAFKA/orders?group_id=billing" billing.jsonl --drain')).stderr).toContain(
    `commits the offsets of group "${groupId}"`,
  );
  expect((await shell.dir.read("billing.jsonl")).trim().split("\n").sort()).toEqual(orders);
  await first.producer.send({ topic: name("orders"), messages: [{ value: "unread" }] });
  expect(await printed("--peek")).toEqual(["unread"]);
  const [committed] = await first.admin.fetchOffsets({ groupId });
  expect(committed!.partitions.map(({ offset }) => offset)).toEqual(["3", "3", "3"]);
});

const users: Message[] = [
  { key: "1", value: '{"id":1,"name":"old"}' },
  { key: "2", value: '{"id":"2","name":"deleted"}' },
  { key: '{"id":3}', value: '{"name":"deleted"}' },
  { key: "4", value: null },
  { key: "1", value: '{"name":"Ada"}', headers: { "mqb.change.operation": "delete" } },
  { key: "2", value: null, headers: { "mqb.change.key": '{"id":1}' } },
  { key: '{"id":3}', value: null, headers: { "mqb.change.operation": "truncate" } },
  { key: "4", value: '{"name":"Bob"}', headers: { "mqb.change.previous_key": '{"id":1}' } },
];

it("applies a compacted topic to a table, whatever its headers say", async () => {
  const { name, run, succeed } = await setUp();
  await first.create(name("users"), users, { numPartitions: 1 });
  await postgres.run("CREATE TABLE users (id bigint PRIMARY KEY, name text)");
  const rows = () => postgres.run("SELECT id, name FROM users ORDER BY id");
  await first.create(name("events"), [{ key: "1", value: null }], { numPartitions: 1 });
  const plain = await run('mqb copy "$KAFKA/events" "$PG?table=users&key=id" --drain');
  expect(plain).toMatchObject({ code: 1, stderr: expect.stringContaining("add key_field=id to the Kafka source") });
  await succeed(command("key_field=id"));
  expect(await rows()).toEqual(["1,Ada", "4,Bob"]);

  await first.producer.send({ topic: name("users"), messages: [{ key: "5", value: '{"id":1,"name":"other"}' }] });
  const mismatched = await run(command("key_field=id"));
  expect(mismatched).toMatchObject({ code: 1, stderr: expect.stringContaining("differs from the record's key") });
  expect(await rows()).toEqual(["1,Ada", "4,Bob"]);
});

it("does not let a record delete another row through a unique index", async () => {
  const connection = await createConnection(serverUrl("MARIADB"));
  const table = uniqueName();
  onTestFinished(() => connection.query(`DROP TABLE ${table}`).then(() => connection.end()));
  await connection.query(`CREATE TABLE ${table} (id INT PRIMARY KEY, email VARCHAR(20) UNIQUE)`);
  const { name, run } = await setUp({ MY: serverUrl("MARIADB") });
  const records = ["1", "2"].map((key) => ({ key, value: '{"email":"ada"}' }));
  await first.create(name("users"), records, { numPartitions: 1 });
  const { code } = await run(`mqb copy "$KAFKA/users?key_field=id" "$MY?table=${table}&key=id" --drain`);
  expect((await connection.query(`SELECT * FROM ${table}`))[0]).toEqual([{ id: 1, email: "ada" }]);
  expect(code).toBe(1);
});

it("applies a compacted topic to a collection", async () => {
  const url = new URL(serverUrl("MONGODB"));
  url.pathname = uniqueName();
  url.searchParams.set("collection", "users");
  const client = new MongoClient(serverUrl("MONGODB"));
  const database = client.db(url.pathname.slice(1));
  onTestFinished(() => database.dropDatabase().then(() => client.close()));
  const { name, run, succeed } = await setUp({ MONGO: url.href });
  await first.create(name("users"), users, { numPartitions: 1 });
  await first.create(name("events"), [{ key: "1", value: null }], { numPartitions: 1 });
  const plain = await run('mqb copy "$KAFKA/events" "$MONGO" --drain');
  expect(plain).toMatchObject({ code: 1, stderr: expect.stringContaining("add key_field=id to the Kafka source") });
  await succeed('mqb copy "$KAFKA/users?key_field=id" "$MONGO&id_field=id" --drain');
  expect(await database.collection("users").find().sort("_id").toArray()).toEqual([
    { _id: 1, id: 1, name: "Ada" },
    { _id: 4, id: 4, name: "Bob" },
  ]);
});

it("keys the rows of a file by a field, in the partitions that Java chooses", async () => {
  const { shell, name, run, succeed } = await setUp();
  const rows = Array.from({ length: 12 }, (_, id) => ({ key: `${id}`, value: `{"id":${id}}` }));
  await shell.dir.write("events.jsonl", rows.map(({ value }) => `${value}\n`).join(""));
  await succeed(command("events?key=id"));
  await succeed('mqb copy events.jsonl "$KAFKA/events?key=\\${payload:id}"');
  await first.create(name("reference"), [...rows, ...rows], { numPartitions: 6 });
  const placed = async (topic: string) =>
    (await first.read(name(topic))).map(({ partition, key, value }) => `${partition} ${key} ${value}`);
  const [actual, expected] = await Promise.all([placed("events"), placed("reference")]);
  expect(actual).toEqual(expected);
  await succeed('mqb copy events.jsonl "$KAFKA/orders"');
  expect(await placed("orders")).toEqual(rows.map(({ value }) => `0 null ${value}`));
  const mistyped = await run('mqb copy events.jsonl "$KAFKA/events?key=di"');
  expect(mistyped).toMatchObject({ code: 1, stderr: expect.stringContaining("for its key, but the message has none") });
});

it("sets the value, timestamp, partition and headers of a record from its row", async () => {
  const { shell, name, run } = await setUp();
  await first.create(name("events"), []);
  const at = new Date(NOW).toISOString();
  const rows = [
    { key: "a", value: { n: 1 }, at, p: 0 },
    { key: "b", value: "text", at: NOW - 1, p: 1 },
    { key: "c", value: null, at, p: 2 },
    { key: "no such partition", value: 1, at, p: 3 },
    { key: "seconds", value: 1, at: 1_767_225_600, p: 0 },
    { key: "no value", at, p: 0 },
  ];
  await shell.dir.write("pairs.jsonl", rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
  expect(
    await run(
      `mqb copy pairs.jsonl "$KAFKA/events"'?key=\${payload:key}&value=\${payload:value}&timestamp=\${payload:at}&partition=\${payload:p}&headers.origin=import'`,
    ),
  ).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("no partition 3"),
  });
  const record = (partition: number, key: string, value: string | null, time: number) => ({
    partition,
    key: Buffer.from(key),
    value: value && Buffer.from(value),
    timestamp: `${time}`,
    headers: { origin: Buffer.from("import") },
  });
  expect(await first.read(name("events"))).toMatchObject([
    record(0, "a", '{"n":1}', NOW),
    record(1, "b", "text", NOW - 1),
    record(2, "c", null, NOW),
  ]);
});

it("writes a tombstone for each key", async () => {
  const { shell, name, succeed } = await setUp();
  await first.create(name("events"), [], { numPartitions: 1 });
  await shell.dir.write("deleted.csv", "id\nuser-2\n");
  await succeed('mqb copy deleted.csv "$KAFKA/events?tombstone=true&key=id"');
  expect(await first.read(name("events"))).toMatchObject([{ key: Buffer.from("user-2"), value: null }]);
});

it("copies topics to another cluster with their partitions, records and settings", async () => {
  const { name, succeed } = await setUp();
  const settings = { "cleanup.policy": "compact", "retention.ms": "-1", "min.compaction.lag.ms": "86400000" };
  const configEntries = Object.entries(settings).map(([name, value]) => ({ name, value }));
  const special = [{ key: "k0", value: null, partition: 0, headers: { trace: ["a", "b"], sig: Buffer.from([255]) } }];
  const keyless = orders.map((value) => ({ value, partition: 1 }));
  await Promise.all([
    first.create(name("orders"), [...records, ...special], { configEntries }),
    first.create(name("shop-a"), keyless, { numPartitions: 2 }),
    first.create(name("shop-b"), records, { numPartitions: 4 }),
  ]);
  await succeed(command('"$KAFKA2/orders"'));
  await succeed('mqb copy "$KAFKA/^shop-.*" "$KAFKA2" --drain');
  const compare = async (topic: string): Promise<void> => {
    const [copied, original] = await Promise.all([second.read(topic), first.read(topic)]);
    expect(copied).toEqual(original);
    expect(await second.admin.fetchTopicOffsets(topic)).toHaveLength(
      (await first.admin.fetchTopicOffsets(topic)).length,
    );
  };
  await Promise.all(["orders", "shop-a", "shop-b"].map(name).map(compare));
  const resources = [{ type: ConfigResourceTypes.TOPIC, name: name("orders"), configNames: Object.keys(settings) }];
  const [described] = (await second.admin.describeConfigs({ resources, includeSynonyms: false })).resources;
  expect(Object.fromEntries(described!.configEntries.map((entry) => [entry.configName, entry.configValue]))).toEqual(
    settings,
  );
});

it("restores old records into a topic that does not let them expire", async () => {
  const { name, succeed } = await setUp();
  const old = records.map((record) => ({ ...record, timestamp: String(Date.UTC(2020, 0, 1)) }));
  await first.create(name("orders"), old, { configEntries: [{ name: "retention.ms", value: "-1" }] });
  await succeed('mqb copy "$KAFKA/orders" file:saved.jsonl --drain');
  const { stderr } = await succeed('mqb copy file:saved.jsonl "$KAFKA/events" --drain');
  expect(stderr).toContain(`created the topic ${name("events")} with 1 partition and retention.ms=-1`);
  expect(await first.read(name("events"))).toMatchObject(old.map(({ timestamp }) => ({ timestamp })));
  const resources = [{ type: ConfigResourceTypes.TOPIC, name: name("events"), configNames: ["retention.ms"] }];
  const [described] = (await first.admin.describeConfigs({ resources, includeSynonyms: false })).resources;
  expect(described!.configEntries).toMatchObject([{ configValue: "-1" }]);
});

it("knows the key, the position and the headers of a record by their short names", async () => {
  const { name, succeed } = await setUp();
  await first.create(
    name("orders"),
    records.map((record) => ({ ...record, headers: { "trace-id": `t${record.key}` } })),
  );
  const set = "set.key=${metadata:key}&set.at=${metadata:offset}&set.trace=${header:trace-id}";
  const filter = "meta.partition = 1 AND headers.trace-id = 'tk4'";
  const { lines } = await succeed(`mqb copy "$KAFKA/orders" '-|edit?${set}' --drain --filter "${filter}"`);
  expect(lines).toEqual(['{"n":4,"amount":100,"key":"k4","at":"1","trace":"tk4"}']);
});

it("relays an outbox with its key, topic and headers", async () => {
  const { shell, name, succeed } = await setUp();
  const page = readFileSync(`${ROOT}/docs/routes/outbox.md`, "utf8");
  const [sql = "", yaml = ""] = page.match(/(?<=^```(?:sql|yaml)\n).*?(?=^```)/gms) ?? [];
  const placeOrder = () =>
    postgres.run(sql.replaceAll(" orders ", ` ${uniqueName()} `).replace("'orders'", `'${name("orders")}'`));
  writeFileSync(shell.dir.file("mqb.yaml"), yaml);

  await placeOrder();
  expect((await succeed(outboxCommand("--peek"))).lines).toEqual(['{"total":40}']);
  await succeed('mqb copy "$PG?table=outbox&outbox_order=id" file:events.jsonl');
  expect(JSON.parse(await shell.dir.read("events.jsonl"))).toMatchObject({ metadata: { order_id: "o-1" } });

  await postgres.run("DROP TABLE outbox");
  await placeOrder();
  shell.start("mqb --config mqb.yaml --no-ui");
  await expect.poll(() => postgres.run("SELECT id FROM outbox"), { timeout: 60_000 }).toEqual([]);
  expect(await first.read(name("orders"))).toMatchObject([
    { key: Buffer.from("o-1"), value: Buffer.from('{"total":40}'), headers: { kind: Buffer.from("order_placed") } },
  ]);
});
