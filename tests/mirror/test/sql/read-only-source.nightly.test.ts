import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { runCli, WAIT_FOR_SLOT } from "../../../sql/test/cli.ts";
import { type Database, serverUrl } from "../../../sql/test/databases.ts";
import { mirrorsMysqlWithReadOnlyUser, mirrorsPartitions } from "./read-only-source-suite.ts";
import { createReadOnlyMirror, POLL, prepareRoute, TIMEOUT, tryDrain, withUser } from "./read-only-source.ts";

const TABLES = [
  "CREATE TABLE t (id int PRIMARY KEY, v int)",
  "INSERT INTO t VALUES (1, 1)",
  "CREATE PUBLICATION dba FOR ALL TABLES",
];

mirrorsPartitions("postgres", true);
mirrorsPartitions("postgres18", false);
mirrorsPartitions("postgres18", true);
mirrorsMysqlWithReadOnlyUser("mysql8");

it("copies and verifies with only a publication in the URI", TIMEOUT, async () => {
  const other = ["CREATE SCHEMA other", "CREATE TABLE other.u (id int PRIMARY KEY)"];
  const mirror = await createReadOnlyMirror("postgres18", {}, ...TABLES, ...other);
  const { source, target, dir, input } = mirror;
  const uris = [`${input.url.replace("postgres:", "postgres-cdc:")}?publication=dba&consume=mirror`, target.url];
  const copy = () => runCli(dir.path, "copy", ...uris, "--drain", WAIT_FOR_SLOT);
  await copy();

  await mirror.write("INSERT INTO other.u VALUES (1)");
  expect(JSON.stringify(await copy())).not.toContain(" again: ");
  expect(JSON.stringify(await runCli(dir.path, "verify", ...uris))).toContain("tables: 2 equal, 0 different");
  expect(await source.query("SELECT pubname FROM pg_publication")).toEqual(["dba"]);
});

async function onStandby(sql: string): Promise<unknown[]> {
  const client = new pg.Client(serverUrl("postgres_standby"));
  await client.connect();
  try {
    return (await client.query({ text: sql, rowMode: "array" })).rows.flat();
  } finally {
    await client.end();
  }
}

async function replayed(primary: Database): Promise<void> {
  const [lsn] = await primary.query("SELECT pg_current_wal_lsn()");
  await expect.poll(() => onStandby(`SELECT pg_last_wal_replay_lsn() >= '${lsn}'`), POLL).toEqual([true]);
}

it("mirrors a standby", TIMEOUT, async () => {
  const mirror = await createReadOnlyMirror("postgres_primary", {}, ...TABLES);
  const { source, route, input } = mirror;
  input.url = withUser(serverUrl("postgres_standby", source.name), mirror.role);
  await replayed(source);

  const own = { postgres_cdc: { ...input, publication: undefined, tables: "*" } };
  expect((await tryDrain({ ...route, input: own })).error).toMatch(/read-only transaction.*set publication=name/);

  // Only the primary can end the wait of a new slot.
  const logging = setInterval(() => void source.query("SELECT pg_log_standby_snapshot()"), 1500);
  onTestFinished(() => clearInterval(logging));
  const first = await tryDrain(route);
  expect(first.error).toBe("");
  expect(first.warnings).toContain("is a standby, so mqb cannot notice that it lags");

  await mirror.write("UPDATE t SET v = 2", "CREATE TABLE later AS SELECT 1 AS v");
  await replayed(source);
  await mirror.expectMirrored("t", "later");

  const { route: running } = prepareRoute(route);
  await running.start();
  await mirror.write("ALTER TABLE t ALTER v TYPE bigint USING v + 1", "INSERT INTO t VALUES (2, 2)");
  await expect.poll(() => mirror.targetRows("t"), POLL).toEqual(["1|3", "2|2"]);
  await running.stop();
});
