import { execFileSync, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { randomFrom, runInterrupted, TempDir } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { dropSlots } from "./cdc/slots.ts";
import { freshDatabase, freshName, sql } from "./server.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const CLI = `${ROOT}/apps/cli/dist/mqb.cjs`;
/** The number of interruptions per copy. For a long run, set MQB_TEST_INTERRUPTIONS=20. */
const INTERRUPTIONS = Number(process.env["MQB_TEST_INTERRUPTIONS"] ?? "4");
const ROWS = 20_000;
const SEED = 20_251;
const BATCH = 100;
/** One batch in flight, plus those whose position is being written. */
const IN_FLIGHT = 4 * BATCH;
/** Rows per transaction. */
const TRANSACTION_ROWS = 500;
/** Reads the file through an independent client. */
const HAS_SQLITE = spawnSync("sqlite3", ["-version"]).status === 0;

let dir: TempDir;
let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeEach(async () => {
  dir = await TempDir.create();
  database = await freshDatabase();
});
afterEach(async () => {
  await dropSlots(database.url);
  await database.drop();
  await dir.remove();
});

/** A sink that keeps duplicates, so that they can be counted. */
const SINK = `CREATE TABLE sink (id bigint PRIMARY KEY, text text); CREATE TABLE writes (id bigint);
  CREATE FUNCTION written() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO writes VALUES (new.id); RETURN NULL; END';
  CREATE TRIGGER written AFTER INSERT OR UPDATE ON sink FOR EACH ROW EXECUTE FUNCTION written()`;

/**
 * Each interruption may duplicate up to `inFlight` rows. `times` is a SQL expression for how often an id is expected
 * otherwise.
 */
async function expectOnce(inFlight: number, times = "1"): Promise<void> {
  expect(await sql("SELECT * FROM source EXCEPT SELECT * FROM sink", database.url)).toEqual([]);
  expect(await sql("SELECT count(*) FROM sink", database.url)).toEqual([[String(ROWS)]]);
  const perRow = "SELECT id, count(*) AS n FROM writes GROUP BY id";
  const again = `SELECT coalesce(sum(n - ${times}), 0) FROM (${perRow}) AS w WHERE n > ${times}`;
  const [[more]] = (await sql(again, database.url)) as [[string]];
  expect(Number(more)).toBeLessThanOrEqual(INTERRUPTIONS * inFlight);
}

/** The first and last id of one of `parts` equal parts of the ids after `from`. */
function part(index: number, parts: number, from = 0): [number, number] {
  const end = (count: number): number => from + Math.floor(((ROWS - from) * count) / parts);
  return [end(index) + 1, end(index + 1)];
}

const fill = (from: number, to: number) =>
  sql(`INSERT INTO source SELECT i, 'row ' || i FROM generate_series(${from}, ${to}) AS s(i)`, database.url);
const addRows = async (run: number): Promise<void> => void (await fill(...part(run, INTERRUPTIONS + 1)));

/**
 * Repeatedly interrupts a copy with SIGKILL or SIGTERM after its first batch, then lets it finish. Only the last run
 * drains, and `before` adds rows for each run, so that every run makes progress and none ends before its interruption.
 */
async function copyWithInterruptions(
  source: string,
  target: string,
  progress: () => Promise<number>,
  before = addRows,
): Promise<void> {
  const plugins = ["postgres", "sqlite"].flatMap((name) => ["--plugin", `${ROOT}/plugins/${name}`]);
  const flags = ["--startup-timeout", "60", "--resume", "--concurrency", "1", "--batch-size", `${BATCH}`, ...plugins];
  const interruptions = await runInterrupted({
    args: [CLI, "copy", source, `${target}|delay?delay_ms=20`, ...flags],
    ...{ cwd: dir.path, env: { HOME: dir.path } },
    ...{ times: INTERRUPTIONS, random: randomFrom(SEED), progress, before, finalArgs: ["--drain"] },
  });
  expect(interruptions).toBe(INTERRUPTIONS);
}

const TIMEOUT_MS = 60_000 + 60_000 * INTERRUPTIONS;

describe("a copy that is interrupted at random and resumed", () => {
  it(
    "copies each row from table to table once",
    async () => {
      await sql(`CREATE TABLE source (id bigint PRIMARY KEY, text text); ${SINK}`, database.url);
      const at = (table: string, query: string) => `${database.url}?table=${table}&${query}`;
      const written = async () => Number((await sql("SELECT coalesce(max(id), 0) FROM sink", database.url))[0]![0]);
      await copyWithInterruptions(at("source", "cursor_column=id"), at("sink", "columns=auto&key=id"), written);
      await expectOnce(IN_FLIGHT);
    },
    TIMEOUT_MS,
  );

  it.skipIf(!HAS_SQLITE)(
    "copies each row from PostgreSQL to SQLite once",
    async () => {
      await sql("CREATE TABLE source (id bigint PRIMARY KEY, text text)", database.url);
      const path = dir.file("sink.db");
      const sqlite = (query: string) =>
        execFileSync("sqlite3", ["-cmd", ".timeout 60000", path, query], { encoding: "utf8" }).trim();
      sqlite("PRAGMA journal_mode = WAL; CREATE TABLE sink (id INTEGER PRIMARY KEY, text TEXT)");
      const written = async () => Number(sqlite("SELECT coalesce(max(id), 0) FROM sink"));
      const source = `${database.url}?table=source&cursor_column=id`;
      await copyWithInterruptions(source, `sqlite://${path}?table=sink&columns=auto&key=id`, written);
      expect(sqlite("SELECT count(*), min(id), max(id), count(DISTINCT text) FROM sink")).toBe(
        `${ROWS}|1|${ROWS}|${ROWS}`,
      );
    },
    TIMEOUT_MS,
  );

  it(
    "delivers each existing row once, and each concurrent insert as a row, a change or both",
    async () => {
      await sql(
        `CREATE TABLE source (id bigint PRIMARY KEY, text text); ${SINK};
         CREATE PUBLICATION rows FOR TABLE source;
         INSERT INTO source SELECT i, 'row ' || i FROM generate_series(1, ${ROWS / 2}) AS s(i)`,
        database.url,
      );
      const written = async () => Number((await sql("SELECT count(*) FROM sink", database.url))[0]![0]);
      // From the second run on, the slot exists and these arrive as changes.
      const change = async (run: number): Promise<void> => {
        if (run === 0) return;
        const [first, last] = part(run - 1, INTERRUPTIONS, ROWS / 2);
        for (let from = first; from <= last; from += TRANSACTION_ROWS)
          await fill(from, Math.min(last, from + TRANSACTION_ROWS - 1));
      };
      const slot = `slot_name=${freshName("mqb_resume")}&checkpoint_store=file://${dir.file("position.json")}`;
      const query = `publication=rows&consume=capture_all&${slot}`;
      const source = `${database.url.replace(/^postgres/, "postgres-cdc")}?${query}`;
      await copyWithInterruptions(source, `${database.url}?table=sink&columns=auto&key=id`, written, change);
      // The rest of a table is read in its current state, so a concurrent insert arrives as a row and as a change.
      await expectOnce(IN_FLIGHT + TRANSACTION_ROWS, `(CASE WHEN id > ${ROWS / 2} THEN 2 ELSE 1 END)`);
    },
    TIMEOUT_MS,
  );
});
