import { createBridge, createRegistry } from "@mqb/core";
import { TempDir } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { testQueueLeases } from "../../../packages/sql/test/queue-leases.ts";
import plugin from "../src/index.ts";
import { sql } from "./endpoints.ts";

let dir: TempDir;
let path: string;
beforeEach(async () => {
  dir = await TempDir.create();
  path = dir.file("q.db");
});
afterEach(() => dir.remove());

testQueueLeases({
  plugin,
  url: () => `sqlite://${path}`,
  sql: (statement) => sql(path, statement),
  types: { bytes: "BLOB", time: "DATETIME" },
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
