import type { Side } from "@mqb/core/plugin";
import { fakeContext, TempDir } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { sql } from "./endpoints.ts";

let dir: TempDir;
beforeEach(async () => {
  dir = await TempDir.create();
});
afterEach(() => dir.remove());

async function runProbe(side: Side, more: object, query = "") {
  const { probe } = plugin.endpoints!["sqlx"]!.commands!;
  const context = { ...fakeContext({ plugins: [plugin], baseDir: dir.path }), side };
  return probe!({ url: `sqlite://new.db${query}`, table: "t", ...more }, context);
}

describe("probing a missing database", () => {
  it("succeeds if the sink will create it, and creates nothing", async () => {
    expect(await runProbe("output", { auto_create_table: true })).toEqual([
      { check: "exists", ok: true, detail: expect.stringMatching(/new\.db does not exist, and will be created/) },
    ]);
    await expect(dir.read("new.db")).rejects.toMatchObject({ code: "ENOENT" });
  });

  it.each([
    ["a sink that does not create its table", "output", "", {}],
    ["a sink that may not create the file", "output", "?mode=rw", { auto_create_table: true }],
    ["a source", "input", "", { cursor_column: "id" }],
    ["a source that may create the file, but not the table", "input", "?mode=rwc", { cursor_column: "id" }],
  ] as const)("fails for %s, and creates nothing", async (_, side, query, more) => {
    expect(await runProbe(side, more, query)).toMatchObject([{ ok: false, detail: expect.stringContaining("new.db") }]);
    await expect(dir.read("new.db")).rejects.toMatchObject({ code: "ENOENT" });
  });
});

it("probing an in-memory database reports no missing file", async () => {
  const results = await runProbe("output", { url: "sqlite::memory:", auto_create_table: true });
  expect(results[0]).toMatchObject({ ok: true, detail: expect.not.stringContaining("does not exist") });
});

it("probing a cursor reports no risk, even if its values are not unique", async () => {
  await sql(dir.file("new.db"), "CREATE TABLE t (id INTEGER)");
  expect((await runProbe("input", { cursor_column: "id" })).map(({ check }) => check)).toEqual(["reachable", "exists"]);
});
