import { fileURLToPath } from "node:url";
import { integer, pick, type Random, randomFrom, runProcess, TempDir } from "@mqb/testkit";
import { expect } from "vitest";
import { cdcInput, createDatabase, type Database, isPostgres, type Server } from "../../../sql/test/databases.ts";

const TABLE =
  "CREATE TABLE t (tenant varchar(9), id int, code int NOT NULL UNIQUE, n int, big text NOT NULL, PRIMARY KEY (tenant, id))";
const CONTENTS = "SELECT tenant, id, code, n, length(big), substr(big, 1, 8) FROM t ORDER BY tenant, id";
const STATEMENTS = 30;
const PROCESS = fileURLToPath(new URL("./mirror-process.mjs", import.meta.url));

export interface MirrorRun {
  readonly source: Server;
  readonly targets: readonly Server[];
  readonly seed: number;
  readonly rounds: number;
  readonly replicaIdentity?: string;
  readonly splitKeyChange?: boolean;
}

/** Applies random DML, kills and restarts the mirror, and expects each target to equal the source after every round. */
export async function checkMirror(run: MirrorRun): Promise<void> {
  await using dir = await TempDir.create();
  const random = randomFrom(run.seed);
  const source = await createDatabase(run.source, TABLE);
  const targets = await Promise.all(run.targets.map((server) => createDatabase(server, TABLE)));
  if (isPostgres(run.source)) {
    await source.query(
      `ALTER TABLE t ALTER big SET STORAGE EXTERNAL, REPLICA IDENTITY ${run.replicaIdentity ?? "DEFAULT"}`,
    );
    await source.query("CREATE PUBLICATION p FOR TABLE t");
  }
  const options = { consume: "capture_new", split_key_change: run.splitKeyChange ?? false };
  const mirror = async (batchSizes: number[], killAfter = Number.POSITIVE_INFINITY) => {
    const routes = targets.map(({ server, url }) => [
      server,
      {
        input: cdcInput(source, dir, server, options),
        output: { sqlx: { url, table: "t", columns: "auto", key: "tenant,id" } },
        batch_size: pick(random, batchSizes),
        concurrency: pick(random, [1, 4]),
        exit_on_empty: true,
        startup_timeout_ms: 60_000,
      },
    ]);
    await using child = runProcess({ args: [PROCESS, JSON.stringify(Object.fromEntries(routes)), `${killAfter}`] });
    const { code, signal } = await child.ended;
    expect(signal ?? code, child.stderr).toBe(Number.isFinite(killAfter) ? "SIGKILL" : 0);
  };
  await mirror([1]);
  for (let round = 0; round < run.rounds; round++) {
    const events = await mutate(source, random, round % 2 === 1);
    await mirror([1, 2, 7], integer(random, round % 3 === 2 ? 1 : events, events) * targets.length);
    await mirror([1, 3, 50, 1000]);
    const expected = await source.query(CONTENTS);
    expect(expected).not.toEqual([]);
    for (const target of targets)
      expect(await target.query(CONTENTS), `${target.server}, round ${round}`).toEqual(expected);
  }
}

/**
 * Returns the approximate number of events before the final padding. The padding keeps the last transaction unfinished
 * at the kill, so that it is replayed, and does not overwrite the values that a faulty replay would corrupt.
 */
async function mutate(source: Database, random: Random, truncates: boolean): Promise<number> {
  const run = async (statements: number): Promise<void> => {
    for (let i = 0; i < statements; i++) {
      const rows = await source.query("SELECT tenant, id, code FROM t ORDER BY code");
      await source.query(
        randomStatement(
          random,
          rows.map((row) => row.split("|")),
        ),
      );
    }
  };
  if (truncates) {
    await run(5);
    await source.query("TRUNCATE t");
  }
  await run(STATEMENTS);
  await source.query("BEGIN");
  await run(5);
  await source.query("ROLLBACK");
  await source.query("BEGIN");
  await run(STATEMENTS);
  const { length } = await source.query("SELECT 1 FROM t");
  for (let events = 0; events < 5 * STATEMENTS; events += length)
    await source.query("UPDATE t SET n = coalesce(n, 0) + 1");
  await source.query("COMMIT");
  return 3 * STATEMENTS;
}

/** Keys and codes come from small ranges, so that different rows reuse them. */
function randomStatement(random: Random, rows: string[][]): string {
  const range = Array.from({ length: 16 }, (_, i) => `${i}`);
  const tenant = pick(random, ["a", "b"]);
  const id = pick(
    random,
    range.filter((item) => !rows.some((row) => row[0] === tenant && row[1] === item)),
  );
  const code = pick(
    random,
    range.filter((item) => !rows.some((row) => row[2] === item)),
  );
  const n = pick(random, ["NULL", integer(random, 0, 1e6)]);
  const big = `repeat('${integer(random, 1e5, 9e5)}', ${pick(random, [1, 600, 600])})`;
  if (rows.length < integer(random, 3, 14)) return `INSERT INTO t VALUES ('${tenant}', ${id}, ${code}, ${n}, ${big})`;
  const where = `WHERE code = ${pick(random, rows)[2]}`;
  return pick(random, [
    `UPDATE t SET n = ${n} WHERE tenant = '${tenant}'`,
    `UPDATE t SET big = ${big} ${where}`,
    `UPDATE t SET code = ${code} ${where}`,
    `UPDATE t SET tenant = '${tenant}', id = ${id} ${where}`,
    `UPDATE t SET tenant = '${tenant}', id = ${id}, code = ${code} ${where}`,
    `DELETE FROM t ${where} OR id = ${id}`,
  ]);
}
