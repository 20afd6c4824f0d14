import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { runCli } from "./cli.ts";
import { createDatabase } from "./databases.ts";

async function copyFrom(options: string, step: string) {
  await using dir = await TempDir.create();
  const { url } = await createDatabase(
    "mariadb",
    "CREATE TABLE t (id int PRIMARY KEY, flags bit(8))",
    "INSERT INTO t VALUES (1, 5), (2, 53), (3, NULL)",
  );
  const { code, stdout, stderr } = await runCli(dir.path, "copy", `${url}?${options}`, `-|${step}`);
  const lines = stdout.split("\n").filter(Boolean);
  return { code, stderr, ids: lines.map((line) => JSON.parse(line).id) };
}

it.each([
  "filter?flags == 53",
  "filter?5 == flags",
  "filter?flags in [5, 53]",
  "filter?flags in [1..9]",
  "edit?compute.twice=flags * 2",
  "transform?expression={id: id, twice: flags * 2}",
])("refuses to use the characters of a BIT column as a number in %s", async (step) => {
  expect(await copyFrom("table=t", step)).toMatchObject({
    code: 1,
    ids: [],
    stderr: expect.stringMatching(/uses "flags" as a number.*flags \+ 0/s),
  });
});

it.each([
  ["table=t", "filter?flags != null and id > 1"],
  [`query=${encodeURIComponent("SELECT id, flags + 0 AS flags FROM t")}`, "filter?flags == 53"],
])("filters a table with a BIT column, given %s and %s", async (options, step) => {
  expect(await copyFrom(options, step)).toMatchObject({ code: 0, ids: [2] });
});
