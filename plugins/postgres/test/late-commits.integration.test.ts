import { setTimeout as sleep } from "node:timers/promises";
import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { eventually } from "@mqb/testkit";
import pg from "pg";
import { afterAll, beforeAll, expect, it } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import plugin from "../src/index.ts";
import { freshDatabase, SPARE, sql } from "./server.ts";

lockServer("postgres-spare");

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase(SPARE);
});
afterAll(() => database.drop());

it("a drain waits for the transactions that were open, and not for those that come later", async () => {
  await sql("CREATE TABLE drained (id bigserial PRIMARY KEY); INSERT INTO drained DEFAULT VALUES", database.url);
  const early = new pg.Client({ connectionString: database.url });
  await early.connect();
  await early.query("BEGIN; INSERT INTO drained DEFAULT VALUES");
  await sql("INSERT INTO drained DEFAULT VALUES", database.url);
  const bridge = createBridge({ registry: createRegistry([standard, plugin]) });
  const route = bridge.route("r", {
    startup_timeout_ms: 60_000,
    exit_on_empty: true,
    input: { sqlx: { url: database.url, table: "drained", cursor_column: "id", cursor_safety: "snapshot" } },
    output: { memory: { topic: "out", capacity: 10 } },
  });
  await route.start();
  const waits = () => route.status().input?.details?.["waits_for_transactions"] === true;
  await eventually(waits, "the wait for the open transaction");
  expect(route.status().accounting.received).toBe(0);
  await early.query("COMMIT");
  await early.end();
  expect(await route.done).toMatchObject({ outcome: "completed" });
  expect(route.status().accounting.received).toBe(3);
});

it("a drain keeps waiting for a transaction that is prepared in the meantime", async ({ skip }) => {
  const [[max] = []] = await sql("SHOW max_prepared_transactions", database.url);
  skip(max === "0", "the server prepares no transactions: max_prepared_transactions is 0");
  await sql("CREATE TABLE prepared (at timestamptz PRIMARY KEY DEFAULT clock_timestamp())", database.url);
  const early = new pg.Client({ connectionString: database.url });
  await early.connect();
  await early.query("BEGIN; INSERT INTO prepared DEFAULT VALUES");
  await sql("INSERT INTO prepared DEFAULT VALUES", database.url);
  const bridge = createBridge({ registry: createRegistry([standard, plugin]) });
  const route = bridge.route("r", {
    startup_timeout_ms: 60_000,
    exit_on_empty: true,
    input: { sqlx: { url: database.url, table: "prepared", cursor_column: "at", cursor_safety: "snapshot" } },
    output: { memory: { topic: "prepared", capacity: 10 } },
  });
  await route.start();
  const waits = () => route.status().input?.details?.["waits_for_transactions"] === true;
  await eventually(waits, "the wait for the open transaction");
  await early.query("PREPARE TRANSACTION 'mqb_test'");
  await early.end();
  // Allows several polls of the open transactions.
  await sleep(1000);
  expect(waits()).toBe(true);
  await sql("COMMIT PREPARED 'mqb_test'", database.url);
  expect(await route.done).toMatchObject({ outcome: "completed" });
  expect(route.status().accounting.received).toBe(2);
});

it("a sequence with a cache is rejected, because its values are not ordered", async () => {
  await sql(
    "CREATE SEQUENCE cached CACHE 10; CREATE TABLE c (id bigint PRIMARY KEY DEFAULT nextval('cached'))",
    database.url,
  );
  const bridge = createBridge({ registry: createRegistry([standard, plugin]) });
  const opening = bridge.openConsumer({
    sqlx: { url: database.url, table: "c", cursor_column: "id", cursor_safety: "snapshot" },
  });
  await expect(opening).rejects.toThrow(/10 numbers at once/);
});
