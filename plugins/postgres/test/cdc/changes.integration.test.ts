import { readdir, readFile } from "node:fs/promises";
import { createBridge, createRegistry } from "@mqb/core";
import { type Message, nack } from "@mqb/core/plugin";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { CollectingPublisher, eventually, fakePlugin, TempDir } from "@mqb/testkit";
import pg from "pg";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { lockServer } from "../../../../scripts/testing/server-control.ts";
import plugin from "../../src/index.ts";
import { freshName, SPARE } from "../server.ts";
import { openCapture } from "./capture.ts";
import { summarize } from "./feed.ts";
import { createSlotDatabase, type SlotDatabase } from "./slots.ts";

// The lag of a slot includes the writes of all databases on its server.
lockServer("postgres-spare");

let db: SlotDatabase;
beforeEach(async () => {
  db = await createSlotDatabase(SPARE);
});
afterEach(() => db.drop());

type Options = Readonly<Record<string, unknown>>;

function config(more: Options = {}): Options {
  return { url: db.url, publication: "p", slot_name: db.slot, status_interval_ms: 2000, ...more };
}

/** Makes the server stream a transaction in segments once it reaches 64 kB. */
function streamingConfig(): Options {
  const url = new URL(db.url);
  url.searchParams.set("options", "-c logical_decoding_work_mem=64kB");
  return config({ url: url.href });
}

const ids = (messages: readonly Message[]): number[] =>
  messages.map((message) => (message.json() as { id: number }).id);

/** The server's process releases the slot after the client has seen the connection end. */
async function slotReleased(): Promise<void> {
  const active = "SELECT 1 FROM pg_replication_slots WHERE database = current_database() AND active";
  await eventually(async () => (await db.sql(active)).length === 0, "the end of the server's process");
}

async function confirmed(): Promise<bigint> {
  const [row] = await db.sql(
    "SELECT (confirmed_flush_lsn - '0/0')::text FROM pg_replication_slots WHERE database = current_database()",
  );
  return BigInt(row![0]!);
}

async function table(): Promise<void> {
  await db.sql("CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION p FOR TABLE t");
}

describe("streamed transactions", () => {
  it("arrive complete and in commit order, without rolled-back changes", async () => {
    await table();
    const capture = await openCapture(streamingConfig());
    const clients = await Promise.all([0, 1, 2].map(() => connected()));
    const [one, two, three] = clients as [pg.Client, pg.Client, pg.Client];
    await one.query("BEGIN; INSERT INTO t SELECT n, repeat('a', 50) FROM generate_series(1, 3000) n");
    await two.query("BEGIN; INSERT INTO t SELECT n, repeat('b', 50) FROM generate_series(10001, 13000) n");
    await three.query("BEGIN; INSERT INTO t SELECT n, repeat('c', 50) FROM generate_series(20001, 23000) n");
    await one.query(
      "SAVEPOINT s; INSERT INTO t SELECT n, repeat('x', 50) FROM generate_series(5001, 8000) n; ROLLBACK TO s; INSERT INTO t VALUES (3001, 'kept')",
    );
    await three.query("ROLLBACK");
    await two.query("COMMIT");
    await db.sql("INSERT INTO t VALUES (99999, 'small')");
    await one.query("COMMIT");
    const messages = await capture.take(6002);
    expect(ids(messages)).toEqual([
      ...Array.from({ length: 3000 }, (_, n) => 10_001 + n),
      99_999,
      ...Array.from({ length: 3001 }, (_, n) => 1 + n),
    ]);
    expect(capture.details()["spooled_bytes"]).toBeGreaterThan(100_000);
    await capture.close();
    for (const client of clients) await client.end();
  });

  it("resume after the last acked row when the connection is lost", async () => {
    await table();
    const first = await openCapture(streamingConfig());
    await db.sql("INSERT INTO t SELECT n, repeat('a', 50) FROM generate_series(1, 4000) n");
    const taken = await first.take(1500, 500);
    await db.sql(
      "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE database = current_database()",
    );
    await expect(
      eventually(() => first.receive(500).then((delivery) => void delivery), "the loss"),
    ).rejects.toMatchObject({
      kind: "connection",
    });
    await first.close();
    await slotReleased();
    const second = await openCapture(streamingConfig(), { session: first.session });
    const rest = await second.take(4000 - taken.length);
    expect(ids([...taken, ...rest])).toEqual(Array.from({ length: 4000 }, (_, n) => n + 1));
    await second.close();
  });
});

async function connected(): Promise<pg.Client> {
  const client = new pg.Client(db.url);
  await client.connect();
  return client;
}

describe("unchanged TOAST values", () => {
  it.each([
    ["text", "repeat(md5('x'), 300)"],
    ["jsonb", "to_jsonb(array_fill(md5('x'), array[500]))"],
    ["bytea", "decode(repeat(md5('x'), 500), 'hex')"],
    ["text[]", "array_fill(md5('x'), array[500])"],
  ])("are listed as unchanged, or included with REPLICA IDENTITY FULL: %s", async (type, value) => {
    await db.sql(
      `CREATE TABLE t (id int PRIMARY KEY, title text, body ${type}); ALTER TABLE t ALTER body SET STORAGE external; CREATE PUBLICATION p FOR TABLE t`,
    );
    const capture = await openCapture(config());
    await db.sql(`INSERT INTO t VALUES (1, 'a', ${value}); UPDATE t SET title = 'b'`);
    const [inserted, updated] = await capture.take(2);
    expect(updated!.metadata.get("postgres.unchanged")).toBe("body");
    expect(updated!.json()).toEqual({ id: 1, title: "b" });
    await db.sql("ALTER TABLE t REPLICA IDENTITY FULL; UPDATE t SET title = 'c'; UPDATE t SET body = NULL");
    const [full, nulled] = await capture.take(2);
    expect(full!.metadata.has("postgres.unchanged")).toBe(false);
    expect(full!.json()).toEqual({ ...(inserted!.json() as object), title: "c" });
    expect(nulled!.json()).toEqual({ id: 1, title: "c", body: null });
    await capture.close();
  });
});

describe("old rows", () => {
  it("contain the columns of the replica identity", async () => {
    await db.sql(
      "CREATE TABLE t (id int PRIMARY KEY, code text NOT NULL UNIQUE, v text); ALTER TABLE t REPLICA IDENTITY USING INDEX t_code_key; CREATE TABLE n (v text); ALTER TABLE n REPLICA IDENTITY FULL; CREATE PUBLICATION p FOR TABLE t, n",
    );
    const capture = await openCapture(config());
    await db.sql(
      "INSERT INTO t VALUES (1, 'a', 'x'); UPDATE t SET code = 'b'; DELETE FROM t; INSERT INTO n VALUES ('q'); DELETE FROM n",
    );
    expect((await capture.take(5)).map(summarize)).toEqual([
      'insert ["a"] {"id":1,"code":"a","v":"x"}',
      'update ["b"] ["a"] {"id":1,"code":"b","v":"x"}',
      'delete ["b"] {"id":null,"code":"b","v":null}',
      'insert ["q"] {"v":"q"}',
      'delete ["q"] {"v":"q"}',
    ]);
    await capture.close();
  });
});

it("names partition changes by the partition, or by the root if the publication says so", async () => {
  await db.sql(
    "CREATE TABLE t (id int, k int, PRIMARY KEY (id, k)) PARTITION BY LIST (k); CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1); CREATE TABLE t2 PARTITION OF t FOR VALUES IN (2); CREATE PUBLICATION p FOR TABLE t; CREATE PUBLICATION root FOR TABLE t WITH (publish_via_partition_root)",
  );
  const capture = await openCapture(config());
  const rooted = await openCapture(config({ publication: "root", slot_name: `${db.slot}_r` }));
  await db.sql("INSERT INTO t VALUES (1, 1); UPDATE t SET k = 2");
  const names = (messages: readonly Message[]): (string | undefined)[] =>
    messages.map(({ metadata }) => `${metadata.get("postgres.operation")} ${metadata.get("postgres.table")}`);
  expect(names(await capture.take(3))).toEqual(["insert t1", "delete t1", "insert t2"]);
  expect(names(await rooted.take(3))).toEqual(["insert t", "delete t", "insert t"]);
  await capture.close();
  await rooted.close();
});

it("delivers replicated changes, and ignores logical messages", async () => {
  await table();
  const capture = await openCapture(streamingConfig());
  const origin = freshName("origin");
  await db.sql(`SELECT pg_replication_origin_create('${origin}')`);
  await db.sql(
    `SELECT pg_replication_origin_session_setup('${origin}'); INSERT INTO t VALUES (1, 'a');
     SELECT pg_logical_emit_message(true, 'p', 'in it'), pg_logical_emit_message(false, 'p', 'beside it');
     INSERT INTO t VALUES (2, 'b')`,
  );
  // Also in a streamed transaction.
  await db.sql(
    `SELECT pg_replication_origin_session_setup('${origin}');
     INSERT INTO t SELECT n, repeat('x', 1000) FROM generate_series(3, 400) n; SELECT pg_logical_emit_message(true, 'p', 'x')`,
  );
  await db.sql(`SELECT pg_replication_origin_drop('${origin}')`);
  expect(ids(await capture.take(400))).toEqual(Array.from({ length: 400 }, (_, i) => i + 1));
  await capture.close();
});

describe("the slot", () => {
  it("stays before unacked changes, reports its lag and advances with an ack", async () => {
    await table();
    const capture = await openCapture(config());
    const before = await confirmed();
    await db.sql("INSERT INTO t VALUES (1, 'a')");
    const held = await capture.receive();
    // Background processes write to the same log, so the distance from `before` is unknown.
    const [afterHeld] = await db.sql("SELECT (pg_current_wal_insert_lsn() - '0/0')::text");
    await db.sql("CREATE TABLE other AS SELECT repeat('x', 1000) FROM generate_series(1, 3000)");
    await db.sql("INSERT INTO t VALUES (2, 'b')");
    const second = await capture.receive();
    expect(await confirmed()).toBeLessThan(BigInt(afterHeld![0]!));
    expect(capture.details()["lag_bytes"]).toBeGreaterThan(1_000_000);
    await held.commit();
    await second.commit();
    await eventually(async () => (await confirmed()) > before + 1_000_000n, "the slot to move");
    await expect.poll(() => capture.details()["lag_bytes"]).toBeLessThan(100_000);
    await capture.close();
  });

  it("reports its lag while reading is paused", async () => {
    await table();
    const capture = await openCapture(config());
    for (let n = 0; n < 10; n++)
      await db.sql(`INSERT INTO t SELECT ${n} * 1000 + i, repeat('x', 1000) FROM generate_series(1, 1000) i`);
    await eventually(() => Number(capture.details()["unsettled"]) >= 4000, "the rows that are read");
    await db.sql("CREATE TABLE other AS SELECT repeat('x', 1000) FROM generate_series(1, 60000)");
    await eventually(() => Number(capture.details()["lag_bytes"]) > 60_000_000, "the reported lag");
    expect(ids(await capture.take(10_000))).toHaveLength(10_000);
    await capture.close();
  });

  it("of an idle table follows the server's log", async () => {
    await table();
    const capture = await openCapture(config());
    const before = await confirmed();
    await db.sql(
      "CREATE UNLOGGED TABLE u (v text); CREATE TABLE busy AS SELECT repeat('x', 1000) v FROM generate_series(1, 8000)",
    );
    await eventually(async () => (await confirmed()) > before + 4_000_000n, "the slot to follow");
    await capture.close();
  });

  it("redelivers nothing after a restart, and unacked changes after a kill", async () => {
    await table();
    const first = await openCapture(config());
    await db.sql("INSERT INTO t SELECT n, 'x' FROM generate_series(1, 4) n");
    const delivery = await first.receive();
    expect(delivery.batch.length).toBe(4);
    await db.sql(
      "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE database = current_database()",
    );
    await expect(first.receive()).rejects.toMatchObject({ kind: "connection" });
    await first.close();
    await slotReleased();
    const again = await openCapture(config());
    expect(ids(await again.take(4))).toEqual([1, 2, 3, 4]);
    await again.close();
    for (let n = 0; n < 3; n++) {
      await slotReleased();
      const capture = await openCapture(config(), { draining: true });
      expect(await capture.drain()).toEqual([]);
      await capture.close();
    }
  });
});

it("redelivers a nacked change and all later ones", async () => {
  await table();
  const capture = await openCapture(config());
  await db.sql("INSERT INTO t SELECT n, 'x' FROM generate_series(1, 6) n");
  const [first, second] = [await capture.receive(3), await capture.receive(3)];
  await first.commit([{ type: "ack" }, nack(new Error("no")), { type: "ack" }]);
  await second.commit();
  expect(ids(await capture.take(5))).toEqual([2, 3, 4, 5, 6]);
  await capture.close();
});

it("names file parts by the positions of their changes", async () => {
  await using dir = await TempDir.create();
  await table();
  await db.sql(`SELECT pg_create_logical_replication_slot('${db.slot}', 'pgoutput')`);
  await db.sql("INSERT INTO t VALUES (1, 'a'), (2, 'b')");
  const bridge = createBridge({ registry: createRegistry([standard, file, plugin]), baseDir: dir.path });
  const path = dir.file("parts");
  const output = { file: { path, format: "raw", name_by: "source_position" } };
  for (let n = 0; n < 2; n++) {
    const route = bridge.route(`r${n}`, {
      startup_timeout_ms: 60_000,
      exit_on_empty: true,
      input: { postgres_cdc: config() },
      output,
    });
    await route.start();
    expect((await route.done).outcome).toBe("completed");
  }
  const names = (await readdir(path)).filter((name) => name.startsWith("part-"));
  expect(names).toHaveLength(1);
  expect(names[0]).toMatch(new RegExp(`^part-postgres_cdc-${db.slot}-\\d{20}-0{10}-0{20}-0{19}1\\.`));
  expect(await readFile(dir.file(`parts/${names[0]}`), "utf8")).toBe('{"id":1,"v":"a"}\n{"id":2,"v":"b"}\n');
});

it("keeps all changes in order during a sink outage and a restart", async () => {
  await using dir = await TempDir.create();
  await table();
  const sink = new CollectingPublisher();
  const bridge = createBridge({
    baseDir: dir.path,
    registry: createRegistry([standard, plugin, fakePlugin({ sink: { publisher: () => sink } })]),
  });
  const options = {
    startup_timeout_ms: 60_000,
    reconnect_interval_ms: 20,
    input: { postgres_cdc: config() },
    output: { sink: {} },
  };
  const first = bridge.route("first", options);
  await first.start();
  sink.failWhen(() => new Error("503"));
  await db.sql("INSERT INTO t SELECT n, 'x' FROM generate_series(1, 5) n");
  // The slot may advance over unrelated WAL, but not past this transaction.
  const [afterInsert] = await db.sql("SELECT (pg_current_wal_lsn() - '0/0')::text");
  await sink.sent(3);
  await first.stop();
  expect(sink.messages).toEqual([]);
  expect(await confirmed()).toBeLessThan(BigInt(afterInsert![0]!));
  const second = bridge.route("second", options);
  await second.start();
  await db.sql("INSERT INTO t VALUES (6, 'y')");
  await sink.sent(6);
  expect(sink.messages).toEqual([]);
  sink.failWhen(undefined);
  await eventually(() => sink.messages.length >= 6, "all six");
  await second.stop();
  expect(ids(sink.messages)).toEqual([1, 2, 3, 4, 5, 6]);
});
