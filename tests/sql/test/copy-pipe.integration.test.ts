/** Only the pipe preserves the line break in a `json` value, so the column `mark` shows which path each row took. */
import { readFileSync } from "node:fs";
import { createBridge } from "@mqb/core";
import { describeError } from "@mqb/sdk";
import { recordingLogger, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { createDatabase, type Database, drain, registry } from "./databases.ts";
import { createMirror } from "./mirror.ts";

const COLUMNS = "id int PRIMARY KEY, amount numeric(6,2), note text, mark json";
const TABLE = `CREATE TABLE t (${COLUMNS})`;
const PIPED = "strpos(mark::text, E'\\n') > 0";
const NOTE = "E'é\\t\\\\\\n' || n";
const DIGEST = "SELECT count(*), md5(string_agg(concat_ws('|', id, amount, note), ',' ORDER BY id)) FROM t";

const rowsUpTo = (count: number): string =>
  `SELECT n AS id, (n % 1000 + 0.25)::numeric(6,2) AS amount, ${NOTE} AS note, E'[\\n]'::json AS mark FROM generate_series(1, ${count}) n`;
const tableOf = (count: number): string[] => [TABLE, `INSERT INTO t ${rowsUpTo(count)}`];
const pipedRows = async (database: Database): Promise<number> =>
  Number(await database.query(`SELECT count(*) FROM t WHERE ${PIPED}`));

const scan = ({ url }: Database) => ({ sqlx: { url, table: "t", value_format: "standard" } });
const snapshot = ({ url }: Database) => ({ postgres_cdc: { url, tables: "*", consume: "snapshot" } });
const into = ({ url }: Database, options: object = {}) => ({
  sqlx: { url, table: "t", columns: "detect", auto_create_table: true, value_format: "standard", ...options },
});

async function run(config: object, limit?: number) {
  const bridge = createBridge({ registry, log: recordingLogger() });
  try {
    const route = bridge.route("copy", { ...config, exit_on_empty: true }, limit === undefined ? {} : { limit });
    await route.start();
    return await route.done;
  } finally {
    await bridge.stop();
  }
}

/** Returns two databases. `reset` empties the target, and runs statements in it. */
async function databases(...statements: string[]) {
  const source = await createDatabase("postgres", ...statements);
  const target = await createDatabase("postgres");
  const reset = async (...sql: string[]) => {
    for (const one of ["DROP SCHEMA public CASCADE", "CREATE SCHEMA public", ...sql]) await target.query(one);
  };
  return { source, target, reset };
}

describe.each([
  ["a scan", scan],
  ["a snapshot", snapshot],
])("%s", (_, input) => {
  it("is piped over several pages, up to the limit", async () => {
    const long = "UPDATE t SET note = repeat('x', 3 << 20) WHERE id = 9000";
    const { source, target, reset } = await databases(...tableOf(20_000), long);
    const result = await run({ input: input(source), output: into(target), batch_size: 5000 });
    expect(result).toMatchObject({ outcome: "completed", accounting: { received: 20_000, delivered: 20_000 } });
    expect(await target.query(DIGEST)).toEqual(await source.query(DIGEST));
    expect(await pipedRows(target)).toBe(20_000);
    await reset();
    expect((await run({ input: input(source), output: into(target) }, 8200)).accounting.delivered).toBe(8200);
    expect([await pipedRows(target), await target.query("SELECT count(*) FROM t")]).toEqual([8200, ["8200"]]);
  });

  it("is piped only if the sink would insert the same values", async () => {
    const { source, target, reset } = await databases(...tableOf(3));
    const reordered = "CREATE TABLE t (mark json, extra int DEFAULT 1, note text, amount numeric(6,2), id int)";
    const view = [
      "CREATE TABLE base (id int, amount numeric(6,2), note text, mark json)",
      "CREATE VIEW t AS TABLE base",
    ];
    const cases: [piped: boolean, target: string[], options?: object][] = [
      [true, [TABLE]],
      [true, [reordered]],
      [true, [TABLE.replace("id int", "id int GENERATED ALWAYS AS IDENTITY")]],
      [true, [TABLE, "INSERT INTO t VALUES (7)"], { load_mode: "replace" }],
      [false, [TABLE], { bulk_copy: false }],
      [false, [TABLE], { key: "id" }],
      [false, [TABLE], { json_strings: "parse" }],
      [false, [TABLE], { nul_characters: "remove" }],
      [false, [TABLE.replace("(6,2)", "(7,2)")]],
      [false, [TABLE.replace("(6,2)", "(6,2) GENERATED ALWAYS AS (id + 0.25) STORED")]],
      [false, [TABLE, "ALTER TABLE t ENABLE ROW LEVEL SECURITY"]],
      [false, view],
    ];
    for (const [isPiped, statements, options] of cases) {
      // Change events cannot be loaded.
      if (options && "load_mode" in options && input === snapshot) continue;
      await reset(...statements);
      await drain({ input: input(source), output: into(target, options) });
      const name = JSON.stringify([statements, options]);
      expect(await target.query(DIGEST), name).toEqual(await source.query(DIGEST));
      expect(await pipedRows(target), name).toBe(isPiped ? 3 : 0);
    }
  });

  it("is not piped past a middleware that changes it", async () => {
    const { source, target } = await databases(...tableOf(3));
    await drain({
      input: input(source),
      output: { ...into(target), middlewares: [{ edit: { set: { note: "new" } } }] },
    });
    expect(await target.query(`SELECT DISTINCT note, ${PIPED} FROM t`)).toEqual(["new|f"]);
  });

  it("does not round a value for a narrower column", async () => {
    const { source, target, reset } = await databases(...tableOf(1));
    await reset(TABLE.replace("(6,2)", "(6,1)"));
    const { error } = await run({ input: input(source), output: into(target), on_error: "fail" });
    expect(describeError(error)).toContain("more than 1 decimal places");
  });

  it("rejects a row as the ordinary path does, and pipes the other batches", async () => {
    const { source, target, reset } = await databases(...tableOf(30), "UPDATE t SET mark = 'null' WHERE id = 14");
    await using dir = await TempDir.create();
    const copy = async (options: object, name: string) => {
      const checked = [TABLE, "ALTER TABLE t ADD CHECK (id NOT IN (13, 14))"];
      const route = { input: input(source), batch_size: 10, concurrency: 1 };
      await reset(...checked);
      const { error } = await run({ ...route, output: into(target, options), on_error: "fail" });
      const stopped = [describeError(error).replace(/message [\da-f-]{36}/, ""), await target.query(DIGEST)];
      await reset(...checked);
      const middlewares = [{ dlq: { endpoint: { file: { path: dir.file(name), format: "json" } } } }];
      const { accounting } = await run({ ...route, output: { ...into(target, options), middlewares } });
      const letters = readFileSync(dir.file(name), "utf8").trim().split("\n").map(stableFields);
      return { stopped, accounting, letters, rows: await target.query(DIGEST) };
    };
    const ordinary = await copy({ bulk_copy: false }, "ordinary.jsonl");
    expect(ordinary.accounting).toMatchObject({ delivered: 28, deadLettered: 2 });
    expect(await copy({}, "piped.jsonl")).toEqual(ordinary);
    expect(await pipedRows(target)).toBeGreaterThanOrEqual(10);
  });
});

/** Omits the id, the times, the log position and the output's fingerprint of a dead letter. */
function stableFields(line: string): unknown {
  const { payload, metadata } = JSON.parse(line) as { payload: unknown; metadata: Record<string, string> };
  return [payload, Object.entries(metadata).filter(([key]) => !/lsn|order|time|_at$|dlq.output/.test(key))];
}

it("stores only whole rows of a scan that fails, and nothing of a load", async () => {
  const { source, target, reset } = await databases();
  const input = { sqlx: { url: source.url, query: `${rowsUpTo(30_000)} WHERE 1 / (20000 - n) >= 0` } };
  const { outcome, error, accounting } = await run({ input, output: into(target) });
  expect([outcome, describeError(error)]).toEqual(["failed", expect.stringContaining("division by zero")]);
  expect(accounting.delivered).toBeGreaterThan(0);
  for (const statement of tableOf(accounting.delivered)) await source.query(statement);
  expect(await target.query(DIGEST)).toEqual(await source.query(DIGEST));
  expect(await pipedRows(target)).toBe(accounting.delivered);
  await reset(TABLE);
  expect((await run({ input, output: into(target, { load_mode: "replace" }) })).outcome).toBe("failed");
  expect(await target.query("SELECT count(*) FROM t")).toEqual(["0"]);
});

it("pipes each table of a database, and replaces the rows in a second copy", async () => {
  const { source, target } = await databases(
    ...tableOf(5),
    `CREATE TABLE u AS ${rowsUpTo(2)}`,
    "CREATE TABLE v (n int)",
  );
  const route = { input: snapshot(source), output: { sqlx: { url: target.url } } };
  await drain(route);
  expect(await pipedRows(target)).toBe(5);
  expect(await target.query(`SELECT count(*), (SELECT count(*) FROM v) FROM u WHERE ${PIPED}`)).toEqual(["2|0"]);
  await source.query("UPDATE t SET note = 'changed'");
  await drain({ ...route, output: { sqlx: { url: target.url, load_mode: "replace" } } });
  expect(await target.query(DIGEST)).toEqual(await source.query(DIGEST));
  expect(await target.query("SELECT count(*) FROM u")).toEqual(["2"]);
});

it("continues a piped snapshot after its last acked key", async () => {
  const { source, target } = await databases(...tableOf(30));
  await using dir = await TempDir.create();
  const input = { postgres_cdc: { ...snapshot(source).postgres_cdc, checkpoint_store: dir.file("state.json") } };
  await run({ input, output: into(target) }, 12);
  expect((await run({ input, output: into(target) })).accounting.received).toBe(18);
  expect(await target.query(DIGEST)).toEqual(await source.query(DIGEST));
  expect(await pipedRows(target)).toBe(30);
});

it("continues an interrupted copy of a database, but gives a load all rows", async () => {
  const { source, target } = await databases(...tableOf(30));
  await using dir = await TempDir.create();
  const input = { postgres_cdc: { ...snapshot(source).postgres_cdc, checkpoint_store: dir.file("state.json") } };
  const sqlx = { url: target.url };
  await run({ input, output: { sqlx } }, 12);
  expect((await run({ input, output: { sqlx } })).accounting.received).toBe(18);

  await run({ input, output: { sqlx: { ...sqlx, on_conflict: "update" } } }, 12);
  await run({ input, output: { sqlx: { ...sqlx, load_mode: "replace" } } });
  expect(await target.query(DIGEST)).toEqual(await source.query(DIGEST));
});

it("pipes the first copy of a mirror and a later one", async () => {
  const keyless = [`CREATE TABLE k AS ${rowsUpTo(2)}`, "ALTER TABLE k REPLICA IDENTITY FULL"];
  const { source, target, route, write } = await createMirror("postgres", "postgres", ...tableOf(9000), ...keyless);
  await drain(route);
  expect(await pipedRows(target)).toBe(9000);
  // A change must find the row of a table without a key by its values.
  expect(await target.query(`SELECT count(*) FROM k WHERE NOT ${PIPED}`)).toEqual(["2"]);
  await write("DELETE FROM t WHERE id > 8500", "ALTER TABLE t ALTER amount TYPE numeric(9,3)");
  await drain(route);
  expect(await target.query(DIGEST)).toEqual(await source.query(DIGEST));
  expect(await pipedRows(target)).toBe(8500);
});
