import { afterAll, beforeAll, expect, it } from "vitest";
import { columnTexts } from "../../../packages/sql/test/endpoints.ts";
import { openCapture } from "./cdc/capture.ts";
import { createSlotDatabase, type SlotDatabase } from "./cdc/slots.ts";
import { describedTypes, read, readEveryWay } from "./endpoints.ts";

const CREATE_TYPES = `
  CREATE EXTENSION citext; CREATE TYPE mood AS ENUM ('ok', 'sad'); CREATE TYPE pair AS (n int, t text);
  CREATE DOMAIN posint AS int; CREATE DOMAIN digit AS posint; CREATE DOMAIN flag AS boolean; CREATE DOMAIN blob AS bytea;
  CREATE DOMAIN ratio AS real; CREATE DOMAIN cost AS numeric(6,2); CREATE DOMAIN price AS cost;
  CREATE DOMAIN doc AS jsonb; CREATE DOMAIN stamp AS timestamptz; CREATE DOMAIN ints AS int[]`;

/** Each type also has a column of arrays of these values. The first value is the one with an expected form. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  smallint: ["-32768"],
  bigint: ["9007199254740993", "-9223372036854775808"],
  oid: ["4294967295"],
  numeric: ["1.50", "NaN", "-Infinity", "1e-20"],
  real: ["0.1", "3.4028235e38", "NaN", "-0", "1e6"],
  float8: ["100", "5e-324", "-Infinity", "1e15"],
  money: ["-1234.5"],
  boolean: ["true", "false"],
  text: ['a\tb\n"\\N\x01\x02\x7f é🚀', "", "NULL", "null", "[1]"],
  "char(5)": ["ab", ""],
  '"char"': ["c"],
  citext: ["Ab"],
  bytea: ["\\x00ff", ""],
  date: ["0044-03-15 BC", "infinity"],
  time: ["24:00:00"],
  timetz: ["03:04:05+02"],
  timestamp: ["2024-01-02 03:04:05.5", "12024-01-02", "0044-03-15 12:00:00.5 BC", "-infinity"],
  timestamptz: ["2024-01-02 05:04:05+02", "0044-03-15 12:00:00+00 BC", "infinity"],
  interval: ["1 year -3 days 04:05:06.7"],
  uuid: ["A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"],
  json: ['{"b":1,\n"b": 1.50}', " null", "[1]", '"é"', "1e400"],
  jsonb: ['{"a":12345678901234567890}', "null"],
  inet: ["10.0.0.1", "::1", "10.0.0.1/8"],
  cidr: ["10.0.0.0/8"],
  macaddr: ["08:00:2b:01:02:03"],
  "bit(4)": ["1010"],
  box: ["(2,2),(1,1)"],
  xml: ['<?xml version="1.0"?><a b="1"/>'],
  tsvector: ["a:1"],
  tstzrange: ["[2024-01-01,)", "empty"],
  int4multirange: ["{[1,3)}"],
  mood: ["ok", "sad"],
  pair: ['(1,"a b")', "(,)"],
  digit: ["5"],
  flag: ["true"],
  blob: ["\\x00ff"],
  ratio: ["0.1"],
  price: ["1.5"],
  doc: ['{"a":1}'],
  stamp: ["2024-01-02 03:04:05+00"],
  ints: ["{{1,2},{3,NULL}}", "[0:1]={1,2}", "{}"],
};
const COLUMNS = Object.keys(VALUES).flatMap((type) => [type, `${type}[]`]);
const ROWS = 5;

let db: SlotDatabase;
beforeAll(async () => {
  db = await createSlotDatabase();
  const columns = COLUMNS.map((type) => `"${type.replaceAll('"', '""')}" ${type}`);
  const rows = Array.from({ length: ROWS }, (_, row) =>
    Object.entries(VALUES).map(([type, { [row]: value }]) =>
      value === undefined ? "NULL, NULL" : `$$${value}$$, ARRAY[$$${value}$$::${type}]::${type}[]`,
    ),
  );
  await db.sql(`${CREATE_TYPES}; CREATE TABLE t (id int PRIMARY KEY, ${columns}); CREATE TABLE changed (LIKE t INCLUDING ALL);
    INSERT INTO t VALUES ${rows.map((row, i) => `(${i + 1}, ${row})`)}; CREATE PUBLICATION p FOR TABLE t, changed`);
});
afterAll(() => db.drop());

/** Asserts that all readers agree, and returns the JSON of each column's values. */
async function commonForms(options: Readonly<Record<string, unknown>>): Promise<Record<string, string[]>> {
  const base = { url: db.url, ...options };
  const readers = await readEveryWay(base, "t");
  await db.sql("TRUNCATE changed");
  const slot = { slot_name: `${db.slot}_${Object.keys(options).length}`, temporary_slot: true };
  const capture = await openCapture({ ...base, ...slot, publication: "p", consume: "capture_all" });
  try {
    readers["snapshot"] = (await capture.take(ROWS)).map((message) => message.text());
    const changes = capture.take(ROWS);
    await db.sql("INSERT INTO changed SELECT * FROM t ORDER BY id");
    readers["changes"] = (await changes).map((message) => message.text());
  } finally {
    await capture.close();
  }
  const forms = columnTexts(readers["scan"]!, COLUMNS);
  for (const [reader, rows] of Object.entries(readers)) expect(columnTexts(rows, COLUMNS), reader).toEqual(forms);
  return forms;
}

const first = (forms: Record<string, string[]>) =>
  Object.fromEntries(Object.entries(forms).map(([type, values]) => [type, values[0]]));

it("gives a value the same JSON in every reader", async () => {
  const forms = await commonForms({});
  expect(first(forms)).toMatchObject({
    "char(5)": '"ab   "',
    inet: '"10.0.0.1"',
    "timestamptz[]": '["2024-01-02 03:04:05+00"]',
    "mood[]": '["ok"]',
    "numeric[]": "[1.50]",
    "bytea[]": String.raw`["\\x00ff"]`,
    "box[]": '["(2,2),(1,1)"]',
    digit: "5",
    "digit[]": "[5]",
    flag: "true",
    blob: '"00ff"',
    ratio: "0.1",
    price: '"1.50"',
  });
  expect(forms["real"]).toEqual(["0.1", "3.4028235e+38", '"NaN"', "-0.0", "1e+06"]);
  expect(forms["text"]!.map((json) => JSON.parse(json) as unknown)).toEqual(VALUES["text"]);
  expect(forms["text[]"]!.flatMap((json) => JSON.parse(json) as unknown)).toEqual(VALUES["text"]);
  expect(forms["json[]"]).toEqual(['[{"b":1, "b": 1.50}]', String.raw`"{\" null\"}"`, '"{[1]}"', '["é"]', "[1e400]"]);
  expect(forms["ints"]!.slice(0, 3)).toEqual(["[[1,2],[3,null]]", '"[0:1]={1,2}"', "[]"]);
});

it("applies timestamps: rfc3339 in every reader, also to arrays and domains", async () => {
  const forms = await commonForms({ timestamps: "rfc3339" });
  const instant = '"2024-01-02T03:04:05.000000Z"';
  expect(first(forms)).toMatchObject({ stamp: instant, "stamp[]": `[${instant}]`, "timestamptz[]": `[${instant}]` });
  expect(forms["timestamptz"]!.slice(0, 3)).toEqual([instant, '"0044-03-15 12:00:00+00 BC"', '"infinity"']);
  expect(forms["timestamp"]!.slice(0, 3)).toEqual([
    '"2024-01-02T03:04:05.500000"',
    '"12024-01-02T00:00:00.000000"',
    '"0044-03-15 12:00:00.5 BC"',
  ]);
});

it("has mq-bridge's forms with value_format: mq_bridge", async () => {
  const rows = await read({ url: db.url, table: "t", value_format: "mq_bridge" });
  expect(first(columnTexts(rows, COLUMNS))).toMatchObject({
    real: "0.10000000149011612",
    "char(5)": '"ab"',
    inet: '"10.0.0.1/32"',
    "timestamptz[]": '["2024-01-02T03:04:05+00:00"]',
    digit: '"5"',
  });
});

it("describes domains and their arrays by the base type, in tables and queries", async () => {
  const types = await describedTypes({ url: db.url, table: "t" });
  const price = { kind: "decimal", precision: 6, scale: 2 };
  expect(types).toMatchObject({
    price,
    "price[]": { kind: "array", element: price },
    "digit[]": { kind: "array", element: { kind: "integer", bits: 32 } },
    "flag[]": { kind: "array", element: { kind: "boolean" } },
    "doc[]": { kind: "array", element: { kind: "json" } },
    "ints[]": { kind: "array", element: { kind: "string" } },
    "mood[]": { kind: "array", element: { kind: "string" } },
  });
  expect(await describedTypes({ url: db.url, query: "SELECT * FROM t" })).toEqual(types);
});
