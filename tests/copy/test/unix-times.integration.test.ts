import { writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { clickhouseDatabase, mysqlDatabase, postgresDatabase } from "./databases.ts";
import { createShell } from "./shell.ts";

const pg = await postgresDatabase();
const mysql = await mysqlDatabase();
const clickhouse = await clickhouseDatabase();

it.each([
  ["PostgreSQL", pg, "(id int, at timestamptz)", "(extract(epoch FROM at) * 1000)::bigint"],
  ["MySQL", mysql, "(id int, at timestamp(3))", "round(unix_timestamp(at) * 1000)"],
  ["ClickHouse", clickhouse, "(id Int32, at DateTime64(3)) ENGINE = Memory", "toUnixTimestamp64Milli(at)"],
])("leads from a number in a timestamp column of %s to epoch", async (_, database, columns, milliseconds) => {
  const { dir, run, succeed } = await createShell({ DB: database.url });
  await database.run(`CREATE TABLE events ${columns}`);
  writeFileSync(dir.file("events.jsonl"), '{"id":1,"at":1767312000123}\n');

  const rejected = await run('mqb copy events.jsonl "$DB?table=events"');
  expect([rejected.code, rejected.stderr]).toEqual([1, expect.stringContaining("'|edit?epoch.at=ms'")]);

  await succeed('mqb copy events.jsonl "$DB?table=events|edit?epoch.at=ms"');
  expect(await database.run(`SELECT ${milliseconds} FROM events`)).toEqual(["1767312000123"]);
});

it("turns an integer key into a timestamp key", async () => {
  const { succeed } = await createShell({ PG: pg.url });
  await pg.run("CREATE TABLE ticks (at bigint PRIMARY KEY); INSERT INTO ticks VALUES (1767312000123)");

  await succeed('mqb copy "$PG?table=ticks" "$PG?table=times|edit?epoch.at=ms"');
  expect(await pg.run("SELECT pg_typeof(at) FROM times WHERE at = '2026-01-02 00:00:00.123Z'")).toEqual([
    "timestamp with time zone",
  ]);
  expect(await pg.run("SELECT 1 FROM pg_index WHERE indrelid = 'times'::regclass AND indisprimary")).toHaveLength(1);
});
