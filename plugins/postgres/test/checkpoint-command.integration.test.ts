import { fileURLToPath } from "node:url";
import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, runProcess, TempDir } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { createSlotDatabase, type SlotDatabase } from "./cdc/slots.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

let dir: TempDir;
let db: SlotDatabase;
beforeAll(async () => {
  [dir, db] = await Promise.all([TempDir.create(), createSlotDatabase()]);
});
afterAll(() => Promise.all([dir.remove(), db.drop()]));

/** Returns the command's output, or rejects with its error output. */
async function checkpoint(input: object, ...words: readonly string[]): Promise<string> {
  const config = JSON.stringify({ routes: { r: { input, output: { null: null } } } });
  const flags = ["--route", "r", "--config-str", config, "--plugin", `${ROOT}/plugins/postgres`];
  const args = [`${ROOT}/apps/cli/dist/mqb.cjs`, "checkpoint", ...words, ...flags];
  await using mqb = runProcess({ args, cwd: dir.path, env: { HOME: dir.path } });
  if ((await mqb.ended).code !== 0) throw new Error(mqb.stderr);
  return mqb.stdout;
}

/** The ids of the rows that a drain reads now. */
async function drained(input: object): Promise<number[]> {
  const sink = new CollectingPublisher();
  const registry = createRegistry([plugin, standard, fakePlugin({ sink: { publisher: sink } })]);
  const route = createBridge({ registry }).route("r", {
    startup_timeout_ms: 60_000,
    input,
    output: { sink: {} },
    exit_on_empty: true,
  });
  await route.start();
  expect((await route.done).outcome).toBe("completed");
  return sink.messages.map((message) => (JSON.parse(message.text()) as { id: number }).id);
}

describe("mqb checkpoint", () => {
  it("shows, sets and resets a cursor in a postgres: store, and the route resumes from it", async () => {
    await db.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)");
    const withStore = { cursor_id: "c", checkpoint_store: `${db.url}/positions` };
    const input = { sqlx: { url: db.url, table: "t", cursor_column: "id", ...withStore } };
    expect(await drained(input)).toEqual([1, 2, 3]);
    expect(await checkpoint(input, "show")).toMatch(/^value: +int:3\nsource: +sqlx:t:id\nupdated: /);

    await checkpoint(input, "set", "--value", "int:1");
    expect(await db.sql("SELECT cursor_id, last_value::json->>'value' FROM positions")).toEqual([["t:c", "int:1"]]);
    await expect(checkpoint(input, "set", "--value", "int:x")).rejects.toThrow(/int:/);
    expect(await drained(input)).toEqual([2, 3]);

    await checkpoint(input, "reset");
    expect(await drained(input)).toEqual([1, 2, 3]);
  });

  it("shows a postgres_cdc slot, only advances it, and resets only its stored position", async () => {
    await db.sql("CREATE TABLE c (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE c");
    const queryValue = async (query: string) => (await db.sql(query))[0]![0]!;
    const slot = () =>
      queryValue(`SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = '${db.slot}'`);
    const start = await queryValue(`SELECT lsn FROM pg_create_logical_replication_slot('${db.slot}', 'pgoutput')`);
    await db.sql("SET synchronous_commit = on; INSERT INTO c VALUES (1)");
    const between = await queryValue("SELECT pg_current_wal_flush_lsn()");
    await db.sql("SET synchronous_commit = on; INSERT INTO c VALUES (2)");
    const bare = { url: db.url, publication: "p", slot_name: db.slot, consume: "capture_new" };
    const input = { postgres_cdc: { ...bare, cursor_id: "c", checkpoint_store: `${db.url}/copies` } };
    expect(await checkpoint(input, "show")).toContain(`value:   ${start}\n`);

    await checkpoint(input, "set", "--value", between);
    await expect(checkpoint(input, "set", "--value", start)).rejects.toThrow(/cannot move back/);
    expect(await slot()).toBe(between);
    expect(await queryValue("SELECT string_agg(convert_from(value, 'UTF8'), '') FROM copies")).toContain(between);
    expect(await drained(input)).toEqual([2]);

    await expect(checkpoint({ postgres_cdc: bare }, "reset")).rejects.toThrow(/drop the slot/);
    await checkpoint(input, "reset");
    expect(await queryValue("SELECT count(*) FROM copies")).toBe("0");
    expect(await drained(input)).toEqual([]);
  });

  it("resets a backfill that mq-bridge has finished", async () => {
    const own = await createSlotDatabase();
    onTestFinished(() => own.drop());
    await own.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE PUBLICATION p FOR TABLE t");
    await own.sql(`SELECT pg_create_logical_replication_slot('${own.slot}', 'pgoutput')`);
    await dir.write("phases.json", JSON.stringify({ "sequence:c": "2 sqlx,sqlx,postgres_cdc" }));
    const position = { slot_name: own.slot, cursor_id: "c", checkpoint_store: dir.file("phases.json") };
    const input = { postgres_cdc: { url: own.url, publication: "p", consume: "capture_all", ...position } };
    expect(await drained(input)).toEqual([]);

    await checkpoint(input, "reset");
    expect(await drained(input)).toEqual([1]);
  });
});
