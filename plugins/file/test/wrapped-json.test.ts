import { ACK } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { texts, Workspace } from "./support.ts";

const RECORDS = ['{"a":1}', '{"a":2.0}'];
const ARRAY = `[${RECORDS.join(", ")}]`;

async function read(content: string, records_at = "auto"): Promise<string[]> {
  await using workspace = await Workspace.create();
  await workspace.append("in.json", content);
  return await (await workspace.source({ path: "in.json", format: "json_array", records_at })).drain();
}

it.each([
  `{"Records": ${ARRAY}}`,
  `{"any": {"name": ${ARRAY}}}`,
  `{"type": "FeatureCollection", "name": "x", "bbox": [1, 2], "features": ${ARRAY}}`,
  ARRAY,
])("finds the records of %s", async (content) => {
  expect(await read(content)).toEqual(RECORDS);
});

it.each([
  [['{"name":"x","features":["a"]}']],
  [['{"name":"x","items":[{"a":1}]}', '{"name":"y","items":[]}', '{"name":"z"}']],
])("keeps the records %s", async (records) => {
  expect(await read(records.join("\n"))).toEqual(records);
});

it.each([
  [`{"customer": "Ada", "total": 5, "items": ${ARRAY}}`, "?records_at=/items"],
  [`{"customer": "A", "next_delivery": "x", "items": ${ARRAY}}`, "?records_at=/items"],
  [`{"id": 1, "items": ${ARRAY}}`, "?records_at=/items"],
  [`{"kind": "FeatureCollection", "features": ${ARRAY}}`, "?records_at=/features"],
  [`{"data": ${ARRAY}, "meta": {}}`, "?records_at=/data"],
  [`{"status": "paid", "items": ${ARRAY}}`, "?records_at=/items"],
  [`{"total": 30, "items": ${ARRAY}}`, "?records_at=/items"],
  [`{"sensor": "s1", "data": ${ARRAY}}`, "?records_at=/data"],
  [`{"timestamp": 1712100000, "data": ${ARRAY}}`, "?records_at=/data"],
  [`{"page": 1, "data": ${ARRAY}, "users": ${ARRAY}}`, "?records_at=/data"],
  ['{"name": "x", "value": []}', "?records_at=/value"],
  [`{"users": ${ARRAY}, "groups": ${ARRAY}}`, "?records_at=/users or ?records_at=/groups"],
  [`{"Records": ${ARRAY}}{"Records": ${ARRAY}}`, "?records_at=/Records"],
  ['{"users": {"u1": {"a": 1}, "u2": {"a": 2}}}', "?records_at=/users/*"],
])("asks what %s means", async (content, choices) => {
  await expect(read(content)).rejects.toMatchObject({ hint: expect.stringContaining(choices) });
});

it("reads the values of an object with their keys", async () => {
  const records = await read('{"u1": {"a": 1}, "u2": {}, "u3": 3}', "/*");
  expect(records).toEqual(['{"_key":"u1","a":1}', '{"_key":"u2"}', '{"_key":"u3","value":3}']);
});

it("unwraps every object at a pointer, and continues after a reconnect", async () => {
  await using workspace = await Workspace.create();
  await workspace.append("in.json", '{"x":{"y":[1,2,3]}} {"x":{"y":[4]}}');
  const config = { path: "in.json", format: "json_array", records_at: "/x/y" } as const;
  const context = workspace.context({ drain: {} });
  const first = await workspace.source(config, context);
  const delivery = await first.receive(2);
  expect(texts(delivery.batch)).toEqual(["1", "2"]);
  await delivery.commit([ACK, ACK]);
  await first.consumer.close();
  expect(await (await workspace.source(config, context)).drain()).toEqual(["3", "4"]);
  await expect(read('{"x":1}', "/y")).rejects.toThrow('no array at "/y"');
});
