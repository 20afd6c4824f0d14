import type { OpenContext } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { httpStub, type StubResponse } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { change, output } from "./support.ts";

const KEY = '{"id":1,"tenant":"eu"}';

/** Opens an output on a stub. A bulk request that `respond` does not answer succeeds. */
async function open(
  name: string,
  config: object,
  respond: (path: string, text: string) => StubResponse | undefined = () => undefined,
  context: Partial<OpenContext> = {},
) {
  const stub = await httpStub(({ path, text }) => {
    const items = Array.from(text.matchAll(/^\{"(index|create|update|delete)":\{/gm), ([, action]) => ({
      [action!]: {},
    }));
    return respond(path, text) ?? { json: { items, success: true } };
  });
  onTestFinished(async () => await stub[Symbol.asyncDispose]());
  const send = await output(name, { url: stub.url, apply_changes: true, ...config }, context);
  return { send, sent: () => stub.requests.map(({ method, path, text }) => `${method} ${path} ${text}`.trimEnd()) };
}

describe("elasticsearch", () => {
  it("maps the unmapped columns and converts their values", async () => {
    const table: TableDescription = {
      primaryKey: ["id"],
      columns: [
        { name: "id", type: { kind: "binary" }, nullable: false },
        { name: "at", type: { kind: "timestamp", precision: 6, utc: true }, nullable: true },
        { name: "price", type: { kind: "decimal" }, nullable: true },
      ],
    };
    const mappings = { properties: { id: { type: "keyword" }, at: { type: "date_nanos" } } };
    const respond = (path: string) => (path.endsWith("_mapping") ? { json: { a: { mappings } } } : undefined);
    const { send, sent } = await open("elasticsearch", { index: "a" }, respond, { describeInput: async () => [table] });
    await send({ id: "\\x00ff", at: "2024-01-02 03:04:05+00", price: "1.50" });
    expect(sent()).toEqual([
      "GET /a/_mapping",
      'PUT /a/_mapping {"properties":{"price":{"type":"double","ignore_malformed":true}}}',
      'POST /a/_bulk {"index":{"_id":"AP8="}}\n{"id":"AP8=","at":"2024-01-02T03:04:05Z","price":1.50}',
    ]);
  });

  it("completes an update with the latest omitted columns instead of merging it", async () => {
    const body = '{"docs":[{"found":true,"_source":{"attrs":{"sale":true},"a":1.000000000000000000001,"b":"old"}}]}';
    const { send, sent } = await open("elasticsearch", { index: "a" }, (path) =>
      path.endsWith("_mget") ? { body } : undefined,
    );
    await send(
      change("update", { attrs: {}, b: "new" }, { key: KEY, unchanged: ["a"] }),
      change("update", { attrs: null }, { key: KEY, unchanged: ["a", "b"] }),
    );
    expect(sent()[1]!.split("\n")).toEqual([
      'POST /a/_bulk {"index":{"_id":"1_eu"}}',
      '{"attrs":{},"b":"new","a":1.000000000000000000001}',
      '{"index":{"_id":"1_eu"}}',
      '{"attrs":null,"b":"new","a":1.000000000000000000001}',
    ]);
  });

  it("writes documents without an id, unless the route must absorb replays", async () => {
    const { send, sent } = await open("elasticsearch", { index: "a" });
    await send({ n: 1 }, { _id: "x", id: 2 });
    expect(sent()).toEqual(['POST /a/_bulk {"index":{}}\n{"n":1}\n{"index":{"_id":"x"}}\n{"id":2}']);
    expect(await send(change("update", { n: "a" }), change("delete", { n: "a" }))).toEqual(["permanent", "permanent"]);
    const strict = await open("elasticsearch", { index: "a" }, undefined, { requiredDelivery: "effectively_once" });
    expect(await strict.send({ n: 1 })).toEqual(["permanent"]);
  });

  it("switches to create for a data stream", async () => {
    const error = { reason: "only write ops with an op_type of create are allowed in data streams" };
    const { send, sent } = await open("elasticsearch", { index: "a" }, (_, text) =>
      text.startsWith('{"index"') ? { json: { items: [{ index: { status: 400, error } }] } } : undefined,
    );
    expect([await send({ n: 1 }), await send({ n: 2 })]).toEqual([["accepted"], ["accepted"]]);
    expect(sent().slice(1)).toEqual([1, 2].map((n) => `POST /a/_bulk {"create":{}}\n{"n":${n}}`));
  });

  it("maps a MongoDB string that looks like a date as text", async () => {
    const { send, sent } = await open("elasticsearch", { index: "a", extended_json: true }, (path) =>
      path.endsWith("_mapping") ? { json: { a: { mappings: {} } } } : undefined,
    );
    await send({ _id: "x", version: "2024-01-02", at: { $date: { $numberLong: "0" } } });
    expect(sent()[1]).toBe(
      'PUT /a/_mapping {"properties":{"version":{"type":"text","fields":{"keyword":{"type":"keyword","ignore_above":256}}}}}',
    );
  });

  it("stops at MongoDB ids that differ only in their type", async () => {
    const { send, sent } = await open("elasticsearch", { index: "a", extended_json: true });
    expect([await send({ _id: { $numberInt: "1" } }, { _id: "1" }), sent()]).toEqual([["config", "config"], []]);
  });

  it("stops at a second table in one index", async () => {
    const { send } = await open("elasticsearch", { index: "a" });
    const insert = (table: string) => change("insert", { id: 1 }, { table, key: '{"id":1}' });
    expect([await send(insert("a")), await send(insert("b"))]).toEqual([["accepted"], ["config"]]);
  });
});

it.each([
  ["elasticsearch", "id", { index: "a" }, "config"],
  ["meilisearch", "user_id", { index: "a" }, "config"],
  ["elasticsearch", "id", { index: "a", id_field: "id" }, "accepted"],
])("%s and rows without a key that repeat their %s, with %j: %s", async (name, field, config, outcome) => {
  const table: TableDescription = { primaryKey: [], columns: [] };
  const { send } = await open(name, config, undefined, { describeInput: async () => [table] });
  const row = { [field]: 1, tenant: "eu" };
  if (name === "elasticsearch") expect(await send(row, row)).toEqual(["accepted", "accepted"]);
  expect(await send(row, { ...row, tenant: "us" })).toEqual([outcome, outcome]);
});

it("typesense keeps a column id that is only a part of the key", async () => {
  const { send, sent } = await open("typesense", { collection: "c" });
  await send(change("insert", { id: 1, tenant: "eu" }, { key: KEY }), change("delete", {}, { key: KEY }));
  expect(sent().map(decodeURIComponent)).toEqual([
    'POST /collections/c/documents/import?action=upsert {"id":"1_eu","tenant":"eu","_mqb_id":1}',
    "DELETE /collections/c/documents?filter_by=id:[`1_eu`]",
  ]);
});

it("qdrant derives a UUID for a point without an id", async () => {
  const { send, sent } = await open("qdrant", { collection: "c" });
  await send(change("insert", { vector: [1] }, { key: KEY }), change("delete", {}, { key: KEY }));
  const [upserted, deleted] = sent().map((line) => /"[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}"/.exec(line)![0]);
  expect(deleted).toBe(upserted);
});

it.each([
  ["http_bulk", { upsert: { path: "/d" }, delete: { path: "/d/{ids}" } }],
  ["qdrant", { collection: "c" }],
  ["elasticsearch", { index: "a", id_field: "id" }],
  ["meilisearch", { index: "a", primary_key: "id" }],
])("%s writes nothing if the id is only a part of the key", async (name, config) => {
  const { send, sent } = await open(name, config);
  expect([await send(change("insert", { id: 1, tenant: "eu" }, { key: KEY })), sent()]).toEqual([["config"], []]);
});
