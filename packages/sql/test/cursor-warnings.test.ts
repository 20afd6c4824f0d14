import { describe, expect, it } from "vitest";
import type { SqlxConfig } from "../src/config.ts";
import type { PreparedPages } from "../src/contract.ts";
import { openFake } from "./fake-database.ts";

const SAFE = { cursor_column: "id", cursor_id: "c", cursor_safety: "none", checkpoint_store: "memory:" } as const;

async function warnings(table: { nulls?: true; last?: string }, config: Partial<SqlxConfig>, draining = false) {
  const { consumer, log } = await openFake(
    {
      preparePages: async () => ({ kind: "str", last: async () => table.last }) as unknown as PreparedPages,
      describe: async () => ({
        sql: "t",
        columns: [{ name: "id", type: "text", generated: false }],
        uniqueKeys: [["id"]],
      }),
      execute: async () => (table.nulls ? [["1"]] : []),
    },
    config,
    draining,
  );
  await consumer.close();
  return log.at("warn");
}

describe("opening a cursor", () => {
  it("does not warn about a safe one", async () => {
    expect(await warnings({ last: "019b76da-a800-7000-8000-000000000000" }, SAFE)).toEqual([]);
  });

  it("warns about NULL values, also in a one-time copy", async () => {
    expect(await warnings({ nulls: true }, { cursor_column: "id" }, true)).toEqual([
      expect.stringContaining("contains NULL"),
    ]);
  });

  it("warns about random UUIDs", async () => {
    const last = "ffe3c1d2-5b1a-4c7e-9d20-0123456789ab";
    expect(await warnings({ last }, SAFE)).toEqual([expect.stringContaining("random UUIDs")]);
  });

  it("warns about a missing cursor_id", async () => {
    expect(await warnings({}, { cursor_column: "id" })).toEqual([expect.stringContaining("no cursor_id")]);
  });
});
