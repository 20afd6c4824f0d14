import { JsonNumber } from "@mqb/json";
import { fakeContext, recordingLogger } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { batchOf, Message } from "../src/index.ts";
import {
  type ChangeEvent,
  InputTables,
  keyId,
  parseRowObject,
  Placement,
  sourceKey,
  type TableDescription,
} from "../src/tables.ts";

const row = (fields: object) => parseRowObject(JSON.stringify(fields))!;

it("gives a scan and a change event the same key", () => {
  const scanned = sourceKey(
    undefined,
    { columns: [], primaryKey: ["tenant", "id"] },
    row({ tenant: "eu", id: 7, n: 1 }),
  );
  const captured = sourceKey({ operation: "delete", key: '{"id":7,"tenant":"eu"}' }, undefined, undefined);
  expect([scanned, captured].map((key) => keyId([...key!.values()], () => true))).toEqual(["7_eu", "7_eu"]);
});

it("gives different keys different valid ids", () => {
  const isValid = (id: string) => /^[\w-]{1,100}$/.test(id);
  const hashed = keyId(["a b"], isValid);
  const values = [
    "",
    "a",
    "_",
    "a_",
    "_a",
    "a_a",
    "a b",
    "-",
    "\ud800",
    "\ud801",
    "x".repeat(101),
    hashed,
    "null",
    null,
  ];
  for (const keys of [values.map((a) => [a]), values.flatMap((a) => values.map((b) => [a, b]))]) {
    const ids = keys.map((key) => keyId(key, isValid));
    expect([new Set(ids).size, ids.every(isValid)]).toEqual([keys.length, true]);
  }
  expect(keyId([new JsonNumber("9007199254740993")], isValid)).toBe("9007199254740993");
});

describe("Placement", () => {
  const placement = (template: string, within?: string) =>
    new Placement(
      { option: "id_field", template, unique: true, within },
      { target: "the index", log: recordingLogger(), tables: fakeContext().tables },
    );
  const update: ChangeEvent = { operation: "update", key: '{"id":1,"tenant":"eu"}' };
  const [key, fields] = [parseRowObject(update.key), row({ id: 1, tenant: "eu", sku: "B" })];

  it.each([
    ["${payload:id}", /omits tenant/],
    ["${payload:sku}", /cannot find the old document/],
    ["${message:id}", /differs between the changes/],
    ["${metadata:mqb.change.position}", /differs between the changes/],
    ["${metadata:mqb.change.table}", /omits id, tenant/],
  ])("rejects %s", (template, error) => {
    expect(() => placement(template).check(update, key, fields)).toThrow(error);
  });

  it("accepts an id that the index completes, and finds the old values", () => {
    placement("${payload:id}", "x-${payload:tenant}").check(update, key, fields);
    const event = { ...update, previousKey: '{"id":2,"tenant":"eu"}', oldRow: '{"sku":"A"}' };
    const before = placement("${payload:id}-${payload:sku}").before(event, new Message("{}"), fields);
    expect(before!.at(0).text()).toBe('{"id":2,"sku":"A"}');
  });
});

it("loads a description again only for a new field", async () => {
  let calls = 0;
  const describeInput = async (): Promise<TableDescription[]> => [{ columns: [], primaryKey: [`k${++calls}`] }];
  const tables = new InputTables(fakeContext({ tables: { describeInput } }));
  for (const payload of ['{"a":1}', '{"a":2}', '{"a":1,"b":1}', '{"b":2}'])
    await tables.load(batchOf([new Message(payload)]));
  expect(tables.of(new Map())?.primaryKey).toEqual(["k2"]);
});
