import { randomUUID } from "node:crypto";
import { TempDir } from "@mqb/testkit";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { runCli, WAIT_FOR_SLOT } from "../../../sql/test/cli.ts";
import { CLICKHOUSE_URL, POSTGRES_URL, queryClickHouse } from "./servers.ts";

async function setUp(...statements: string[]) {
  const name = `mqb_test_${randomUUID().slice(-12)}`;
  const postgres = new URL(`/${name}`, POSTGRES_URL).href;
  const [admin, source] = [new pg.Client(POSTGRES_URL), new pg.Client(postgres)];
  const dir = await TempDir.create();
  await admin.connect();
  await admin.query(`CREATE DATABASE ${name}`);
  await source.connect();
  await queryClickHouse(`CREATE DATABASE ${name}`);
  onTestFinished(async () => {
    const slots = `SELECT 1 FROM pg_replication_slots WHERE active AND database = '${name}'`;
    await expect.poll(async () => (await admin.query(slots)).rowCount).toBe(0);
    await source.end();
    await admin.query(`DROP DATABASE ${name} WITH (FORCE)`);
    await admin.end();
    await dir[Symbol.asyncDispose]();
    await queryClickHouse(`DROP DATABASE ${name} SYNC`);
  });
  for (const statement of statements) await source.query(statement);
  const run = (...args: string[]) => runCli(dir.path, ...args);
  const clickhouse = `${CLICKHOUSE_URL.replace(/^http/, "clickhouse")}/${name}`;
  return { name, dir, source, postgres, clickhouse, run };
}

function changesOf(postgres: string, slot: string, dir: TempDir): string {
  const position = `slot_name=${slot}&cursor_id=c&checkpoint_store=file://${dir.file("c.json")}`;
  return `${postgres.replace(/^\w+/, "postgres-cdc")}?publication=p&consume=capture_all&${position}`;
}

it("creates a table for a change stream with a composite key, and keeps it equal", async () => {
  const { name, dir, source, postgres, clickhouse, run } = await setUp(
    `CREATE TABLE t (tenant text, k bytea, at timestamptz, n int, doc jsonb, big bytea, PRIMARY KEY (tenant, k, at));
    ALTER TABLE t ALTER big SET STORAGE EXTERNAL; CREATE PUBLICATION p FOR TABLE t`,
    `INSERT INTO t SELECT 'é' || g, '\\xff00', '2024-01-02 03:04:05.5+02', g, 'null', decode(repeat('80', 4000 + g), 'hex')
    FROM generate_series(1, 3) g`,
  );
  const copy = () => run("copy", changesOf(postgres, name, dir), `${clickhouse}?table=t`, "--drain", WAIT_FOR_SLOT);
  expect(await copy()).toMatchObject({ code: 0, stderr: expect.stringContaining("ReplacingMergeTree") });
  await source.query(`UPDATE t SET k = '\\x81' WHERE n = 1; DELETE FROM t WHERE n = 2`);
  await source.query("ALTER TABLE t ADD extra text, ALTER n TYPE bigint");
  await source.query("UPDATE t SET extra = 'x', n = n + 5000000000, doc = NULL WHERE n = 3");
  expect(await copy()).toMatchObject({ code: 0 });
  expect(
    await queryClickHouse(
      `SELECT tenant, hex(k), n, doc, length(big), hex(left(big, 1)), extra FROM ${name}.t FINAL ORDER BY n`,
    ),
  ).toEqual(["é1\t81\t1\tnull\t4001\t80\t\\N", "é3\tFF00\t5000000003\t\\N\t4003\t80\tx"]);
  expect(await run("verify", `${clickhouse}?table=t`, postgres)).toMatchObject({ code: 0 });
});

it("does not merge the equal rows of a table without a key", async () => {
  const { name, dir, postgres, clickhouse, run } = await setUp(
    "CREATE TABLE t (v int NOT NULL); ALTER TABLE t REPLICA IDENTITY FULL; CREATE PUBLICATION p FOR TABLE t",
    "INSERT INTO t VALUES (1), (1)",
  );
  const result = await run("copy", changesOf(postgres, name, dir), `${clickhouse}?table=t`, "--drain", WAIT_FOR_SLOT);
  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining("public.t has no primary key") });
  expect(await queryClickHouse(`SHOW TABLES FROM ${name}`)).toEqual([]);
});

it("compares a prepared table by meaning, and finds each kind of difference", async () => {
  const { name, postgres, clickhouse, run } = await setUp(
    "CREATE TABLE t (id int PRIMARY KEY, price numeric, code text, bytes bytea, local timestamp, at timestamptz, f real)",
    `INSERT INTO t SELECT g, 1.50, 'ab', 'ab', '2024-07-01 12:00:00.5', '2024-07-01 12:00Z', 'NaN' FROM generate_series(1, 5) g`,
  );
  const columns = `id UInt64, price Decimal(9, 4), code FixedString(3), bytes String, local DateTime64(3, 'Europe/Berlin'),
    at DateTime('Asia/Tokyo'), f Float32`;
  await queryClickHouse(`CREATE TABLE ${name}.t (${columns}) ENGINE = MergeTree ORDER BY id`);
  await queryClickHouse(`INSERT INTO ${name}.t SELECT id, if(id = 2, '1.5001', '1.5'), 'ab', 'ab', '2024-07-01 12:00:00.5',
    '2024-07-01 21:00:00', nan FROM (SELECT arrayJoin([1, 2, 4, 5, 5]) AS id)`);
  const { code, stdout } = await run("verify", `${postgres}?tables=public.*`, clickhouse, "--json");
  const [report] = (JSON.parse(stdout) as { tables: { examples: unknown[] }[] }).tables;
  expect([code, report]).toMatchObject([1, { source_rows: 5, missing: 1, extra: 1, changed: 1 }]);
  expect(report!.examples).toContainEqual({ kind: "changed", key: '{"id":"2"}', columns: ["price"] });
});
