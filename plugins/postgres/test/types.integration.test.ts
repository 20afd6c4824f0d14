import { afterAll, beforeAll, expect, it } from "vitest";
import { read, send } from "./endpoints.ts";
import { freshDatabase, sql } from "./server.ts";
import { BECOMES_NULL, CREATE_TYPES, TYPES } from "./type-values.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
const rows = (query: string) => sql(query, database.url);
beforeAll(async () => {
  database = await freshDatabase();
  await rows(CREATE_TYPES);
});
afterAll(() => database.drop());

/** Each value in the source and in the sink. The server formats the values of both tables. */
interface RoundTrip {
  readonly type: string;
  readonly value: string | null;
  readonly back: string | null;
}

async function roundTrip(): Promise<RoundTrip[]> {
  const types = Object.entries(TYPES);
  const columns = types.map(([type], i) => `c${i} ${type}`).join(", ");
  await rows(`CREATE TABLE source (id int PRIMARY KEY, ${columns}); CREATE TABLE sink (LIKE source)`);
  const max = Math.max(...types.map(([, values]) => values.length));
  for (let id = 0; id <= max; id++) {
    const values = types.map(([, all]) => (all[id] === undefined ? "NULL" : `'${all[id]!.replaceAll("'", "''")}'`));
    await rows(`INSERT INTO source VALUES (${id}, ${values.join(", ")})`);
  }
  const texts = await read({ url: database.url, table: "source", cursor_column: "id" });
  expect(await send({ url: database.url, table: "sink", columns: "auto" }, texts)).toEqual(new Map());
  const results: RoundTrip[] = [];
  for (const [i, [type, values]] of types.entries()) {
    const found = await rows(`SELECT s.c${i}::text, t.c${i}::text FROM source s JOIN sink t USING (id) ORDER BY id`);
    for (let id = 0; id <= values.length; id++) {
      results.push({ type, value: found[id]![0]!, back: found[id]![1]! });
    }
  }
  return results;
}

it("a value of each type survives a round trip through JSON", async () => {
  const results = await roundTrip();
  for (const { type, value, back } of results) {
    const becomesNull = value !== null && BECOMES_NULL[type]?.includes(value);
    expect(back, `${type}: ${value}`).toBe(becomesNull ? null : value);
  }
});

it("column names may contain uppercase letters, keywords, quotes and special characters", async () => {
  const names = [
    "Order",
    "select",
    'with "quotes"',
    "a b",
    "ümlaut",
    "$1",
    "?",
    "%s",
    "a'b",
    "a\\b",
    "${payload:x}",
    "x.y",
  ];
  const quoted = names.map((name) => `"${name.replaceAll('"', '""')}"`);
  await rows(
    `CREATE SCHEMA "Shop"; CREATE TABLE "Shop"."Order" ("Id" int PRIMARY KEY, ${quoted.map((name) => `${name} text`).join(", ")});
     CREATE TABLE "Shop"."Copy" (LIKE "Shop"."Order" INCLUDING ALL)`,
  );
  const record = Object.fromEntries(names.map((name, i) => [name, `value ${i}`]));
  const target = { url: database.url, table: "Shop.Order" };
  const lines = [JSON.stringify({ Id: 1, ...record }), JSON.stringify({ Id: 2, ...record })];
  expect(await send({ ...target, columns: "auto", key: "Id" }, [...lines, lines[0]!])).toEqual(new Map());
  const texts = await read({ ...target, cursor_column: "Id", cursor_id: "c" });
  expect(texts).toEqual(lines);
  for (const options of [{ columns: "auto" }, { columns: "auto", bulk_copy: true }]) {
    await rows('TRUNCATE "Shop"."Copy"');
    expect(await send({ ...target, table: "Shop.Copy", ...options }, texts)).toEqual(new Map());
    expect(await rows('SELECT * FROM "Shop"."Copy" EXCEPT SELECT * FROM "Shop"."Order"')).toEqual([]);
    expect(await rows('SELECT count(*) FROM "Shop"."Copy"')).toEqual([["2"]]);
  }
});

it.each([
  ["in one statement", []],
  ["after a rejection", [String.raw`{"id":9,"j":1,"b":"\u0000"}`]],
])("writes every kind of value to json and jsonb columns %s", async (_, invalid) => {
  const values = [String.raw`{"a": ["\"\\", "é😀", 1.50]}`, '"NULL"', '""', "[]", "false", "1", "null"];
  const payloads = values.map((value, id) => `{"id":${id},"j":${value},"b":${value}}`);
  await rows("DROP TABLE IF EXISTS documents; CREATE TABLE documents (id int, j json, b jsonb)");
  const sink = { url: database.url, table: "documents", columns: "auto", json_strings: "keep" };

  expect([...(await send(sink, [...payloads, ...invalid])).keys()]).toEqual(invalid.map(() => values.length));
  const stored = values.map((value) => (value === "null" ? [null, null] : [value, value]));
  expect(await rows("SELECT j, b FROM documents ORDER BY id")).toEqual(stored);
});
