import { setImmediate } from "node:timers/promises";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, type Consumer, endOfInput, Message } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { fakePlugin, recordingLogger } from "@mqb/testkit";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

const IDS = Array.from({ length: 1000 }, (_, id) => id);
const NOTE = "é".repeat(60);
const RECORDS = IDS.map((id) => JSON.stringify({ id, note: NOTE }));
let tables = 0;

/** A sink on one connection that has prepared its statement, and its empty table. */
async function opened(mode: string) {
  const table = `copied_${tables++}`;
  const execute = async (query: string) => (await sql(query.replaceAll("@", table), database.url)).flat();
  await execute("CREATE TABLE @ (id int, note text CHECK (note <> 'refused'))");
  const insert_query = `INSERT INTO ${table} (id, note) VALUES (\${payload:id}, \${payload:note})`;
  const options = { url: database.url, table, bulk_copy: true, max_connections: 1 };
  const bridge = createBridge({ registry: createRegistry([standard, plugin]) });
  const publisher = await bridge.openPublisher({
    sqlx: { ...options, ...(mode === "columns" ? { columns: "auto" } : { insert_query }) },
  });
  const failedOf = async (records: readonly (string | Buffer)[]): Promise<number[]> => {
    const outcomes = await publisher.send(
      batchOf(records.map((record) => new Message(record))),
      new AbortController().signal,
    );
    return (outcomes ?? []).flatMap(({ type }, i) => (type === "failed" ? [i] : []));
  };
  await failedOf(RECORDS.slice(0, 1));
  await execute("TRUNCATE @");
  return { execute, failedOf, [Symbol.asyncDispose]: () => publisher.close() };
}

describe.each(["columns", "insert_query"])("a COPY with %s", (mode) => {
  it.each([
    ["the server rejects", ',"note":"refused"', false],
    ["cannot be encoded", ',"note":"\\u0000"', false],
    ["is not UTF-8", ',"note":"\xff"', false],
    ["has other fields", "", true],
    ["is longer than a message", `,"note":"${"x".repeat(3 << 20)}"`, true],
  ])("writes each row once around one that %s", async (_, fields, isStored) => {
    for (const special of [0, 700, 999]) {
      await using sink = await opened(mode);
      const records = RECORDS.map((item, id) =>
        id === special ? Buffer.from(`{"id":${id}${fields}}`, "latin1") : item,
      );
      expect(await sink.failedOf(records)).toEqual(isStored ? [] : [special]);
      const others = await sink.execute(`SELECT id FROM @ WHERE note = '${NOTE}' ORDER BY id`);
      expect(others.map(Number)).toEqual(IDS.filter((id) => id !== special));
      expect(await sink.execute(`SELECT 1 FROM @ WHERE id = ${special}`)).toHaveLength(isStored ? 1 : 0);
    }
  });

  it("leaves its connection usable if the statement is rejected", async () => {
    await using sink = await opened(mode);
    await sink.execute("ALTER TABLE @ RENAME TO @_away");
    expect(await sink.failedOf(RECORDS.slice(0, 3))).toEqual([0, 1, 2]);
    await sink.execute("ALTER TABLE @_away RENAME TO @");
    expect(await sink.failedOf(RECORDS)).toEqual([]);
    expect((await sink.execute("SELECT id FROM @")).map(Number)).toEqual(IDS);
  });
});

it("encodes a queued batch early, unless that would have a visible effect", async () => {
  await sql("CREATE TABLE early (id int PRIMARY KEY, ratio real)", database.url);
  const blocker = new pg.Client(database.url);
  await blocker.connect();
  onTestFinished(() => blocker.end());
  await blocker.query("BEGIN; LOCK early IN SHARE MODE");
  const waiting = "SELECT 1 FROM pg_locks WHERE relation = 'early'::regclass AND NOT granted";
  const last = Buffer.from('{"id":4}');
  const payloads = ['{"id":0}', '{"id":1,"ratio":0.123456789012}', '{"id":2,"unknown":1}', "[3]", last];
  const consumer: Consumer = {
    async receive() {
      if (payloads.length === 4) await vi.waitUntil(async () => (await sql(waiting, database.url)).length > 0, 30_000);
      if (payloads.length === 0) throw endOfInput();
      return { batch: batchOf([new Message(payloads.shift()!)]), commit: async () => {} };
    },
    close: async () => {},
  };
  const log = recordingLogger();
  const warnings = () => log.entries.filter(({ message }) => /fewer digits|no column for/.test(message)).length;
  const bridge = createBridge({ registry: createRegistry([plugin, fakePlugin({ rows: { consumer } })]), log });
  const output = { sqlx: { url: database.url, table: "early", columns: "auto", key: "id" } };
  const route = bridge.route("early", { input: { rows: {} }, output, concurrency: 8, exit_on_empty: true });
  await route.start();
  await vi.waitUntil(() => payloads.length === 0, 30_000);
  for (let turn = 0; turn < 20; turn++) await setImmediate();
  expect(warnings()).toBe(0);
  // Shows that the payload is not read again.
  last.write("9", 6);
  await blocker.query("COMMIT");
  expect((await route.done).accounting).toMatchObject({ delivered: 4, dropped: 1 });
  expect(warnings()).toBe(2);
  expect((await sql("SELECT id FROM early ORDER BY id", database.url)).flat()).toEqual(["0", "1", "2", "4"]);
});
