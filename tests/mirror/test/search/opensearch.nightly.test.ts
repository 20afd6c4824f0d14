import { Decimal128 } from "mongodb";
import { expect, it, onTestFinished } from "vitest";
import { opensearch, opensearchCall, search } from "./engines.ts";
import { setUp, TYPED, testEngine } from "./suite.ts";

testEngine(opensearch, { hasIdField: false });

const ids = async (index: string, query: object) => Object.keys(await search(index, query));

it("maps new fields by their types, and leaves the user's mapping alone", async () => {
  const { name, run, copy, changes } = await setUp(opensearch, TYPED);
  await opensearchCall("PUT", `/${name}`, { mappings: { properties: { at: { type: "date_nanos" } } } });
  expect(await copy(changes())).toBeUndefined();
  await run(`
    ALTER TABLE @ ADD late numeric;
    UPDATE @ SET late = 10;
    INSERT INTO @ (id, price, f, late, note, doc) VALUES (2, 10.4, 10.4, 10.4, 'no date', '{"size": 10.4}')`);
  expect(await copy(changes())).toBeUndefined();
  for (const field of ["price", "f", "late", "doc.size"])
    expect([field, await ids(name, { range: { [field]: { gt: 10.2, lt: 10.5 } } })]).toEqual([field, ["2"]]);
  expect(await ids(name, { term: { big: "9007199254740992" } })).toEqual([]);
  const types = { at: "date_nanos", local: "date", never: "date", data: "binary", big: "long", note: "text" };
  const properties = Object.fromEntries(Object.entries(types).map(([field, type]) => [field, { type }]));
  expect(await opensearchCall("GET", `/${name}/_mapping`)).toMatchObject({ [name]: { mappings: { properties } } });
});

it("does not truncate the numbers of a collection, and accepts id_field: _id", async () => {
  const { name, collection, copy, fromMongo } = await setUp(opensearch);
  await collection.insertMany([
    { _id: 1, n: 10, a: { price: new Decimal128("10") } },
    { _id: 2, n: 10.4, a: { price: new Decimal128("10.4") } },
  ]);
  expect(await copy(fromMongo({}), { id_field: "_id" })).toBeUndefined();
  for (const field of ["n", "a.price"]) expect(await ids(name, { range: { [field]: { gt: 10.2 } } })).toEqual(["2"]);
});

it("replaces the source's fields and keeps those of other writers with mode: update", async () => {
  const { name, run, copy, changes, documents } = await setUp(
    opensearch,
    `CREATE TABLE @ (id int PRIMARY KEY, attrs jsonb); INSERT INTO @ VALUES (1, '{"a":1,"b":2}');
     CREATE PUBLICATION @ FOR TABLE @`,
  );
  expect(await copy(changes(), { mode: "update" })).toBeUndefined();
  await opensearchCall("POST", `/${name}/_update/1`, { doc: { rank: 5 } });
  await run(`UPDATE @ SET attrs = '{"a":1,"c":3}'; UPDATE @ SET attrs = attrs - 'a'`);
  expect(await copy(changes(), { mode: "update" })).toBeUndefined();
  expect(await documents()).toEqual({ 1: { id: 1, attrs: { c: 3 }, rank: 5 } });
});

it("appends to a data stream, and does not apply an update to it", async () => {
  const { name, run, copy, scan, changes, documents } = await setUp(
    opensearch,
    `CREATE TABLE @ (id int PRIMARY KEY, at timestamptz DEFAULT now(), n int); INSERT INTO @ (id) VALUES (1), (2);
     CREATE PUBLICATION @ FOR TABLE @`,
  );
  const template = { index_patterns: [name], data_stream: { timestamp_field: { name: "at" } } };
  await opensearchCall("PUT", `/_index_template/${name}`, template);
  onTestFinished(async () => {
    await opensearchCall("DELETE", `/_data_stream/${name}`);
    await opensearchCall("DELETE", `/_index_template/${name}`);
  });
  for (let runs = 0; runs < 2; runs++) expect(await copy(scan)).toBeUndefined();
  expect(Object.keys(await documents())).toEqual(["1", "2"]);
  const input = changes({ consume: "capture_new" });
  expect(await copy(input)).toBeUndefined();
  await run("UPDATE @ SET n = 1 WHERE id = 1");
  expect(await copy(input)).toMatch(/data stream.*apply_changes: false/);
  expect(await copy(input, { apply_changes: false })).toBeUndefined();
  expect(Object.keys(await documents())).toHaveLength(3);
});
