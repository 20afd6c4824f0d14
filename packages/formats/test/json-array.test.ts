import { batchOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { createEncoder } from "../src/index.ts";
import { decodeAll, decoder, payloads, written } from "./support.ts";

const format = "json_array";
const ITEMS = ['{"a":[1,{"b":"], \\"}\\\\"}],"n":12345678901234567890.10}', '"é x"', "-1e+3", "null", "[]", "{}"];
const PRETTY = `\ufeff [\r\n${ITEMS.map((item) => `\t${item.replace('{"a":', '{ "a" :\n ')} `).join(",\n")}\n]\n`;

describe("decoding a JSON array", () => {
  it.each([1, 2, 7, 1000])("yields each item as written from chunks of %i bytes", (size) => {
    expect(payloads(decodeAll(PRETTY, { format }, size))).toEqual(ITEMS);
  });

  it.each([
    ["", []],
    [" [ ] ", []],
    ['{\n "a": 1\n}', ['{"a":1}']],
    ['{"a":1}\n{"a":2}\n', ['{"a":1}', '{"a":2}']],
  ])("reads %j", (text, items) => {
    expect(payloads(decodeAll(text, { format }, 3))).toEqual(items);
  });

  it.each([PRETTY, '{"a":1} {"a":2}\n{"a":3}'])("resumes after any item (%#)", (text) => {
    const batches = decodeAll(text, { format }, 5, 1);
    for (const [index, { offset }] of batches.entries())
      expect(payloads(decodeAll(Buffer.from(text).subarray(offset), { format, offset }))).toEqual(
        payloads(batches.slice(index + 1)),
      );
  });

  it.each([
    ["[1,2", "byte 4: the JSON ends unexpectedly"],
    ["[1,", "byte 3: the JSON ends unexpectedly"],
    ["[", "byte 1: the JSON ends unexpectedly"],
    ['{"a":', "byte 5: the JSON ends unexpectedly"],
    ["[1,]", "byte 3: this item is not valid JSON"],
    ["[,1]", "byte 1: this item is not valid JSON"],
    ["[1 2]", "byte 1: this item is not valid JSON"],
    ['[{"a":tr ue}]', "byte 1: this item is not valid JSON"],
    ["[{}{}]", "byte 1: this item is not valid JSON"],
    ["[1}]", "byte 1: this item is not valid JSON"],
    ["[1]\n[2]", "byte 4: data follows the end of the array"],
    ["id,name", "byte 0: expected a JSON array or object"],
  ])("rejects %j", (text, message) => {
    expect(() => decodeAll(Buffer.from(text, "latin1"), { format }, 2)).toThrow(`in.dat, ${message}`);
  });

  it("delivers the items before an error, and holds at most one item", () => {
    const reader = decoder({ format, maxMessageBytes: 10 });
    reader.feed(Buffer.from('[1,2,"an item that never ends'));
    expect(payloads([reader.take(5)!])).toEqual(["1", "2"]);
    expect(() => reader.take(5)).toThrow(/byte 5: .* longer than 10 bytes/);
  });
});

it("encodes a batch as one array and rejects payloads that are not JSON", () => {
  const batch = batchOf(["1,2", '{"a":1.10}', "", "2"].map((text) => new Message(text)));
  const encoded = createEncoder(format, Buffer.from("\n")).encode(batch);
  expect(written(encoded)).toBe('[\n{"a":1.10},\n2\n]\n');
  expect(encoded.rejected.map(({ index }) => index)).toEqual([0, 2]);
});
