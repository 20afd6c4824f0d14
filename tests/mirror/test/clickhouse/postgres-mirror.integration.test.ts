import { randomUUID } from "node:crypto";
import clickhouse from "@mqb/clickhouse";
import { createBridge, createRegistry } from "@mqb/core";
import postgres from "@mqb/postgres";
import { batchOf, describeError, kindOf, Message } from "@mqb/sdk";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, integer, randomFrom, recordingLogger, TempDir } from "@mqb/testkit";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { CLICKHOUSE_URL, POSTGRES_URL, queryClickHouse } from "./servers.ts";

/** The recipe in the README of @mqb/clickhouse. */
const TARGET = `(id Int64, total Decimal(12, 2), note Nullable(String), updated_at DateTime64(6, 'UTC'),
  _version UInt128, _deleted UInt8) ENGINE = ReplacingMergeTree(_version, _deleted) ORDER BY id`;
/** Long enough to be stored out of line, so that PostgreSQL omits it from updates that do not change it. */
const large = (seed: number) => `repeat(md5('${seed}'), 100)`;
const insert = (id: number, seed = id) => `INSERT INTO t VALUES (${id}, 1.50, ${large(seed)}) ON CONFLICT DO NOTHING`;

async function setUp(definition = TARGET) {
  const name = `mqb_test_${randomUUID().slice(-12)}`;
  const url = new URL(`/${name}`, POSTGRES_URL).href;
  const [admin, source] = [new pg.Client(POSTGRES_URL), new pg.Client(url)];
  const dir = await TempDir.create();
  await admin.connect();
  await admin.query(`CREATE DATABASE ${name}`);
  await source.connect();
  onTestFinished(async () => {
    const slots = `SELECT 1 FROM pg_replication_slots WHERE active AND database = '${name}'`;
    await expect.poll(async () => (await admin.query(slots)).rowCount).toBe(0);
    await source.end();
    await admin.query(`DROP DATABASE ${name} WITH (FORCE)`);
    await admin.end();
    await dir[Symbol.asyncDispose]();
    await queryClickHouse(`DROP TABLE ${name} SYNC`);
  });
  await source.query(`CREATE TABLE t (id bigint PRIMARY KEY, total numeric(12, 2) NOT NULL, note text,
    updated_at timestamptz NOT NULL DEFAULT clock_timestamp());
    ALTER TABLE t ALTER note SET STORAGE EXTERNAL; CREATE PUBLICATION p FOR TABLE t`);
  await queryClickHouse(`CREATE TABLE ${name} ${definition}`);

  const collected = new CollectingPublisher();
  const publisher = { send: collected.send.bind(collected), close: async () => {} };
  const registry = createRegistry([standard, postgres, clickhouse, fakePlugin({ collect: { publisher } })]);
  const output = { clickhouse: { url: CLICKHOUSE_URL, table: name, apply_changes: true } };
  return {
    name,
    async run(...statements: string[]) {
      for (const statement of statements) await source.query(statement);
    },
    async drain(to: object = output) {
      const bridge = createBridge({ registry, log: recordingLogger() });
      const checkpoint = { cursor_id: "c", checkpoint_store: `file://${dir.file("c.json")}` };
      const input = { postgres_cdc: { url, publication: "p", slot_name: name, consume: "capture_all", ...checkpoint } };
      const route = bridge.route("r", {
        input,
        output: to,
        batch_size: 16,
        exit_on_empty: true,
        startup_timeout_ms: 60_000,
      });
      await route.start();
      const done = await route.done;
      await bridge.stop();
      expect(done).toMatchObject({ outcome: "completed", accounting: { dropped: 0 } });
      return collected.messages;
    },
    /** Sends messages through a new connection, as after a crash. Returns the errors. */
    async send(messages: readonly Message[]) {
      const sink = await createBridge({ registry }).openPublisher(output);
      const outcomes = (await sink.send(batchOf(messages), new AbortController().signal)) ?? [];
      await sink.close();
      return outcomes.flatMap((one) =>
        one.type === "failed" ? `${kindOf(one.error, "retryable")}: ${describeError(one.error)}` : [],
      );
    },
    async expectEqual() {
      const { rows } = await source.query<{ line: string }>(`SELECT concat_ws('|', id, (total * 100)::bigint, md5(note),
        (extract(epoch FROM updated_at) * 1000000)::bigint) AS line FROM t ORDER BY id`);
      const target =
        await queryClickHouse(`SELECT arrayStringConcat([toString(id), toString(total * 100), lower(hex(MD5(note))),
        toString(toUnixTimestamp64Micro(updated_at))], '|') FROM ${name} FINAL ORDER BY id`);
      expect(rows).not.toEqual([]);
      expect(target).toEqual(rows.map(({ line }) => line));
    },
  };
}

it("equals the source after a snapshot and random inserts, updates, key changes and deletes", {
  timeout: 180_000,
}, async () => {
  const { name, run, drain, expectEqual } = await setUp();
  const random = randomFrom(1);
  await run(...Array.from({ length: 20 }, (_, id) => insert(id)));
  await drain();
  await expectEqual();
  for (let round = 0; round < 2; round++) {
    for (let transaction = 0; transaction < 25; transaction++) {
      const statements = Array.from({ length: 4 }, () => {
        const [id, other, seed] = [integer(random, 0, 29), integer(random, 0, 29), integer(random, 0, 9999)];
        return [
          insert(id, seed),
          `UPDATE t SET total = total + 0.01, updated_at = clock_timestamp() WHERE id = ${id}`,
          `UPDATE t SET note = ${seed % 3 ? large(seed) : "NULL"} WHERE id = ${id}`,
          `UPDATE t SET id = ${other} WHERE id = ${id} AND NOT EXISTS (SELECT FROM t WHERE id = ${other})`,
          `DELETE FROM t WHERE id = ${id}`,
        ][integer(random, 0, 4)];
      });
      await run(statements.join(";"));
    }
    await drain();
    await expectEqual();
    await queryClickHouse(`OPTIMIZE TABLE ${name} FINAL`);
    await expectEqual();
  }
});

it("equals the source after a replay from any position", async () => {
  const { run, drain, send, expectEqual } = await setUp();
  await drain();
  await run(insert(9), "UPDATE t SET total = 2", "TRUNCATE t");
  // A replay of the key change must not take the note of the row that reuses the key.
  await run(
    insert(1),
    "UPDATE t SET id = 2",
    insert(1, 77),
    insert(3),
    "UPDATE t SET total = 3 WHERE id = 3",
    "DELETE FROM t WHERE id = 3",
  );
  const events = await drain({ collect: {} });
  expect(events.filter(({ metadata }) => metadata.has("mqb.change.unchanged"))).toHaveLength(3);
  for (const event of events) expect(await send([event])).toEqual([]);
  await expectEqual();
  for (let from = 0; from < events.length; from++) {
    expect(await send(events.slice(from))).toEqual([]);
    await expectEqual();
  }
});

it("waits for a column that was added to the source", async () => {
  const { name, run, drain, send } = await setUp();
  await drain();
  await run("ALTER TABLE t ADD extra int DEFAULT 5", insert(1));
  const events = await drain({ collect: {} });
  expect(await send(events)).toEqual([expect.stringMatching(/^connection: .*"extra" has no column/)]);
  await queryClickHouse(`ALTER TABLE ${name} ADD COLUMN extra Nullable(Int32)`);
  expect(await send(events)).toEqual([]);
  expect(await queryClickHouse(`SELECT id, extra FROM ${name} FINAL`)).toEqual(["1\t5"]);
});

const change = (operation: string, payload: string, more: Record<string, string> = {}) =>
  new Message(
    payload,
    new Map(Object.entries({ "mqb.change.operation": operation, "mqb.change.key": '{"id":1}', ...more })),
  );

it.each([
  ["another engine", "(id Int64) ENGINE = MergeTree ORDER BY id", /not a ReplacingMergeTree/],
  ["another sorting key", TARGET.replace("ORDER BY id", "ORDER BY (id, total)"), /ORDER BY is \(id, total\)/],
])("does not apply or drop a change for a table with %s", async (_name, definition, message) => {
  const { send } = await setUp(definition);
  const [error] = await send([change("delete", '{"id":1}')]);
  expect(error).toMatch(/^connection/);
  expect(error).toMatch(message);
});

it("applies events without a PostgreSQL position in order, and rejects one that it cannot complete", async () => {
  const { name, send } = await setUp();
  const partial = change("update", '{"id":1,"total":2}', { "mqb.change.unchanged": '["note"]' });
  expect(await send([partial])).toEqual([expect.stringMatching(/^permanent: .*no earlier row/)]);
  await send([
    change("insert", '{"id":1,"note":"a"}'),
    change("delete", '{"id":1}'),
    change("insert", '{"id":1,"note":"b"}'),
  ]);
  await send([partial]);
  expect(await queryClickHouse(`SELECT id, total, note FROM ${name} FINAL`)).toEqual(["1\t2\tb"]);
});
