import { afterEach, beforeEach, expect, it } from "vitest";
import type { Capture } from "../../../../packages/sql/test/capture.ts";
import { read } from "../endpoints.ts";
import { freshDatabase, isMysql, sql } from "../server.ts";
import { typesOf } from "../type-values.ts";
import { openCapture } from "./capture.ts";
import { MIXED_ROWS } from "./mixed-rows.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
let opened: Capture[];
const rows = (query: string) => sql(query, database.url);
beforeEach(async () => {
  database = await freshDatabase();
  opened = [];
});
afterEach(async () => {
  for (const capture of opened) await capture.close();
  await database.drop();
});

async function capture(options: Readonly<Record<string, unknown>> = {}, more = {}): Promise<Capture> {
  const result = await openCapture(
    { url: database.url, cursor_id: "c", checkpoint_store: "memory://", ...options },
    more,
  );
  opened.push(result);
  return result;
}

const texts = (messages: Iterable<{ text(): string }>): string[] => Array.from(messages, (message) => message.text());

it("delivers changes with their metadata in commit order", async () => {
  await rows("CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(20))");
  const source = await capture({}, { positions: true });
  await rows("INSERT INTO t VALUES (1, 'a'), (2, 'b')");
  await rows(
    "UPDATE t SET v = 'c' WHERE id = 1; UPDATE t SET id = 3 WHERE id = 2; DELETE FROM t WHERE id = 3; TRUNCATE t",
  );
  const messages = await source.take(6);
  expect(texts(messages)).toEqual([
    '{"id":1,"v":"a"}',
    '{"id":2,"v":"b"}',
    '{"id":1,"v":"c"}',
    '{"id":3,"v":"b"}',
    '{"id":3,"v":"b"}',
    "{}",
  ]);
  const of = (name: string) => messages.map(({ metadata }) => metadata.get(name));
  expect(of("mysql.operation")).toEqual(["insert", "insert", "update", "update", "delete", "truncate"]);
  expect(of("mysql.key")).toEqual(["[1]", "[2]", "[1]", "[3]", "[3]", undefined]);
  expect(of("mysql.old_key")).toEqual([undefined, undefined, undefined, "[2]", undefined, undefined]);
  expect(new Set(of("mysql.table"))).toEqual(new Set(["t"]));
  expect(new Set(of("mysql.schema"))).toEqual(new Set([new URL(database.url).pathname.slice(1)]));
  const form = (await isMysql()) ? /^[\da-f-]{36}:\d+$/ : /^\d+-\d+-\d+$/;
  expect(of("mysql.gtid").every((gtid) => form.test(gtid ?? ""))).toBe(true);
  expect(new Set(of("mysql.gtid")).size).toBe(5);
  expect(of("mysql.position").every((position) => /^binlog\.\d{6}:\d+$/.test(position ?? ""))).toBe(true);
  expect(of("mqb.src.mysql_ordinal")).toEqual(["0", "1", "0", "0", "0", "0"]);
  expect(new Set(messages.map(({ id }) => id)).size).toBe(6);
});

it("encodes every type like a cursor, in changes and in snapshots", async () => {
  const types = typesOf(await isMysql());
  const columns = types.map(([type], i) => `c${i} ${type}`).join(", ");
  await rows(`CREATE TABLE source (id INT PRIMARY KEY, ${columns})`);
  const source = await capture();
  const max = Math.max(...types.map(([, values]) => values.length));
  for (let id = 0; id <= max; id++) {
    const values = types.map(([, all]) => all[id] ?? "NULL");
    await rows(`SET sql_mode = ''; INSERT INTO source VALUES (${id}, ${values.join(", ")})`);
  }
  const expected = await read({ url: database.url, table: "source", cursor_column: "id" });
  expect(texts(await source.take(max + 1))).toEqual(expected);
  const snapshot = await capture({ consume: "snapshot" }, { draining: true });
  expect(texts(await snapshot.drain())).toEqual(expected);
});

it("encodes JSON, integers after a YEAR and strings after a geometry like a cursor", async () => {
  const source = await capture();
  await rows(MIXED_ROWS);
  const expected = await read({ url: database.url, table: "t", cursor_column: "id" });
  expect(texts(await source.take(expected.length))).toEqual(expected);
});
