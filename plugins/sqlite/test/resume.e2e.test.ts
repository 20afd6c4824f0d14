import { fileURLToPath } from "node:url";
import { randomFrom, runInterrupted, TempDir } from "@mqb/testkit";
import { afterEach, beforeEach, expect, it } from "vitest";
import { sql } from "./endpoints.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
/** The number of interruptions. For a long run, set MQB_TEST_INTERRUPTIONS=20. */
const INTERRUPTIONS = Number(process.env["MQB_TEST_INTERRUPTIONS"] ?? "4");
const ROWS = 20_000;
const SEED = 20_252;

let dir: TempDir;
beforeEach(async () => {
  dir = await TempDir.create();
});
afterEach(() => dir.remove());

it(
  "a copy from SQLite to SQLite that is interrupted at random delivers each row once",
  async () => {
    const [from, to] = [dir.file("from.db"), dir.file("to.db")];
    const wal = "PRAGMA journal_mode = WAL";
    await sql(from, wal, "CREATE TABLE source (id INTEGER PRIMARY KEY, text TEXT)");
    // Only the last run drains and each run has new rows, so none ends before its interruption.
    const rowsBefore = (run: number): number => Math.floor((ROWS * run) / (INTERRUPTIONS + 1));
    const addRows = async (run: number): Promise<void> => {
      const ids = `s(i) AS (SELECT ${rowsBefore(run) + 1} UNION ALL SELECT i + 1 FROM s WHERE i < ${rowsBefore(run + 1)})`;
      await sql(from, `INSERT INTO source WITH RECURSIVE ${ids} SELECT i, 'row ' || i FROM s`);
    };
    // Keeps duplicates, so that they can be counted.
    await sql(to, wal, "CREATE TABLE sink (id INTEGER PRIMARY KEY, text TEXT)");
    await sql(to, "CREATE TABLE times (id INTEGER, text TEXT)");
    await sql(
      to,
      "CREATE TRIGGER again AFTER INSERT ON sink BEGIN INSERT INTO times VALUES (new.id, new.text); END",
      "CREATE TRIGGER changed AFTER UPDATE ON sink BEGIN INSERT INTO times VALUES (new.id, new.text); END",
    );
    const source = `sqlite://${from}?table=source&cursor_column=id`;
    const target = `sqlite://${to}?table=sink&columns=auto&key=id|delay?delay_ms=20`;
    const flags = ["--resume", "--concurrency", "1", "--batch-size", "100", "--plugin", `${ROOT}/plugins/sqlite`];
    const interruptions = await runInterrupted({
      args: [`${ROOT}/apps/cli/dist/mqb.cjs`, "copy", source, target, ...flags],
      finalArgs: ["--drain"],
      before: addRows,
      cwd: dir.path,
      env: { HOME: dir.path },
      times: INTERRUPTIONS,
      random: randomFrom(SEED),
      progress: async () => Number((await sql(to, "SELECT coalesce(max(id), 0) FROM sink"))[0]![0]),
    });
    expect(interruptions).toBe(INTERRUPTIONS);
    expect(await sql(to, "SELECT count(*), min(id), max(id), count(DISTINCT text) FROM sink")).toEqual([
      [BigInt(ROWS), 1n, BigInt(ROWS), BigInt(ROWS)],
    ]);
    expect(await sql(to, "SELECT count(*) FROM sink WHERE text <> 'row ' || id")).toEqual([[0n]]);
    // Rows in flight may be duplicated: one batch, plus those whose position is being written.
    const [[times]] = (await sql(to, "SELECT count(*) FROM times")) as [[bigint]];
    expect(Number(times) - ROWS).toBeLessThanOrEqual(interruptions * 100 * 4);
  },
  60_000 + 60_000 * INTERRUPTIONS,
);
