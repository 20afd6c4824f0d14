import { TempDir } from "@mqb/testkit";
import { afterAll, beforeAll, expect, it } from "vitest";
import { read, send, sql } from "./endpoints.ts";

let dir: TempDir;
let url: string;
const rows = (...statements: readonly string[]) => sql(dir.file("types.db"), ...statements);
beforeAll(async () => {
  dir = await TempDir.create();
  url = `sqlite://${dir.file("types.db")}`;
});
afterAll(() => dir.remove());

/** Values of a column of each declared type, as SQL. Every one can also be NULL. */
const TYPES: Readonly<Record<string, readonly string[]>> = {
  INTEGER: ["9223372036854775807", "-9223372036854775808", "9007199254740993", "0"],
  TEXT: ["''", "'a\"b\\c é ✓ 🚀'", "'1.0'", "char(9, 10, 13, 31)", "char(97, 0, 98)", "'NULL'"],
  "VARCHAR(10)": ["'longer than it says'"],
  REAL: ["0.1", "1e300", "5e-324", "1e-20", "2.0000000000000004", "100.0", "-0.0", "123456789012345680.0", "9e999"],
  BLOB: ["x''", "x'00'", "x'00ff5c27'"],
  NUMERIC: ["1.5", "10", "0.30000000000000004", "'text'"],
  "DECIMAL(10, 2)": ["1.5", "'12345678901234.56'"],
  "": ["1", "1.5", "'x'", "'12345678901234567890.123456789'"],
  BOOLEAN: ["1", "0"],
  DATETIME: ["'2024-01-02 03:04:05'", "1704164645"],
  JSON: [`'{"a": [1.50]}'`],
};

it("a value of each declared type survives a round trip through JSON", async () => {
  const types = Object.entries(TYPES);
  const list = types.map(([type], i) => `c${i} ${type}`).join(", ");
  await rows(
    `CREATE TABLE source (id INTEGER PRIMARY KEY, ${list})`,
    `CREATE TABLE sink (id INTEGER PRIMARY KEY, ${list})`,
  );
  const most = Math.max(...types.map(([, values]) => values.length));
  for (let id = 0; id <= most; id++)
    await rows(`INSERT INTO source VALUES (${id}, ${types.map(([, all]) => all[id] ?? "NULL").join(", ")})`);
  const texts = await read({ url, table: "source", cursor_column: "id" });
  expect(await send({ url, table: "sink", columns: "auto" }, texts)).toEqual(new Map());
  for (const [i, [type, values]] of types.entries()) {
    const shown = (table: string) => `typeof(${table}.c${i}), quote(${table}.c${i})`;
    const found = await rows(`SELECT ${shown("s")}, ${shown("t")} FROM source s JOIN sink t USING (id) ORDER BY id`);
    for (let id = 0; id <= values.length; id++) {
      const [kind, value, kindBack, back] = found[id] as [string, string, string, string];
      expect([kindBack, back], `${type}: ${value}`).toEqual([kind, value]);
    }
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
    "?1",
    ":a",
    "@b",
    "a'b",
    "`c`",
    "${payload:x}",
  ];
  const columns = names.map((name) => `"${name.replaceAll('"', '""')}" TEXT`).join(", ");
  await rows(`CREATE TABLE "Order" (Id INTEGER PRIMARY KEY, ${columns})`);
  const record = Object.fromEntries(names.map((name, i) => [name, `value ${i}`]));
  const lines = [1, 2].map((Id) => JSON.stringify({ Id, ...record }));
  expect(await send({ url, table: "Order", columns: "auto", key: "Id" }, [...lines, lines[0]!])).toEqual(new Map());
  expect(await read({ url, table: "Order", cursor_column: "Id", cursor_id: "c" })).toEqual(lines);
});
