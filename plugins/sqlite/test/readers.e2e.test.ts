import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { columnTexts } from "../../../packages/sql/test/endpoints.ts";
import { lookUp, read, readEveryWay, sql } from "./endpoints.ts";

const TYPES = ["INTEGER", "REAL", "TEXT", "BLOB", "NUMERIC", "BOOLEAN", "DATETIME", "JSON", ""];
const COLUMNS = TYPES.map((type) => type || "untyped");
/** Any column can hold any value. Each group makes the page reader fall back to another way of formatting rows. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  "integers and text": [
    "1",
    "9223372036854775807",
    "NULL",
    "''",
    "'a\"\\é🚀' || char(1, 8, 9, 10, 12, 127)",
    `'{"a": 1}'`,
  ],
  floats: ["0.1", "1e300", "-0.0", "9e999", "0.30000000000000004", "1e15", "5e-324"],
  "bytes and NUL": ["x'00ff'", "x''", "'00ff'", "'a' || char(0) || 'b'", "'\ufffd'"],
};

it.each(Object.entries(GROUPS))("gives %s the same JSON in every reader", async (_, values) => {
  await using dir = await TempDir.create();
  const options = { url: `sqlite://${dir.file("t.db")}` };
  const columns = `(id INTEGER PRIMARY KEY, ${TYPES.map((type, i) => `"${COLUMNS[i]}" ${type}`)})`;
  const rows = values.map((value, i) => `(${i + 1}, ${TYPES.map(() => value)})`);
  await sql(dir.file("t.db"), `CREATE TABLE t ${columns}`, `CREATE TABLE u ${columns}`, `INSERT INTO t VALUES ${rows}`);
  const readers = await readEveryWay(options, "t");
  const insert = "INSERT INTO u SELECT * FROM t WHERE id = ${payload:id} RETURNING *";
  readers["writing lookup"] = await lookUp({ ...options, table: "t", lookup_query: insert }, values.length);
  const forms = columnTexts(readers["scan"]!, COLUMNS);
  expect(forms["untyped"]).toHaveLength(values.length);
  for (const [reader, texts] of Object.entries(readers))
    expect.soft(columnTexts(texts, COLUMNS), reader).toEqual(forms);
});

it("returns the result of a JSON function as a string in queries and lookups", async () => {
  await using dir = await TempDir.create();
  await sql(dir.file("t.db"), "CREATE TABLE t (id)");
  const [url, query] = [`sqlite://${dir.file("t.db")}`, "SELECT json_array(1) AS j"];
  expect(await read({ url, query })).toEqual(['{"j":"[1]"}']);
  expect(await lookUp({ url, table: "t", lookup_query: `${query} FROM (SELECT \${payload:id})` }, 1)).toEqual([
    '{"j":"[1]"}',
  ]);
});
