import { endpointFromUri } from "@mqb/config";
import { createBridge } from "@mqb/core";
import { describeError, systemClock } from "@mqb/sdk";
import { recordingLogger, TempDir } from "@mqb/testkit";
import { createConnection } from "mysql2/promise";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, isPostgres, registry, type Server, uri } from "./databases.ts";

export const NOON = "'2024-05-01 12:00:00'";
export const LATER = "'2024-05-01 12:00:01'";

/** Drains a route. Returns its result, the message and hint of its error, and its log. */
export async function run(config: object) {
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  try {
    const route = bridge.route("r", { ...config, exit_on_empty: true, startup_timeout_ms: 60_000 });
    await route.start();
    const { outcome, error } = await route.done;
    return { outcome, error: error === undefined ? "" : describeError(error), log };
  } finally {
    await bridge.stop();
  }
}

/** Returns a function that drains table `t` from a stored position and returns the `v` of each new row. */
export async function cursorOn(url: string, options: object, route: object = {}) {
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const store = { cursor_id: "c", checkpoint_store: `file://${dir.file("position.json")}` };
  let runs = 0;
  return async (more: object = {}) => {
    const name = `${runs++}.jsonl`;
    const result = await run({
      input: { sqlx: { url, table: "t", polling_interval_ms: 5, ...store, ...options, ...more } },
      output: { file: { path: dir.file(name), format: "raw" } },
      ...route,
    });
    const lines = (await dir.read(name).catch(() => "")).split("\n").filter((line) => line !== "");
    return { ...result, rows: lines.map((line) => (JSON.parse(line) as { v: string }).v) };
  };
}

/** Follows table `t` with a clock that the test can move forward. `rows` has the `v` of each delivered row. */
export async function follow(url: string, options: object) {
  let skippedMs = 0;
  const clock = { ...systemClock, monotonic: () => systemClock.monotonic() + skippedMs };
  const dir = await TempDir.create();
  const bridge = createBridge({ registry, clock, log: recordingLogger() });
  onTestFinished(async () => {
    await bridge.stop();
    await dir.remove();
  });
  const route = bridge.route("r", {
    input: { sqlx: { url, table: "t", polling_interval_ms: 5, ...options } },
    output: { file: { path: dir.file("out.jsonl"), format: "raw" } },
    startup_timeout_ms: 60_000,
  });
  await route.start();
  return {
    isWaiting: () => route.status().input?.details?.["waits_for_transactions"] === true,
    skip: (ms: number) => void (skippedMs += ms),
    rows: async () => Array.from((await dir.read("out.jsonl").catch(() => "")).matchAll(/"v":"(.*?)"/g), ([, v]) => v),
  };
}

/** Runs a statement in a transaction of another client, and leaves it open. */
export async function openTransaction({ server, url }: Database, statement: string) {
  const client = isPostgres(server) ? new pg.Client(url) : await createConnection(url);
  await client.connect();
  onTestFinished(() => client.end());
  const query = async (sql: string) => void (await (client as { query(sql: string): Promise<unknown> }).query(sql));
  await query("BEGIN");
  await query(statement);
  return query;
}

/** Drains must not wait long for a transaction that the test keeps open. */
export const SHORT_WAIT = { cursor_wait_ms: 50 };

/** Incremental reads: equal cursor values, updated rows and late commits. */
export function testIncremental(server: Server): void {
  const time = isPostgres(server) || server === "sqlite" ? "timestamp" : "datetime";
  const table = `CREATE TABLE t (id int PRIMARY KEY, at ${time}, v text)`;
  const values = (from: number, to: number): string =>
    Array.from({ length: to - from + 1 }, (_, i) => `(${from + i}, ${NOON}, '${from + i}')`).join();

  it.each(["at", "at,id"])("delivers once each row that later gets the last value of %s", async (cursor_column) => {
    const db = await createDatabase(server, table, `INSERT INTO t VALUES (5, ${NOON}, 'a'), (6, ${NOON}, 'b')`);
    const drain = await cursorOn(db.url, { cursor_column });
    expect((await drain()).rows).toEqual(["a", "b"]);
    await db.query(`INSERT INTO t VALUES (1, ${NOON}, 'c')`);
    expect((await drain()).rows).toEqual(["c"]);
    await db.query("UPDATE t SET v = 'd' WHERE id = 5");
    await db.query(`INSERT INTO t VALUES (2, ${LATER}, 'e')`);
    expect((await drain()).rows).toEqual(["d", "e"]);
    expect(await drain()).toMatchObject({ outcome: "completed", rows: [] });
  });

  it("tells identical rows of a table without a key apart", async () => {
    const insert = `INSERT INTO t VALUES (${NOON}, 'a')`;
    const db = await createDatabase(server, `CREATE TABLE t (at ${time}, v text)`, insert);
    const drain = await cursorOn(db.url, { cursor_column: "at" });
    expect((await drain()).rows).toEqual(["a"]);
    await db.query(insert);
    expect((await drain()).rows).toEqual(["a"]);
    expect((await drain()).rows).toEqual([]);
  });

  it("reads more rows with one value than a batch holds", async () => {
    const db = await createDatabase(server, table, `INSERT INTO t VALUES ${values(1, 700)}`);
    const drain = await cursorOn(db.url, { cursor_column: "at" }, { batch_size: 100 });
    expect((await drain()).rows).toHaveLength(700);
    expect((await drain()).rows).toEqual([]);
    await db.query(`INSERT INTO t VALUES ${values(701, 701)}`);
    expect((await drain()).rows).toEqual(["701"]);
    await db.query(`INSERT INTO t VALUES ${values(0, 0)}`);
    expect((await drain()).rows).toContain("0");
    expect((await drain()).rows).toEqual([]);
  });

  it.each([
    ["that it created", []],
    ["that exists", [`CREATE TABLE t (id int, tenant varchar(8), at ${time}, v text, PRIMARY KEY (id, tenant))`]],
  ])("updates a row by the source's key in a table %s", async (_, statements) => {
    const source = await createDatabase(
      "sqlite",
      "CREATE TABLE t (tenant varchar(8), id int, at datetime, v text, PRIMARY KEY (tenant, id))",
      `INSERT INTO t VALUES ('a', 1, ${NOON}, 'old'), ('b', 1, ${NOON}, 'other')`,
    );
    const target = await createDatabase(server, ...statements);
    const route = {
      input: endpointFromUri(`${uri(source, "t")}&cursor_column=at&cursor_id=c`, "input", registry),
      output: endpointFromUri(uri(target, "t"), "output", registry),
    };
    await run(route);
    await source.query(`UPDATE t SET v = 'new', at = ${LATER} WHERE tenant = 'a'`);
    await run(route);
    expect(await target.query("SELECT tenant, v FROM t ORDER BY tenant")).toEqual(["a|new", "b|other"]);
  });

  it("reads random UUIDs once, but rejects them if it must find new rows", async () => {
    const db = await createDatabase(
      server,
      `CREATE TABLE t (id ${isPostgres(server) ? "uuid" : "char(36)"} PRIMARY KEY, v text)`,
      "INSERT INTO t VALUES ('3fe3c1d2-5b1a-4c7e-9d20-0123456789ab', 'a'), ('9b7e1c52-3f0a-4d6b-8a51-7c2e9f04b1d3', 'b')",
    );
    const drain = await cursorOn(db.url, { cursor_column: "id" });
    await expect(drain()).rejects.toSatisfy((error) => describeError(error).includes("random UUIDs"));
    expect((await drain({ cursor_id: null, checkpoint_store: null })).rows).toEqual(["a", "b"]);
    expect((await drain({ cursor_safety: "none" })).rows).toEqual(["a", "b"]);

    const backfill = { sqlx: { url: db.url, table: "t", cursor_column: "id", cursor_id: "backfill" } };
    const input = { sequence: { endpoints: [backfill, { sqlx: { url: db.url, table: "t" } }] } };
    expect(await run({ input, output: { null: {} } })).toMatchObject({ outcome: "completed" });
  });

  it("logs the creation of the table for its position", async () => {
    const { url } = await createDatabase(server, table);
    const route = { input: { sqlx: { url, table: "t", cursor_column: "id", cursor_id: "c" } }, output: { null: {} } };
    const created = async () => (await run(route)).log.at("info").filter((line) => line.includes("mqb_cursors_t"));
    expect(await created()).toEqual([expect.stringContaining("created the table")]);
    expect(await created()).toEqual([]);
  });

  it("a running cursor delivers a row that gets the last value", async () => {
    const db = await createDatabase(server, table, `INSERT INTO t VALUES ${values(2, 2)}`);
    const consumer = await createBridge({ registry }).openConsumer({
      sqlx: { url: db.url, table: "t", cursor_column: "at", polling_interval_ms: 5 },
    });
    onTestFinished(() => consumer.close());
    for (const id of [2, 1]) {
      const { batch, commit } = await consumer.receive(10, new AbortController().signal);
      expect(Array.from(batch, (message) => JSON.parse(message.text()) as unknown)).toMatchObject([{ id }]);
      await commit();
      await db.query(`INSERT INTO t VALUES ${values(id - 1, id - 1)}`);
    }
  });

  if (server === "sqlite") return;
  const serial = `CREATE TABLE t (id serial PRIMARY KEY, at ${time}, v text)`;
  const insert = (at: string, v: string): string => `INSERT INTO t (at, v) VALUES (${at}, '${v}')`;

  it.each(["id", "at"])("delivers a row that is committed after one with a greater %s", async (cursor_column) => {
    const db = await createDatabase(server, serial);
    const early = await openTransaction(db, insert(NOON, "a"));
    await db.query(insert(LATER, "b"));
    const drain = await cursorOn(db.url, { cursor_column });
    const blocked = await drain(SHORT_WAIT);
    await early("COMMIT");
    expect((await drain()).rows).toEqual(["a", "b"]);
    expect(blocked).toMatchObject({ outcome: "failed", rows: [], error: expect.stringContaining("open transaction") });
  });

  it("delivers a late update that leaves the cursor value unchanged", async () => {
    const db = await createDatabase(server, serial, insert(NOON, "a"));
    const drain = await cursorOn(db.url, { cursor_column: "at" });
    await drain();
    const early = await openTransaction(db, "UPDATE t SET v = 'updated' WHERE id = 1");
    await db.query(insert(LATER, "b"));
    await drain(SHORT_WAIT);
    await early("COMMIT");
    expect((await drain()).rows).toEqual(["updated", "b"]);
  });

  it("does not wait for a transaction on another table, nor for a writer if there is no new row", async () => {
    const db = await createDatabase(server, serial, "CREATE TABLE other (v int)");
    const other = await openTransaction(db, "INSERT INTO other VALUES (1)");
    await db.query(insert(NOON, "a"));
    const drain = await cursorOn(db.url, { cursor_column: "id" });
    expect(await drain()).toMatchObject({ outcome: "completed", rows: ["a"] });
    await other(insert(LATER, "b"));
    expect(await drain()).toMatchObject({ outcome: "completed", rows: [] });
    await other("COMMIT");
    expect((await drain()).rows).toEqual(["b"]);
  });
}
