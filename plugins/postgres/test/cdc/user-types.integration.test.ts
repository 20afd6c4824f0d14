import type { Message } from "@mqb/core/plugin";
import { Session } from "@mqb/sdk";
import { afterEach, beforeEach, expect, it } from "vitest";
import { read } from "../endpoints.ts";
import { openCapture } from "./capture.ts";
import { createSlotDatabase, type SlotDatabase } from "./slots.ts";

const CREATE_TYPES = `
  CREATE TYPE mood AS ENUM ('sad', 'very happy'); CREATE TYPE pair AS (n int, t text);
  CREATE DOMAIN posint AS int CHECK (value > 0); CREATE DOMAIN posint2 AS posint;
  CREATE DOMAIN ints AS int[]; CREATE DOMAIN doc AS jsonb; CREATE DOMAIN stamp AS timestamptz; CREATE DOMAIN corner AS box`;
const COLUMNS =
  "m mood, ms mood[], p posint, ps posint2[], i ints, d doc, ds doc[], c pair, cs pair[], r int4range, rs int4range[], s stamp[], b corner[]";
const VALUES = `'very happy', '{sad,"very happy",NULL}', 5, '{{1,NULL},{3,4}}', '{1,2}', '{"a": [1.50]}', array['{"a": 1}', '"x"']::doc[],
  (1, 'x y'), array[(1, 'x "y"')::pair, (NULL, '')::pair], '[1,5)', '{"[1,5)",empty}', '{2024-01-02 03:04:05.5+02}', '{(2,2),(1,1);(4,4),(3,3)}'`;
const EXPECTED_JSON = [
  `"m":"very happy","ms":["sad","very happy",null],"p":5,"ps":[[1,null],[3,4]],"i":[1,2]`,
  String.raw`"d":{"a": [1.50]},"ds":[{"a": 1},"x"],"c":"(1,\"x y\")","cs":["(1,\"x \"\"y\"\"\")","(,\"\")"]`,
  `"r":"[1,5)","rs":["[1,5)","empty"],"s":["2024-01-02 01:04:05.5+00"],"b":["(2,2),(1,1)","(4,4),(3,3)"]`,
].join(",");

let db: SlotDatabase;
beforeEach(async () => {
  db = await createSlotDatabase();
});
afterEach(() => db.drop());

const texts = (messages: readonly Message[]): string[] => messages.map((message) => message.text());
const config = (more: Readonly<Record<string, unknown>> = {}) => ({
  url: db.url,
  publication: "p",
  slot_name: db.slot,
  ...more,
});

it("encodes user-defined types identically in snapshots, changes and cursors", async () => {
  await db.sql(`${CREATE_TYPES}; CREATE TABLE t (id int PRIMARY KEY, ${COLUMNS}); CREATE PUBLICATION p FOR TABLE t`);
  await db.sql(`INSERT INTO t VALUES (1, ${VALUES})`);
  const capture = await openCapture(config({ consume: "capture_all" }));
  const [row] = texts(await capture.take(1));
  expect(row).toBe(`{"id":1,${EXPECTED_JSON}}`);
  const more = capture.take(2);
  await db.sql(`INSERT INTO t VALUES (2, ${VALUES}), (3${", NULL".repeat(13)})`);
  expect(texts(await more)[0]).toBe(row!.replace('"id":1', '"id":2'));
  await capture.close();
  const [read1] = await read({ url: db.url, table: "t", cursor_column: "id" });
  expect(JSON.parse(read1!)).toEqual(JSON.parse(row!));
});

it.each([
  ["at once", "", 1],
  [
    "after two megabytes of the same transaction",
    "INSERT INTO big SELECT n, repeat('x', 1000) FROM generate_series(1, 5000) n;",
    5001,
  ],
])("resolves types that are created while streaming: %s", async (_, before, count) => {
  await db.sql("CREATE TABLE big (id int PRIMARY KEY, v text); CREATE PUBLICATION p FOR ALL TABLES");
  const capture = await openCapture(config());
  await db.sql(
    `BEGIN; ${before} ${CREATE_TYPES}; CREATE TABLE t (id int PRIMARY KEY, ${COLUMNS}); INSERT INTO t VALUES (1, ${VALUES}); COMMIT`,
  );
  expect(texts(await capture.take(count)).at(-1)).toBe(`{"id":1,${EXPECTED_JSON}}`);
  await capture.close();
});

it.each([
  ["posint[]", "('{1}'), ('{1,2}'), ('{3}')", ["[1]", "[1,2]", "[3]"]],
  ["hash", String.raw`('\x01'), ('\x02'), ('\x03')`, ['"01"', '"02"', '"03"']],
])("resumes a snapshot after a key of type %s", async (type, values, keys) => {
  const rows = keys.map((key) => `{"id":${key}}`);
  await db.sql(`${CREATE_TYPES}; CREATE DOMAIN hash AS bytea; CREATE TABLE t (id ${type} PRIMARY KEY)`);
  await db.sql(`CREATE PUBLICATION p FOR TABLE t; INSERT INTO t VALUES ${values}`);
  const session = new Session();
  const first = await openCapture(config({ consume: "capture_all" }), { session });
  const delivery = await first.receive(2);
  expect(texts([...delivery.batch])).toEqual(rows.slice(0, 2));
  await delivery.commit();
  await first.close();
  const second = await openCapture(config({ consume: "capture_all" }), { session });
  expect(texts(await second.take(1))).toEqual(rows.slice(2));
  await second.close();
});
