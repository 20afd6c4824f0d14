import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { runCli } from "./cli.ts";
import { createDatabase } from "./databases.ts";

const UPSERT =
  "INSERT INTO t (k, v) VALUES (${payload:k}, ${payload:v}) ON CONFLICT (k) DO UPDATE SET v = excluded.v RETURNING v";

it.for([
  ["postgres", "input"],
  ["sqlite", "output"],
] as const)(
  "saves a message as a dead letter if %s rejects the write of a lookup on the %s",
  async ([server, side]) => {
    const db = await createDatabase(server, "CREATE TABLE t (k int PRIMARY KEY, v int CHECK (v < 100))");
    await using dir = await TempDir.create();
    await dir.write("in.jsonl", '{"k":1,"v":10}\n{"k":2,"v":500}\n{"k":3,"v":20}\n');
    const route = {
      input: { file: { path: "in.jsonl", format: "raw" } },
      output: { file: { path: "out.jsonl", format: "raw" } },
    };
    const middlewares = [{ lookup: { from: { sqlx: { url: db.url, table: "t", lookup_query: UPSERT } }, into: "r" } }];
    await dir.write(
      "mqb.json",
      JSON.stringify({ routes: { r: { ...route, [side]: { ...route[side], middlewares } } } }),
    );

    const { code, stderr } = await runCli(dir.path, "run", "-c", "mqb.json", "--drain");
    expect(code, stderr).toBe(1);
    expect(stderr).toMatch(/check constraint/i);
    expect(await dir.read("out.jsonl")).toBe('{"k":1,"v":10,"r":{"v":10}}\n{"k":3,"v":20,"r":{"v":20}}\n');
    expect(JSON.parse(await dir.read(".mqb/mqb-route-r/dead-letters.jsonl")).payload).toBe('{"k":2,"v":500}');
    expect(await db.query("SELECT k, v FROM t ORDER BY k")).toEqual(["1|10", "3|20"]);
  },
);
