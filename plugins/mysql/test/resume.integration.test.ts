import { fileURLToPath } from "node:url";
import { randomFrom, runInterrupted, TempDir } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { freshDatabase, numbers, sql } from "./server.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
/** The number of interruptions per copy. For a long run, set MQB_TEST_INTERRUPTIONS=20. */
const INTERRUPTIONS = Number(process.env["MQB_TEST_INTERRUPTIONS"] ?? "4");
const ROWS = 10_000;
const SEED = 20_253;
const BATCH = 100;
/** One batch in flight, plus those whose position is being written. */
const IN_FLIGHT = 4 * BATCH;
/** Rows per transaction. */
const TRANSACTION_ROWS = 500;

let dir: TempDir;
let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeEach(async () => {
  dir = await TempDir.create();
  database = await freshDatabase();
  await rows("CREATE TABLE source (id BIGINT PRIMARY KEY, text VARCHAR(40)); CREATE TABLE writes (id BIGINT)");
  // A sink that keeps duplicates, so that they can be counted.
  await rows(
    "CREATE TABLE sink (id BIGINT PRIMARY KEY, text VARCHAR(40)); CREATE TRIGGER written AFTER INSERT ON sink FOR EACH ROW INSERT INTO writes VALUES (new.id); CREATE TRIGGER again AFTER UPDATE ON sink FOR EACH ROW INSERT INTO writes VALUES (new.id)",
  );
});
afterEach(async () => {
  await database.drop();
  await dir.remove();
});

const rows = (query: string) => sql(query, database.url);
const fill = (from: number, to: number) =>
  rows(`INSERT INTO source SELECT seq, CONCAT('row ', seq) FROM ${numbers(from, to)}`);
const written = async () => Number((await rows("SELECT COUNT(*) FROM sink"))[0]![0]);

/** The first and last id of one of `parts` equal parts of the ids after `from`. */
function part(index: number, parts: number, from = 0): [number, number] {
  const end = (count: number): number => from + Math.floor(((ROWS - from) * count) / parts);
  return [end(index) + 1, end(index + 1)];
}

const addRows = async (run: number): Promise<void> => void (await fill(...part(run, INTERRUPTIONS + 1)));

/**
 * Repeatedly interrupts a copy with SIGKILL or SIGTERM after its first batch, then lets it finish. Only the last run
 * drains, and `before` adds rows for each run, so that every run makes progress and none ends before its interruption.
 */
async function copyWithInterruptions(source: string, before = addRows): Promise<void> {
  const target = `${database.url}?table=sink&columns=auto&key=id|delay?delay_ms=20`;
  const flags = ["--startup-timeout", "60", "--resume", "--concurrency", "1", "--batch-size", `${BATCH}`];
  const interruptions = await runInterrupted({
    args: [`${ROOT}/apps/cli/dist/mqb.cjs`, "copy", source, target, ...flags, "--plugin", `${ROOT}/plugins/mysql`],
    ...{ cwd: dir.path, env: { HOME: dir.path } },
    ...{ times: INTERRUPTIONS, random: randomFrom(SEED), progress: written, before, finalArgs: ["--drain"] },
  });
  expect(interruptions).toBe(INTERRUPTIONS);
}

/** Rows in flight may be duplicated. `times` is a SQL expression for how often an id is expected otherwise. */
async function expectOnce(inFlight: number, times = "1"): Promise<void> {
  expect(await rows("SELECT * FROM source EXCEPT SELECT * FROM sink")).toEqual([]);
  expect(await written()).toBe(ROWS);
  const perRow = "SELECT id, COUNT(*) AS n FROM writes GROUP BY id";
  const again = `SELECT COALESCE(SUM(n - ${times}), 0) FROM (${perRow}) AS w WHERE n > ${times}`;
  expect(Number((await rows(again))[0]![0])).toBeLessThanOrEqual(INTERRUPTIONS * inFlight);
}

const TIMEOUT_MS = 60_000 + 60_000 * INTERRUPTIONS;

describe("a copy that is interrupted at random and resumed", () => {
  it(
    "copies each row from table to table once",
    async () => {
      await copyWithInterruptions(`${database.url}?table=source&cursor_column=id`);
      await expectOnce(IN_FLIGHT);
    },
    TIMEOUT_MS,
  );

  it(
    "delivers each existing row once, and each concurrent insert as a row, a change or both",
    async () => {
      await fill(1, ROWS / 2);
      // From the second run on, the log position is stored and these arrive as changes.
      const change = async (run: number): Promise<void> => {
        if (run === 0) return;
        const [first, last] = part(run - 1, INTERRUPTIONS, ROWS / 2);
        for (let from = first; from <= last; from += TRANSACTION_ROWS)
          await fill(from, Math.min(last, from + TRANSACTION_ROWS - 1));
      };
      const query = `tables=["source"]&consume=capture_all&checkpoint_store=file://${dir.file("position.json")}`;
      await copyWithInterruptions(`${database.url.replace(/^mysql/, "mysql-cdc")}?${query}`, change);
      await expectOnce(IN_FLIGHT + TRANSACTION_ROWS, `(CASE WHEN id > ${ROWS / 2} THEN 2 ELSE 1 END)`);
    },
    TIMEOUT_MS,
  );
});
