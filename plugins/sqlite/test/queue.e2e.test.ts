import { createBridge, createRegistry } from "@mqb/core";
import { eventually, FakeClock, TempDir, texts } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { sql } from "./ends.ts";

let dir: TempDir;
let path: string;
beforeEach(async () => {
  dir = await TempDir.create();
  path = dir.file("q.db");
});
afterEach(() => dir.remove());

const never = new AbortController().signal;

function open(clock?: FakeClock) {
  const bridge = createBridge({ registry: createRegistry([plugin]), ...(clock && { clock }) });
  const sqlx = { url: `sqlite://${path}`, table: "q", delete_after_read: true, polling_interval_ms: 5, shared: false };
  return bridge.openConsumer({ sqlx });
}

const filled = () =>
  sql(
    path,
    "CREATE TABLE q (id INTEGER PRIMARY KEY, payload BLOB NOT NULL, locked_until DATETIME)",
    "INSERT INTO q (payload) VALUES ('a'), ('b')",
  );

describe("a lease of rows", () => {
  it("that has expired cannot be acked or nacked by its former owner", async () => {
    await filled();
    const clock = new FakeClock();
    const [slow, quick] = [await open(clock), await open()];
    const slept = await slow.receive(10, never);
    await sql(path, "UPDATE q SET locked_until = '2020-01-01 00:00:00.000'");
    const taken = await quick.receive(10, never);
    expect([texts(slept.batch), texts(taken.batch)]).toEqual([
      ["a", "b"],
      ["a", "b"],
    ]);
    const held = () => sql(path, "SELECT id, locked_until FROM q ORDER BY id");
    const before = await held();
    // The former owner cannot renew it either.
    await clock.advance(20_000);
    await slept.commit([{ type: "ack" }, { type: "nack" }]);
    expect(await held()).toEqual(before);
    await taken.commit();
    expect(await held()).toEqual([]);
    await Promise.all([slow.close(), quick.close()]);
  });

  it("is renewed every 20 s while in flight, and released immediately by a nack", async () => {
    await filled();
    const clock = new FakeClock();
    const consumer = await open(clock);
    const delivery = await consumer.receive(10, never);
    const until = async () => (await sql(path, "SELECT DISTINCT locked_until FROM q")).flat();
    const first = await until();
    await clock.advance(20_000);
    await eventually(async () => (await until())[0] !== first[0], "a longer lease");
    await delivery.commit([{ type: "nack" }, { type: "ack" }]);
    expect(await sql(path, "SELECT id, locked_until FROM q")).toEqual([[1n, null]]);
    await consumer.close();
  });
});

it.each([
  ["no column for leases", "id INTEGER PRIMARY KEY, payload BLOB", "MQB_SQL_NO_COLUMN", "locked_until"],
  ["no payload", "id INTEGER PRIMARY KEY, locked_until DATETIME", "MQB_SQL_NO_COLUMN", "payload"],
  ["an id that is not an integer", "id TEXT, payload BLOB, locked_until DATETIME", "MQB_SQL_STATEMENT", "TEXT"],
])("a table with %s is rejected as a queue at startup", async (_, columns, code, name) => {
  await sql(path, `CREATE TABLE q (${columns})`);
  await expect(open()).rejects.toMatchObject({ code, kind: "config", message: expect.stringContaining(name) });
});

describe("a missing database", () => {
  const opened = (side: "openPublisher" | "openConsumer", query: string, more: object) =>
    createBridge({ registry: createRegistry([plugin]) })[side]({
      sqlx: { url: `sqlite://${path}${query}`, table: "q", ...more },
    });

  it("is created by a sink whose URL has no mode", async () => {
    const publisher = await opened("openPublisher", "", { auto_create_table: true });
    await publisher.close();
    expect(await sql(path, "SELECT count(*) FROM q")).toEqual([[0n]]);
  });

  it.each([
    ["a source", "openConsumer", "", {}],
    ["a sink with mode=rw", "openPublisher", "?mode=rw", { auto_create_table: true }],
  ] as const)("is reported, not created, by %s", async (_, side, query, more) => {
    await expect(opened(side, query, more)).rejects.toMatchObject({
      code: "MQB_SQLITE_NOT_FOUND",
      kind: "config",
      message: expect.stringContaining("q.db"),
    });
    await expect(dir.read("q.db")).rejects.toMatchObject({ code: "ENOENT" });
  });
});
