import { createBridge } from "@mqb/core";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { cdcInput, createDatabase, drain, registry } from "./databases.ts";
import { ALL, TABLE, testSink } from "./sink-suite.ts";

testSink("postgres18");

it.each([
  ["FOR TABLE t WITH (publish_generated_columns = stored)", ["1|2|NULL", "2|4|NULL"]],
  ["FOR TABLE t (id, st)", ["1|2|NULL", "2|4|NULL"]],
  ["FOR TABLE t", ["1|NULL|NULL", "2|NULL|NULL"]],
])("snapshot rows and changes have the same generated columns: %s", async (publication, expected) => {
  await using dir = await TempDir.create();
  const source = await createDatabase(
    "postgres18",
    "CREATE TABLE t (id int PRIMARY KEY, st int GENERATED ALWAYS AS (id * 2) STORED, vi int GENERATED ALWAYS AS (id * 3) VIRTUAL)",
    `CREATE PUBLICATION p ${publication}`,
    "INSERT INTO t VALUES (1)",
  );
  const target = await createDatabase("sqlite", "CREATE TABLE t (id int PRIMARY KEY, st int, vi int)");
  const route = {
    input: cdcInput(source, dir),
    output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } },
  };
  Object.assign(Object.values(route.input)[0], { omit_generated_columns: true });
  await drain(route);
  await source.query("INSERT INTO t VALUES (2)");
  await drain(route);
  expect(await target.query(ALL)).toEqual(expected);
});

it("does not skip the changes made while the publication was missing", async () => {
  await using dir = await TempDir.create();
  const source = await createDatabase("postgres18", TABLE, "CREATE PUBLICATION p FOR TABLE t");
  const config = { input: cdcInput(source, dir), output: { null: null } };
  await drain(config);
  for (const sql of ["DROP PUBLICATION p", "INSERT INTO t VALUES (1)", "CREATE PUBLICATION p FOR TABLE t"])
    await source.query(sql);
  const bridge = createBridge({ registry });
  onTestFinished(async () => void (await bridge.stop()));
  const route = bridge.route("r", { ...config, exit_on_empty: true, startup_timeout_ms: 60_000 });
  await route.start();
  expect(await route.done).toMatchObject({ outcome: "failed" });
  expect(route.status().error).toContain("publication");
});
