import { expect, it } from "vitest";
import {
  type ChangeEvent,
  formatChangeKey,
  readChangeEvent,
  writeChangeEvent,
} from "../src/tables/changes/change-event.ts";

it("formats a key independently of column order and keeps every digit", () => {
  const fields = Object.entries({ tenant: '"eu"', id: "9007199254740993" });
  expect(formatChangeKey(fields)).toBe('{"id":9007199254740993,"tenant":"eu"}');
  expect(formatChangeKey(fields.toReversed())).toBe(formatChangeKey(fields));
});

it("reads the event that it wrote", () => {
  const event: ChangeEvent = {
    operation: "update",
    table: "s.t",
    key: '{"id":2}',
    previousKey: '{"id":1}',
    unchanged: ["a,b"],
  };
  const metadata = new Map<string, string>();
  expect(readChangeEvent(metadata)).toBeUndefined();
  writeChangeEvent(metadata, event);
  expect(readChangeEvent(metadata)).toEqual(event);
});

it.each([
  ["operation", "drop"],
  ["key", "{}"],
  ["key", "[1]"],
  ["previous_key", "{"],
  ["unchanged", "[1]"],
])("rejects %s = %s", (name, value) => {
  const metadata = new Map([
    ["mqb.change.operation", "delete"],
    [`mqb.change.${name}`, value],
  ]);
  expect(() => readChangeEvent(metadata)).toThrow(`mqb.change.${name} must be`);
});
