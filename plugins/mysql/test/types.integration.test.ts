import { afterAll, beforeAll, expect, it } from "vitest";
import { read, send } from "./endpoints.ts";
import { freshDatabase, isMysql, sql, withZeroDates } from "./server.ts";
import { typesOf } from "./type-values.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
const rows = (query: string) => sql(query, database.url);
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

it("a value of each type survives a round trip through JSON", async () => {
  const types = typesOf(await isMysql());
  const columns = types.map(([type], i) => `c${i} ${type}`).join(", ");
  await rows(`CREATE TABLE source (id INT PRIMARY KEY, ${columns}); CREATE TABLE sink LIKE source`);
  const max = Math.max(...types.map(([, values]) => values.length));
  for (let id = 0; id <= max; id++) {
    const values = types.map(([, all]) => all[id] ?? "NULL");
    // Other modes reject zero dates.
    await rows(`SET sql_mode = ''; INSERT INTO source VALUES (${id}, ${values.join(", ")})`);
  }
  const texts = await read({ url: database.url, table: "source", cursor_column: "id" });
  expect(await withZeroDates(() => send({ url: database.url, table: "sink", columns: "auto" }, texts))).toEqual(
    new Map(),
  );
  for (const [i, [type, values]] of types.entries()) {
    const shown = (table: string) => `HEX(CAST(${table}.c${i} AS BINARY))`;
    const found = await rows(
      `SELECT ${shown("s")}, ${shown("t")}, s.c${i} <=> t.c${i} FROM source s JOIN sink t USING (id) ORDER BY id`,
    );
    for (let id = 0; id <= values.length; id++) {
      const [value, back, isSame] = found[id]!;
      const written = values[id] ?? "NULL";
      expect([back, isSame], `${type}: ${written}`).toEqual([value, "1"]);
      expect(value === null, `${type}: ${written}`).toBe(values[id] === undefined);
    }
  }
});

it("long values are not truncated", async () => {
  await rows(
    "CREATE TABLE long_source (id INT PRIMARY KEY, t LONGTEXT, b LONGBLOB); CREATE TABLE long_sink LIKE long_source; INSERT INTO long_source VALUES (1, REPEAT('é\"', 100000), REPEAT(x'ff0027', 100000)), (2, REPEAT('x', 65535), REPEAT('x', 300))",
  );
  const texts = await read({ url: database.url, table: "long_source", cursor_column: "id" });
  expect(await send({ url: database.url, table: "long_sink", columns: "auto" }, texts)).toEqual(new Map());
  expect(
    await rows("SELECT id FROM long_source s JOIN long_sink t USING (id) WHERE s.t = BINARY t.t AND s.b = t.b"),
  ).toEqual([["1"], ["2"]]);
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
    "a`b",
    "${payload:x}",
  ];
  const columns = names.map((name) => `\`${name.replaceAll("`", "``")}\` TEXT`).join(", ");
  await rows(`CREATE TABLE \`Order\` (\`Id\` INT PRIMARY KEY, ${columns})`);
  const record = Object.fromEntries(names.map((name, i) => [name, `value ${i}`]));
  const lines = [1, 2].map((Id) => JSON.stringify({ Id, ...record }));
  const target = { url: database.url, table: "Order" };
  expect(await send({ ...target, columns: "auto", key: "Id" }, [...lines, lines[0]!])).toEqual(new Map());
  expect(await read({ ...target, cursor_column: "Id", cursor_id: "c" })).toEqual(lines);
});
