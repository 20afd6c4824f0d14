import { randomUUID } from "node:crypto";
import { createBridge, createRegistry, type RouteRunOptions } from "@mqb/core";
import expression from "@mqb/expression";
import file from "@mqb/file";
import kafka from "@mqb/kafka";
import mysql from "@mqb/mysql";
import nats from "@mqb/nats";
import postgres from "@mqb/postgres";
import { API_VERSION, defineMiddleware, definePlugin, describeError, Message, wrapConsumer } from "@mqb/sdk";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { ANY_CONFIG, recordingLogger, TempDir } from "@mqb/testkit";
import transform from "@mqb/transform";
import { connect } from "nats";
import { describe, expect, it, onTestFinished } from "vitest";
import { cdcInput, createDatabase, type Database, serverUrl } from "./databases.ts";
import { copyThroughFaults, createTopic } from "./exactly-once.ts";

/** Like a process that is killed after the sink's commits and before its acks. */
const loseAcks = defineMiddleware({
  description: "Discards every commit",
  schema: ANY_CONFIG,
  preservesPayload: true,
  effects: () => ({}),
  input: (inner) =>
    wrapConsumer(inner, {
      receive: async (max, signal) => ({ batch: (await inner.receive(max, signal)).batch, commit: async () => {} }),
    }),
});
const faults = definePlugin({ name: "faults", apiVersion: API_VERSION, middlewares: { lose_acks: loseAcks } });
const registry = createRegistry([standard, expression, file, transform, kafka, nats, postgres, mysql, sqlite, faults]);

interface Route {
  readonly input: { readonly middlewares?: readonly object[]; readonly [type: string]: unknown };
  readonly output: object;
  readonly [option: string]: unknown;
}

async function run(config: Route, options: RouteRunOptions = {}) {
  const bridge = createBridge({ registry, log: recordingLogger() });
  try {
    const route = bridge.route<unknown>("r", { exit_on_empty: true, startup_timeout_ms: 60_000, ...config }, options);
    await route.start();
    const { outcome, error, accounting } = await route.done;
    return { outcome, error: error === undefined ? undefined : describeError(error), ...accounting };
  } finally {
    await bridge.stop();
  }
}

async function drain(config: Route, options?: RouteRunOptions) {
  const result = await run(config, options);
  expect(result).toMatchObject({ outcome: "completed", error: undefined });
  return result;
}

/** Writes everything and acks nothing. The next run has other batch boundaries. */
function crash({ input, ...route }: Route, options?: RouteRunOptions) {
  const middlewares = [...(input.middlewares ?? []), { lose_acks: {} }];
  return drain({ ...route, input: { ...input, middlewares }, batch_size: 2 }, options);
}

const TABLE = "CREATE TABLE t (n INT CHECK (n >= 0))";
const sink = ({ url }: Pick<Database, "url">, options: object = { table: "t", columns: "auto" }) => ({
  sqlx: { url, exactly_once: true, ...options },
});
const numbers = async (database: Database, table = "t") =>
  (await database.query(`SELECT n FROM ${table} ORDER BY n`)).map(Number);
const records = (...values: number[]) => values.map((n) => ({ value: JSON.stringify({ n }) }));

describe("from Kafka", () => {
  it("stores each record once through a kill and a suspension of two processes", { timeout: 300_000 }, async () => {
    await copyThroughFaults({ middlewares: "input", faults: 2, sessionTimeoutMs: 1500 });
  });

  it.each(["postgres", "mariadb", "sqlite"] as const)("skips a replay in every kind of sink of %s", async (server) => {
    const topic = await createTopic();
    const database = await createDatabase(
      server,
      ...["t", "q", "plain"].map((name) => TABLE.replace(" t ", ` ${name} `)),
    );
    const fanout = [
      sink(database),
      sink(database, { insert_query: "INSERT INTO q (n) VALUES (${payload:n})" }),
      sink(database, { table: "payloads", auto_create_table: true }),
      sink(database, { table: "of_${payload:n}", columns: "auto", auto_create_table: true }),
      sink(database, { table: "plain", columns: "auto", exactly_once: false }),
    ];
    const route = { input: topic.input(), output: { fanout } };
    // A header must not pass for the position of the first record.
    const headers = { "mqb.src.kafka_offset": "0", "mqb.src.part": "0" };
    await topic.send(records(1, 1, 2).map((record) => ({ ...record, headers })));
    await crash(route);
    await topic.send(records(3));
    await drain(route);
    expect(await numbers(database)).toEqual([1, 1, 2, 3]);
    expect(await numbers(database, "q")).toEqual([1, 1, 2, 3]);
    expect(await database.query("SELECT count(*) FROM payloads")).toEqual(["4"]);
    expect([await numbers(database, "of_1"), await numbers(database, "of_3")]).toEqual([[1, 1], [3]]);
    expect(await numbers(database, "plain")).toEqual([1, 1, 1, 1, 2, 2, 3]);
  });

  it("writes each message once and in order if a handler fails for one", async () => {
    const [topic, database] = [
      await createTopic(),
      await createDatabase("sqlite", TABLE, "CREATE TABLE latest (id INT PRIMARY KEY, n INT)"),
    ];
    await topic.send(records(1, 2, 3, 4));
    const failing = new Set([2]);
    const handler = (message: Message): Message => {
      const { n } = message.json() as { n: number };
      if (failing.delete(n)) throw new Error("not yet");
      return new Message(JSON.stringify({ id: 1, n }));
    };
    const fanout = [sink(database), sink(database, { table: "latest", columns: "auto", key: "id" })];
    await drain({ input: topic.input(), output: { fanout }, handler });
    expect([await numbers(database), await numbers(database, "latest")]).toEqual([[1, 2, 3, 4], [4]]);
  });

  it("identifies the parts of nested splits, and attempts a rejected part again after a crash", async () => {
    await using dir = await TempDir.create();
    const [topic, database] = [await createTopic(), await createDatabase("sqlite", TABLE)];
    await topic.send(
      ["[[{n:1},{n:2}],[{n:-3},{n:4}]]", "[[{n:5}]]"].map((text) => ({ value: text.replaceAll("n", '"n"') })),
    );
    const dlq = { endpoint: { file: { path: dir.file("dead"), format: "raw" } } };
    const route = {
      input: { ...topic.input(), middlewares: [{ split: {} }] },
      output: { ...sink(database), middlewares: [{ retry: {} }, { dlq }, { split: {} }] },
      required_delivery: "effectively_once",
    };
    await crash(route);
    expect(await numbers(database)).toEqual([1, 2, 4, 5]);
    expect(await drain(route)).toMatchObject({ delivered: 0, deadLettered: 1, deduplicated: 2 });
    expect(await numbers(database)).toEqual([1, 2, 4, 5]);
  });

  it("skips the records of a rewound group, and fails on a recreated topic until the position is deleted", async () => {
    const [topic, database] = [await createTopic(), await createDatabase("sqlite", TABLE)];
    const route = { input: topic.input(), output: sink(database) };
    await topic.send(records(1, 2));
    await drain(route);
    await topic.rewind();
    expect(await drain(route)).toMatchObject({ delivered: 0, deduplicated: 2 });

    await topic.recreate();
    const failure = { outcome: "failed", error: expect.stringContaining("it has a new id") };
    await topic.send(records(3));
    expect(await run(route)).toMatchObject(failure);
    await topic.send(records(4, 5));
    for (let attempt = 0; attempt < 2; attempt++) expect(await run(route)).toMatchObject(failure);
    await database.query("DELETE FROM mqb_positions");
    await drain(route);
    expect(await numbers(database)).toEqual([1, 2, 3, 4, 5]);
  });

  it("writes every partition of a rewound group to a table that it creates again", async () => {
    const [topic, database] = [await createTopic(2), await createDatabase("postgres")];
    const route = {
      input: topic.input(),
      output: sink(database, { table: "t", columns: "auto", auto_create_table: true }),
    };
    await topic.send(records(1, 2).map((record, partition) => ({ ...record, partition })));
    await crash(route);
    expect(await drain(route)).toMatchObject({ deduplicated: 2 });
    await database.query("DROP TABLE t");
    await topic.rewind();
    await drain({ ...route, batch_size: 1 });
    expect(await numbers(database)).toEqual([1, 2]);
  });
});

it("stores each JetStream message once, and those of a recreated stream too", async () => {
  const [url, stream] = [serverUrl("nats"), `once_${randomUUID().slice(-12)}`];
  const connection = await connect({ servers: url });
  const manager = await connection.jetstreamManager();
  onTestFinished(async () => {
    await manager.streams.delete(stream);
    await connection.close();
  });
  const fill = async (...values: number[]): Promise<void> => {
    await manager.streams.add({ name: stream, subjects: [`${stream}.>`] });
    for (const { value } of records(...values)) await connection.jetstream().publish(`${stream}.a`, value);
  };
  const database = await createDatabase("postgres", TABLE);
  const route = {
    input: { nats: { url, stream, subject: `${stream}.a` } },
    output: sink(database),
    required_delivery: "effectively_once",
  };
  await fill(1, 1, 2);
  await crash(route);
  await fill(3, 4, 5, 6);
  const results = await Promise.all([drain({ ...route, batch_size: 1 }), drain({ ...route, batch_size: 1 })]);
  expect(results[0].deduplicated + results[1].deduplicated).toBe(3);
  await manager.streams.delete(stream);
  await fill(7);
  await drain(route);
  expect(await numbers(database)).toEqual([1, 1, 2, 3, 4, 5, 6, 7]);
});

it.each(["mariadb", "sqlite"] as const)("keeps a table of %s for one forwarded source table", async (server) => {
  const database = await createDatabase(server);
  const forward = (table: string, n: number) => {
    const metadata = { "mqb.change.operation": "insert", "mqb.change.table": table, "mqb.change.key": '{"id":1}' };
    const input = { static: { body: JSON.stringify({ id: 1, n }), raw: true, metadata } };
    return run({ input, output: { sqlx: { url: database.url, apply_changes: true } }, batch_size: 1 }, { limit: 1 });
  };
  await forward("eu.t", 1);
  expect((await forward("us.t", 2)).error).toContain("t already receives the changes of eu.t");
  expect(await numbers(database)).toEqual([1]);
  await database.query("DROP TABLE t");
  await forward("us.t", 2);
  expect(await numbers(database)).toEqual([2]);
});

describe("from a cursor", () => {
  const cursor = ({ url }: Database, column: string) => ({
    sqlx: { url, table: "s", cursor_column: column, cursor_id: column.replace(",", "_") },
  });

  it.each([
    ["postgres", "id"],
    ["postgres", "at"],
    ["mariadb", "code"],
    ["sqlite", "tenant,id"],
  ] as const)("of %s on %s, skips a replay, and writes again after a reset", async (server, column) => {
    const source = await createDatabase(
      server,
      "CREATE TABLE s (id INT PRIMARY KEY, tenant INT NOT NULL, code VARCHAR(9) NOT NULL UNIQUE, at TIMESTAMP(3) NOT NULL, n INT)",
      "INSERT INTO s VALUES (-5, 1, 'a10', '2024-01-01 10:00:00', 1), (9, 1, 'a9', '2024-01-01 10:00:00.5', 2), (10, 2, 'b', '2024-01-01 10:00:00.5', 3)",
    );
    const target = await createDatabase("sqlite", TABLE);
    const route = { input: cursor(source, column), output: sink(target), required_delivery: "effectively_once" };
    await crash(route);
    await source.query("INSERT INTO s VALUES (11, 2, 'c', '2024-01-01 10:00:00.5', 4)");
    expect(await drain(route)).toMatchObject({ delivered: 1, deduplicated: 3 });
    await source.query("DELETE FROM mqb_cursors_s");
    await drain(route);
    expect(await numbers(target)).toEqual([1, 1, 2, 2, 3, 3, 4, 4]);
  });

  it("fails if the values are not in byte order, or the rows have no identity", async () => {
    const source = await createDatabase(
      "mariadb",
      "CREATE TABLE s (code VARCHAR(9) COLLATE utf8mb4_general_ci NOT NULL UNIQUE, n INT)",
      "INSERT INTO s VALUES ('a', 1), ('B', 2)",
    );
    const target = await createDatabase("sqlite", TABLE);
    const result = await run({ input: cursor(source, "code"), output: sink(target) });
    expect(result).toMatchObject({ outcome: "failed", error: expect.stringContaining("cannot order the rows") });
    await expect(run({ input: cursor(source, "n"), output: sink(target) })).rejects.toSatisfy((error) =>
      describeError(error).includes("cannot tell rows apart"),
    );
  });
});

it.each(["postgres", "mariadb"] as const)(
  "applies the keyless changes of %s once without exactly_once",
  async (server) => {
    await using dir = await TempDir.create();
    const publish = ["ALTER TABLE t REPLICA IDENTITY FULL", "CREATE PUBLICATION p FOR TABLE t"];
    const source = await createDatabase(server, TABLE, ...(server === "postgres" ? publish : []));
    const target = await createDatabase("sqlite", TABLE);
    const route = {
      input: { ...cdcInput(source, dir, "c", { consume: "capture_new" }) },
      output: { sqlx: { url: target.url, table: "t", columns: "auto", apply_changes: true } },
    };
    await drain(route);
    await source.query("INSERT INTO t VALUES (1), (1), (2)");
    await crash(route);
    await source.query("INSERT INTO t VALUES (3)");
    expect(await drain(route)).toMatchObject({ delivered: 1, deduplicated: 3 });
    expect(await numbers(target)).toEqual([1, 1, 2, 3]);
  },
);
