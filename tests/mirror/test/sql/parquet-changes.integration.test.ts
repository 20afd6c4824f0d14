import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { cdcInput, createDatabase, drain } from "../../../sql/test/databases.ts";

it.each([
  ["postgres", "lake/"],
  ["mariadb", "t.parquet"],
] as const)("the changes of %s can be told apart and ordered in %s", async (server, path) => {
  await using dir = await TempDir.create();
  // PostgreSQL stores this value out of line, and omits it from the new row of an update.
  const note = Array.from({ length: 600 }, (_, n) => Math.sin(n).toString(36).slice(3)).join("");
  const source = await createDatabase(
    server,
    "CREATE TABLE t (id int PRIMARY KEY, v int, note text)",
    `INSERT INTO t VALUES (1, 1, '${note}')`,
    ...(server === "postgres" ? ["CREATE PUBLICATION p FOR TABLE t"] : []),
  );
  const file = { path: dir.file(path), format: "parquet" };
  const input = cdcInput(source, dir);
  await drain({ input, output: { file } });
  const many = Array.from({ length: 17 }, (_, n) => n + 10);
  for (const statement of [
    "UPDATE t SET v = NULL",
    "UPDATE t SET id = 2",
    "DELETE FROM t",
    `INSERT INTO t (id) VALUES (${many.join("), (")})`,
    "TRUNCATE t",
  ])
    await source.query(statement);
  await drain({ input, output: { file } });

  await drain({ input: { file }, output: { file: { path: dir.file("rows"), format: "raw" } } });
  const lines = (await dir.read("rows")).trim().split("\n");
  const rows = lines.map((line) => JSON.parse(line) as { _mqb_position: string } & Record<string, unknown>);
  rows.reverse().sort((a, b) => (a._mqb_position < b._mqb_position ? -1 : 1));
  const unchanged = server === "postgres" ? ["note"] : null;
  expect(
    rows.map((row) => ["_mqb_operation", "id", "v", "_mqb_unchanged", "_mqb_previous_key"].map((name) => row[name])),
  ).toEqual([
    ["insert", 1, 1, null, null],
    ["update", 1, null, unchanged, null],
    ["update", 2, null, unchanged, '{"id":1}'],
    ["delete", 2, null, null, null],
    ...many.map((id) => ["insert", id, null, null, null]),
    ["truncate", null, null, null, null],
  ]);
  expect(new Set(rows.map((row) => row._mqb_position)).size).toBe(rows.length);
});
