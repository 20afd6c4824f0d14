import { readFile, writeFile } from "node:fs/promises";
import { compileFields } from "@mqb/json";
import { afterAll, beforeAll, expect, it } from "vitest";
import { read, send } from "./endpoints.ts";
import { freshDatabase, sql } from "./server.ts";
import { BECOMES_NULL, CREATE_TYPES, TYPES } from "./type-values.ts";

const PAGE = new URL("../../../docs/types/postgresql.md", import.meta.url);

let database: Awaited<ReturnType<typeof freshDatabase>>;
const rows = (query: string) => sql(query, database.url);
beforeAll(async () => {
  database = await freshDatabase();
  await rows(CREATE_TYPES);
});
afterAll(() => database.drop());

/** Each value as JSON and as stored by the sink. The server formats the values of both tables. */
interface RoundTrip {
  readonly type: string;
  readonly value: string | null;
  readonly json: string;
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
    const finder = compileFields([[`c${i}`]]);
    for (let id = 0; id <= values.length; id++) {
      const line = Buffer.from(texts[id]!);
      finder.find(line, 0, line.length);
      const json = line.toString("utf8", finder.starts[0], finder.ends[0]);
      results.push({ type, value: found[id]![0]!, json, back: found[id]![1]! });
    }
  }
  return results;
}

function cell(text: string | null): string {
  if (text === null) return "NULL";
  const shown = text.replace(/[\n\t\r]/g, (char) => ({ "\n": "\\n", "\t": "\\t", "\r": "\\r" })[char]!);
  const fence = shown.includes("`") ? "``" : "`";
  return shown === "" ? "(empty)" : `${fence}${shown.replaceAll("|", "\\|")}${fence}`;
}

function pageOf(results: readonly RoundTrip[]): string {
  const lines = results.map(({ type, value, json, back }) => {
    return `| ${type} | ${cell(value)} | ${cell(json)} | ${value === back ? "unchanged" : cell(back)} |`;
  });
  return `# PostgreSQL types

This table shows how a cursor emits each value as JSON, and the result of writing it to an identical table with \`columns: auto\`.
It is checked by \`plugins/postgres/test/types.integration.test.ts\`. To regenerate it, run
\`MQB_WRITE_DOCS=1 pnpm vitest run --project integration plugins/postgres/test/types\`.

| type | value | as JSON | round trip |
| --- | --- | --- | --- |
${lines.join("\n")}
`;
}

it("a value of each type survives a round trip through JSON", async () => {
  const results = await roundTrip();
  for (const { type, value, back } of results) {
    const becomesNull = value !== null && BECOMES_NULL[type]?.includes(value);
    expect(back, `${type}: ${value}`).toBe(becomesNull ? null : value);
  }
  const page = pageOf(results);
  if (process.env["MQB_WRITE_DOCS"]) await writeFile(PAGE, page);
  expect(await readFile(PAGE, "utf8")).toBe(page);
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
