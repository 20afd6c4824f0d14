/** The scenarios that Elasticsearch and OpenSearch share. */
import { Decimal128 } from "mongodb";
import { expect, it, onTestFinished } from "vitest";
import type { BulkEngine } from "./engines.ts";
import { setUp, TYPED } from "./suite.ts";

export function testBulkEngine(engine: BulkEngine): void {
  const ids = async (index: string, query: object) => Object.keys(await engine.search(index, query));

  it("maps new fields by their types, and leaves the user's mapping alone", async () => {
    const { name, run, copy, changes } = await setUp(engine, TYPED);
    await engine.call("PUT", `/${name}`, { mappings: { properties: { at: { type: "date_nanos" } } } });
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
    expect(await engine.call("GET", `/${name}/_mapping`)).toMatchObject({ [name]: { mappings: { properties } } });
  });

  it("does not truncate the numbers of a collection, and accepts id_field: _id", async () => {
    const { name, collection, copy, fromMongo } = await setUp(engine);
    await collection.insertMany([
      { _id: 1, n: 10, a: { price: new Decimal128("10") } },
      { _id: 2, n: 10.4, a: { price: new Decimal128("10.4") } },
    ]);
    expect(await copy(fromMongo({}), { id_field: "_id" })).toBeUndefined();
    for (const field of ["n", "a.price"]) expect(await ids(name, { range: { [field]: { gt: 10.2 } } })).toEqual(["2"]);
  });

  it("replaces the source's fields and keeps those of other writers with mode: update", async () => {
    const { name, run, copy, changes, documents } = await setUp(
      engine,
      `CREATE TABLE @ (id int PRIMARY KEY, attrs jsonb); INSERT INTO @ VALUES (1, '{"a":1,"b":2}');
     CREATE PUBLICATION @ FOR TABLE @`,
    );
    expect(await copy(changes(), { mode: "update" })).toBeUndefined();
    await engine.call("POST", `/${name}/_update/1`, { doc: { rank: 5 } });
    await run(`UPDATE @ SET attrs = '{"a":1,"c":3}'; UPDATE @ SET attrs = attrs - 'a'`);
    expect(await copy(changes(), { mode: "update" })).toBeUndefined();
    expect(await documents()).toEqual({ 1: { id: 1, attrs: { c: 3 }, rank: 5 } });
  });

  it("appends to a data stream, and does not apply an update to it", async () => {
    const { name, run, copy, scan, changes, documents } = await setUp(
      engine,
      `CREATE TABLE @ (id int PRIMARY KEY, U&"\\0040timestamp" timestamptz DEFAULT now(), n int);
     INSERT INTO @ (id) VALUES (1), (2);
     CREATE PUBLICATION @ FOR TABLE @`,
    );
    const template = { index_patterns: [name], data_stream: {} };
    await engine.call("PUT", `/_index_template/${name}`, template);
    onTestFinished(async () => {
      await engine.call("DELETE", `/_data_stream/${name}`);
      await engine.call("DELETE", `/_index_template/${name}`);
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

  it.each([
    ["excludes it", { excludes: ["body"] }, /would erase body.*REPLICA IDENTITY FULL/],
    ["includes only others", { includes: ["id", "title"] }, /would erase body.*REPLICA IDENTITY FULL/],
    ["is disabled", { enabled: false }, /_source is disabled.*REPLICA IDENTITY FULL/],
  ])("keeps an omitted column searchable if _source %s", async (_, _source, error) => {
    const { name, run, copy, changes } = await setUp(
      engine,
      `CREATE TABLE @ (id int PRIMARY KEY, title text, body text); ALTER TABLE @ ALTER body SET STORAGE EXTERNAL;
     INSERT INTO @ VALUES (1, 'old', repeat('word ', 2000)); CREATE PUBLICATION @ FOR TABLE @`,
    );
    const matching = (title: string) => ids(name, { query_string: { query: `body:word AND title:${title}` } });
    await engine.call("PUT", `/${name}`, { mappings: { _source } });
    expect(await copy(changes())).toBeUndefined();
    await run("UPDATE @ SET title = 'new'");
    expect(await copy(changes({ consume: "capture_new" }))).toMatch(error);
    expect(await matching("old")).toEqual(["1"]);

    // The remedy of the error.
    await run("ALTER TABLE @ REPLICA IDENTITY FULL");
    const slot = { slot_name: `${name}_2` };
    expect(await copy(changes(slot))).toBeUndefined();
    await run("UPDATE @ SET title = 'newer', id = 2");
    expect(await copy(changes({ ...slot, consume: "capture_new" }))).toBeUndefined();
    expect(await matching("newer")).toEqual(["2"]);
  });
}
