import { expect, it } from "vitest";
import { type PagePool, preparePages } from "../src/source/pages.ts";

it.each(["date", "datetime", "timestamp"])(
  "a position in a %s is compared in a mode that accepts zero dates",
  async (type) => {
    const requests: string[] = [];
    const session = { rows: async (sql: string) => void requests.push(sql) };
    const pool: PagePool = {
      target: "here",
      transaction: () => expect.unreachable(),
      use: (work) => work(session as never),
    };
    const table = { sql: "t", columns: [{ name: "k", type, base: type, generated: false }], uniqueKeys: [] };
    await preparePages(pool, { cursor: "k" } as never, table).read("0000-00-00", 1, new AbortController().signal);
    expect(requests).toEqual([expect.stringContaining("SELECT /*+ SET_VAR(sql_mode = 'ALLOW_INVALID_DATES') */ `k`")]);
  },
);
