import { createBridge, createRegistry } from "@mqb/core";
import { describeError } from "@mqb/core/plugin";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";
import { sql } from "./endpoints.ts";

it("a rerun into a plain INSERT does not collide with batches that were in flight when a row failed", async () => {
  await using dir = await TempDir.create();
  const [from, to] = [dir.file("from.db"), dir.file("to.db")];
  const rows = Array.from({ length: 40 }, (_, id) => `(${id}, ${id === 7 ? -1 : 1})`);
  await sql(from, "CREATE TABLE t (id INTEGER PRIMARY KEY, v INTEGER)");
  await sql(from, `INSERT INTO t VALUES ${rows.join()}`);
  await sql(to, "CREATE TABLE t (id INTEGER PRIMARY KEY, v INTEGER CHECK (v > 0))");
  const run = async () => {
    const route = createBridge({ registry: createRegistry([plugin]) }).route("r", {
      input: { sqlx: { url: `sqlite://${from}`, table: "t", cursor_column: "id", cursor_id: "c" } },
      output: {
        sqlx: { url: `sqlite://${to}`, table: "t", insert_query: "INSERT INTO t VALUES (${payload:id}, ${payload:v})" },
      },
      on_error: "fail",
      exit_on_empty: true,
      concurrency: 4,
      batch_size: 5,
    });
    await route.start();
    const { outcome, error, accounting } = await route.done;
    return { outcome, delivered: accounting.delivered, error: describeError(error) };
  };
  const failure = { outcome: "failed", error: expect.stringContaining("CHECK") };
  expect(await run()).toEqual({ ...failure, delivered: 7 });
  expect(await run()).toEqual({ ...failure, delivered: 0 });
  await sql(from, "UPDATE t SET v = 1");
  expect(await run()).toMatchObject({ outcome: "completed", delivered: 33 });
});
