import { expect, it } from "vitest";
import { StoredFormat } from "../src/state/stored-format.ts";

const parse = (text: string, required?: string[]) => new StoredFormat(1).parse("the store", text, required);

it("reads a record without a version as version 1 if its members identify it", () => {
  expect(parse('{"offset":3}', ["offset"])).toEqual({ offset: 3 });
  expect(() => parse('{"offset":3}')).toThrow("no valid header");
});

it.each(["", "[]", '{"name":"x"}', '{"mqb_format":1}'])("rejects %j, which lacks a required member", (text) => {
  expect(() => parse(text, ["offset"])).toThrow("no valid header");
});

it("reports a newer record as newer, whatever its members are", () => {
  expect(() => parse('{"mqb_format":2}', ["offset"])).toThrow("newer mqb");
});
