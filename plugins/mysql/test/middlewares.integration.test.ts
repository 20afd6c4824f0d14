import aggregate from "@mqb/aggregate";
import { createBridge, createRegistry } from "@mqb/core";
import { describeError } from "@mqb/core/plugin";
import file from "@mqb/file";
import lookup from "@mqb/lookup";
import standard from "@mqb/standard";
import { fakeContext, TempDir } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

const registry = createRegistry([standard, file, aggregate, lookup, plugin]);
let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

const rows = (query: string) => sql(query, database.url);

/** Runs the records through a route of this name, and returns its output lines. */
async function through(
  name: string,
  middleware: object,
  records: readonly object[],
  batch_size = 500,
): Promise<string[]> {
  await using dir = await TempDir.create();
  await dir.write("in.jsonl", records.map((record) => `${JSON.stringify(record)}\n`).join(""));
  const bridge = createBridge({ registry, baseDir: dir.path });
  const route = bridge.route(name, {
    startup_timeout_ms: 60_000,
    exit_on_empty: true,
    concurrency: 1,
    batch_size,
    input: { file: { path: "in.jsonl", format: "raw" }, middlewares: [middleware] },
    output: { file: { path: "out.jsonl", format: "raw" } },
  });
  await route.start();
  const { outcome, error } = await route.done;
  await bridge.stop();
  expect(outcome, describeError(error)).toBe("completed");
  return (await dir.read("out.jsonl")).trimEnd().split("\n");
}

describe("states of an aggregate", () => {
  async function counts(route: string, keys: readonly string[], more = {}): Promise<number[]> {
    const options = { store: database.url, key: "${payload:k}", into: "s", fields: { n: "count" }, ...more };
    const lines = await through(
      route,
      { aggregate: options },
      keys.map((k) => ({ k })),
      10,
    );
    return lines.map((line) => (JSON.parse(line) as { s: { n: number } }).s.n);
  }

  async function open(table: string) {
    const store = await plugin.stores!["mysql"]!.open(`${database.url}?table=${table}`, fakeContext(), {
      purpose: "aggregate",
      namespace: "r",
    });
    onTestFinished(() => store.close());
    return store;
  }

  it.each(["shared", "single_writer"])("survive a restart, with keys compared as bytes: %s", async (consistency) => {
    const keys = ["a", "A", "á", "a ", "a\u0000", "🚀", "🚁", "✓".repeat(250), "\\'); DROP TABLE t; -- ?"];
    expect(await counts(consistency, keys, { consistency })).toEqual(keys.map(() => 1));
    const store = database.url.replace(/^mysql:/, "mariadb:");
    expect(await counts(consistency, keys, { consistency, store })).toEqual(keys.map(() => 2));
  });

  it("count each message once across concurrent routes", async () => {
    const keys = Array.from({ length: 60 }, (_, i) => `k${i % 3}`);
    await Promise.all([counts("both", keys), counts("both", [...keys].reverse())]);
    expect(await counts("both", ["k0", "k1", "k2"])).toEqual([41, 41, 41]);
  });

  it("are written only with the current version", async () => {
    const store = await open("fenced");
    const put = async (key: string, text: string, expectedVersion: string | null) =>
      (await store.putMany([{ key, value: Buffer.from(text), expectedVersion }]))[0];
    expect(await put("a", "[1]", null)).toEqual({ type: "written", version: "1" });
    expect(await put("a", "[2]", "1")).toEqual({ type: "written", version: "2" });
    for (const stale of [null, "1"])
      expect(await put("a", "[3]", stale)).toMatchObject({ type: "conflict", current: { version: "2" } });
    expect(await put("b", "[1]", "1")).toEqual({ type: "conflict" });
    expect(await rows("SELECT agg_key, state, version FROM fenced")).toEqual([["a", "[2]", "2"]]);
  });

  it("may together exceed the statement size limit", async () => {
    const store = await open("large");
    // Quotes are sent as hex, which doubles their size.
    const value = Buffer.alloc(Number(await rows("SELECT @@max_allowed_packet DIV 16")), "'");
    await store.putMany(Array.from({ length: 8 }, (_, i) => ({ key: `k${i}`, value })));
    expect(await rows(`SELECT COUNT(*) FROM large WHERE LENGTH(state) = ${value.length}`)).toEqual([["8"]]);
  });
});

describe("the lookup middleware", () => {
  beforeAll(() =>
    rows(
      "CREATE TABLE users (name VARCHAR(40) PRIMARY KEY, n BIGINT UNSIGNED); INSERT INTO users VALUES ('ann', 18446744073709551615), ('o''b', NULL)",
    ),
  );

  it.each(["= ${payload:name}", "IN (${payload:name})"])(
    "gives each message of a batch its own row, or none: %s",
    async (test) => {
      const cases = [
        ["ann", '{"name":"ann","n":18446744073709551615}'],
        ["' OR ''='", "null"],
        ["o'b", `{"name":"o'b","n":null}`],
      ];
      // More lookups than fit in one statement.
      const requests = Array.from({ length: 250 }, (_, i) => cases[i % cases.length]!);
      const from = {
        sqlx: { url: database.url, table: "users", lookup_query: `SELECT name, n FROM users WHERE name ${test}` },
      };
      const lines = await through(
        "r",
        { lookup: { from, into: "user" } },
        requests.map(([name]) => ({ name })),
      );
      expect(lines).toEqual(requests.map(([name, user]) => `{"name":"${name}","user":${user}}`));
    },
  );
});
