import { writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import {
  clickhouseDatabase,
  expectTail,
  fieldOf,
  mysqlDatabase,
  postgresDatabase,
  SLOWLY,
  whileWriting,
} from "./databases.ts";
import { createShell, recipe } from "./shell.ts";

const command = recipe("connectors/clickhouse");
const [ch, pg, my] = await Promise.all([clickhouseDatabase(), postgresDatabase(), mysqlDatabase()]);
const setUp = () => createShell({ CH: ch.url, PG: pg.url, MY: my.url });

it("loads a file, and replaces the rows only if all are valid", async () => {
  const { dir, succeed, run } = await setUp();
  const write = (rows: string) => writeFileSync(dir.file("events.csv"), `id,kind\n${rows}`);
  const ids = () => ch.run("SELECT id FROM events ORDER BY id");
  write("1,a\n");
  await succeed(command("--overwrite"));
  write("2,b\n");
  await succeed(command('mqb copy events.csv "$CH?table=events"'));
  expect(await ids()).toEqual(["1", "2"]);
  // Without its comment, the column counts as declared and is not widened.
  await ch.run("ALTER TABLE events MODIFY COLUMN id REMOVE COMMENT");
  const definition = await ch.run("ALTER TABLE events MODIFY COMMENT 'mine'; SHOW CREATE events");
  write("3,a\nx,b\n");
  expect((await run(`${command("--overwrite")} --batch-size 1`)).code).toBe(1);
  expect(await ids()).toEqual(["1", "2"]);
  write("3,a\n");
  await succeed(command("--overwrite"));
  expect(await ids()).toEqual(["3"]);
  expect(await ch.run("SHOW CREATE events")).toEqual(definition);
  expect(await ch.run("SHOW TABLES LIKE 'mqb%'")).toEqual([]);
});

it("replaces rows by key, and rejects a table that would keep both", async () => {
  const { dir, succeed, run } = await setUp();
  const row = (country: string, n: number) =>
    `{"window_start":"2027-01-09T00:01:00Z","country":"${country}","n":${n}}\n`;
  writeFileSync(dir.file("totals.jsonl"), row("DE", 3) + row("FR", 1));
  await succeed(command("totals.jsonl"));
  writeFileSync(dir.file("totals.jsonl"), row("DE", 5) + row("DE", 4));
  await succeed(command("totals.jsonl"));
  expect(await ch.run("SELECT n FROM totals FINAL ORDER BY country")).toEqual(["4", "1"]);

  const { code, stderr } = await run('mqb copy totals.jsonl "$CH?table=totals&key=country"');
  expect(code).not.toBe(0);
  expect(stderr).toContain("because it is ordered by (window_start, country)");
  await ch.run("DROP TABLE totals");
});

it("loads new and updated rows", async () => {
  const { succeed } = await setUp();
  const load =
    'mqb copy "$PG?table=orders&cursor_column=updated_at&checkpoint_store=orders.json" "$CH?table=orders" --resume';
  await pg.run(`CREATE TABLE orders (id int PRIMARY KEY, total int, updated_at timestamptz NOT NULL DEFAULT now());
    INSERT INTO orders VALUES (1, 10), (2, 20)`);
  await succeed(load);
  await pg.run("UPDATE orders SET total = 11, updated_at = now() WHERE id = 1");
  expect((await succeed(load)).stdout).toContain("copied 1 row");
  expect(await ch.run("SELECT total FROM orders FINAL ORDER BY id")).toEqual(["11", "20"]);
  await ch.run("TRUNCATE TABLE orders");
  await succeed(load);
  expect(await ch.run("SELECT total FROM orders FINAL ORDER BY id")).toEqual(["11", "20"]);
});

it("creates a table with the sorting and partition keys of its source", async () => {
  const { succeed } = await setUp();
  await ch.run(`CREATE TABLE hits (day Date, site Nullable(String), n UInt32) ENGINE = MergeTree
    PARTITION BY (toYYYYMM(day), n % 110) PRIMARY KEY site ORDER BY (site, intHash32(n)) SETTINGS allow_nullable_key = 1;
    INSERT INTO hits SELECT '2024-01-02', 'a', number FROM numbers(110) SETTINGS max_partitions_per_insert_block = 0`);
  const keysOf = (table: string) =>
    ch.run(`SELECT partition_key, primary_key, sorting_key, total_rows FROM system.tables
      WHERE database = currentDatabase() AND name = '${table}'`);
  await succeed('mqb copy "$CH?table=hits" "$CH?table=hits_all"');
  expect(await keysOf("hits_all")).toEqual(await keysOf("hits"));
  await succeed('mqb copy "$CH?table=hits" "$CH?table=hits_some" --fields site,n');
  expect(await keysOf("hits_some")).toEqual([",,,110"]);
});

it("creates Array columns, and selects rows and columns", async () => {
  const { succeed } = await setUp();
  await pg.run(
    "CREATE TABLE tagged (id int, n int, tags text[]); INSERT INTO tagged VALUES (1, 5, '{a,NULL}'), (2, NULL, NULL)",
  );
  expect((await succeed('mqb copy "$PG/tagged" "$CH?table=exact"')).stderr).toContain("nullable_arrays=array");
  expect(await ch.run("SELECT ifNull(tags, 'none') FROM exact ORDER BY id")).toEqual(['["a",null]', "none"]);
  await succeed('mqb copy "$PG/tagged" "$CH?nullable_arrays=array"');
  expect(await ch.run("SELECT toTypeName(tags), tags FROM tagged ORDER BY id")).toEqual([
    "Array(Nullable(String)),['a',NULL]",
    "Array(Nullable(String)),[]",
  ]);
  const { lines } = await succeed('mqb copy "$CH/tagged?where=id < 3&select_columns=n&cursor_column=n" - --last 2');
  expect(lines).toEqual(['{"n":null}', '{"n":5}']);
});

it("stores a decimal without a precision as a number, and rejects one that does not fit", async () => {
  const { run, succeed } = await setUp();
  await pg.run("CREATE TABLE prices (price numeric); INSERT INTO prices VALUES (9.5), (100)");
  await succeed('mqb copy "$PG?table=prices" "$CH?table=prices"');
  expect(await ch.run("SELECT max(price), sum(price) FROM prices")).toEqual(["100,109.5"]);

  await succeed('mqb copy "$PG?query=select sum(price) as total from prices" "$CH?table=totals"');
  expect(await ch.run("SELECT toTypeName(total), total FROM totals")).toEqual(["Nullable(Decimal(65, 30)),109.5"]);

  const rejected = await run('mqb copy "$PG?query=select 1e-31 as total" "$CH?table=totals"');
  expect(rejected).toMatchObject({ code: 1, stderr: expect.stringContaining("create the table yourself") });
});

it("converts a zero date to null", async () => {
  const { run, succeed } = await setUp();
  await my.run(`SET sql_mode = ''; CREATE TABLE people (id int PRIMARY KEY, d date);
    INSERT INTO people VALUES (1, '0000-00-00'), (2, '2026-01-02'), (3, NULL)`);
  const rejected = await run('mqb copy "$MY?table=people" "$CH?table=unconverted"');
  expect(rejected).toMatchObject({ code: 1, stderr: expect.stringContaining("|edit?compute.d=") });

  await succeed(`mqb copy "$MY?table=people" "$CH?table=people"'|edit?compute.d=d == "0000-00-00" ? null : d'`);
  expect(await ch.run("SELECT toTypeName(d), d FROM people ORDER BY id")).toEqual(
    ["\\N", "2026-01-02", "\\N"].map((value) => `Nullable(Date32),${value}`),
  );
});

it("removes the fraction of a time for a DateTime column", async () => {
  const { dir, run, succeed } = await setUp();
  await ch.run("CREATE TABLE visits (ts DateTime('UTC')) ENGINE = MergeTree ORDER BY ts");
  await dir.write("visits.jsonl", '{"ts":"2026-01-02T03:04:05.123Z"}\n');
  const rejected = await run('mqb copy visits.jsonl "$CH?table=visits"');
  expect(rejected).toMatchObject({ code: 1, stderr: expect.stringContaining("|edit?compute.ts=") });

  await succeed('mqb copy visits.jsonl "$CH?table=visits|edit?compute.ts=ts[0:18]"');
  expect(await ch.run("SELECT ts FROM visits")).toEqual(["2026-01-02 03:04:05"]);
});

it("exports a table, its last rows and its new rows", async () => {
  const shell = await setUp();
  const { succeed } = shell;
  await ch.run(`CREATE OR REPLACE TABLE events (id UInt32, kind String) ENGINE = MergeTree ORDER BY kind;
    INSERT INTO events VALUES (3, 'a'), (1, 'a'), (2, 'b')`);
  await succeed(command("events.parquet"));
  expect((await succeed("mqb copy events.parquet -")).lines).toHaveLength(3);
  const counts = 'mqb copy "$CH?query=select kind, count() as n from events group by kind order by kind" -';
  expect(fieldOf((await succeed(counts)).lines, "n")).toEqual([2, 1]);
  expect(fieldOf((await succeed(command("--last"))).lines, "id")).toEqual([2, 3]);
  const resumed = 'mqb copy "$CH?table=events&cursor_column=id" "$PG?table=events" --resume';
  await succeed(resumed);
  const write = () => ch.run("INSERT INTO events VALUES (4, 'c')");
  await expectTail(shell, `${command("--last")} --follow`, "id", { before: [2, 3], write, added: [4] });
  await succeed(resumed);
  expect(await pg.run("SELECT id FROM events ORDER BY id")).toEqual(["1", "2", "3", "4"]);
});

it("ends a cursor at the rows that existed", async () => {
  const { succeed } = await setUp();
  const insert = (n: number) => ch.run(`INSERT INTO busy SELECT number + ${20 * n} FROM numbers(20)`);
  await ch.run("CREATE TABLE busy (id UInt32) ENGINE = Memory");
  await insert(0);
  const { lines } = await whileWriting(
    (n) => insert(n + 1),
    () =>
      succeed(
        `mqb copy "$CH?table=busy&cursor_column=id" ${SLOWLY.replace("size 5", "size 10").replace("ms=30", "ms=40")}`,
      ),
  );
  expect(fieldOf(lines, "id")).toEqual(lines.map((_, id) => id));
  expect(lines.length).toBeGreaterThanOrEqual(20);
});
