import { describe, expect, it } from "vitest";
import { avroCodec } from "../src/formats/avro.ts";
import { decodeWith, encodeWith } from "./codecs.ts";

const codecOf = (schema: unknown) =>
  avroCodec({
    type: "AVRO",
    text: typeof schema === "string" && schema[0] === "{" ? schema : JSON.stringify(schema),
    references: new Map(),
  });
const encode = (schema: unknown, json: string) => encodeWith(codecOf(schema), Buffer.from(json));
const decode = (schema: unknown, bytes: Buffer) => decodeWith(codecOf(schema), bytes).json.toString();

const logical = (type: string, logicalType: string, more = {}) => ({ type, logicalType, ...more });
const record = (name: string, fields: Record<string, unknown>) => ({
  type: "record",
  name,
  fields: Object.entries(fields).map(([key, type]) => ({ name: key, type })),
});
const DECIMAL = logical("bytes", "decimal", { precision: 5, scale: 2 });
const MILLIS = logical("long", "timestamp-millis");

describe("Avro", () => {
  it.each<[unknown, string, string]>([
    ["long", "9223372036854775807", "feffffffffffffffff01"],
    ["int", "-2147483648", "ffffffff0f"],
    ["float", "0.1", "cdcccc3d"],
    ["double", "-0.0", "0000000000000080"],
    ["double", '"-Infinity"', "000000000000f0ff"],
    [["null", DECIMAL], "1.28", "02040080"],
    [["null", DECIMAL], "-0.01", "0202ff"],
    [logical("fixed", "decimal", { name: "D", size: 3, precision: 5 }), "-2", "fffffe"],
    [
      logical("fixed", "uuid", { name: "U", size: 16 }),
      '"00112233-4455-6677-8899-aabbccddeeff"',
      "00112233445566778899aabbccddeeff",
    ],
    [logical("int", "date"), '"1969-12-31"', "01"],
    [logical("int", "time-millis"), '"00:00:00.001"', "02"],
    [logical("long", "local-timestamp-nanos"), '"1969-12-31T23:59:59.999999999"', "01"],
    [MILLIS, "9223372036854775807", "feffffffffffffffff01"],
    [logical("long", "unknown"), "1", "02"],
    [["long", "string"], '"1"', "020231"],
    [["float", "long"], '{"long":16777217}', "0282808010"],
    ["long", "-999999999999999", "fdffb3ccd4dfc603"],
    ["string", '"\\"\\\\\\n\\u0000/ü"', "0e225c0a002fc3bc"],
    [["double", "string"], '{"double":"NaN"}', "00000000000000f87f"],
    [[MILLIS, "string"], "9223372036854775807", "00feffffffffffffffff01"],
    ["bytes", '"AmE="', "0261"],
    [[record("A", { a: "int" }), record("B", { b: "int" })], '{"B":{"b":1}}', "0202"],
    [record("n.List", { next: ["null", "List"] }), '{"next":{"next":null}}', "0200"],
    [
      record("R", { ["__proto__"]: { type: "fixed", name: "F", size: 1 }, b: "F" }),
      '{"__proto__":"AA==","b":"/w=="}',
      "00ff",
    ],
  ])("converts %j between %s and %s", (schema, json, hex) => {
    expect(encode(schema, json).toString("hex")).toBe(hex);
    expect(decode(schema, Buffer.from(hex, "hex"))).toBe(json);
  });

  it.each<[unknown, string, string]>([
    [MILLIS, '"2024-01-01 01:00:00+01"', '"2024-01-01T00:00:00.000Z"'],
    [MILLIS, '"2024-01-01 00:00 UTC"', '"2024-01-01T00:00:00.000Z"'],
    [MILLIS, '"2024-01-01T05:30:00+0530"', '"2024-01-01T00:00:00.000Z"'],
    ["bytes", '"_wA"', '"/wA="'],
    [DECIMAL, '"1.5e1"', "15.00"],
    [["float", "long"], "16777217", '{"long":16777217}'],
    [[record("A", { a: "int" }), record("B", { b: "int" })], '{"b":1}', '{"B":{"b":1}}'],
    [["null", "long"], '{"long":"1"}', "1"],
    [
      { type: "record", name: "R", fields: [{ name: "a", type: ["int", "long"], default: 1 }] },
      "{}",
      '{"a":{"int":1}}',
    ],
    ["long", '"9007199254740993"', "9007199254740993"],
    [
      '{"type":"record","name":"R","fields":[{"name":"a","type":"long","default":9007199254740993},{"name":"b","type":"bytes","default":"\\u00ff"},{"name":"c","type":["int","null"]}]}',
      "{}",
      '{"a":9007199254740993,"b":"/w==","c":null}',
    ],
  ])("normalizes for %j the value %s", (schema, json, expected) => {
    expect(decode(schema, encode(schema, json))).toBe(expected);
  });

  it.each<[unknown, string, string]>([
    ["long", "9223372036854775808", "64-bit integer"],
    ["int", "1.5", "32-bit integer"],
    ["double", "9007199254740993", "fits a double"],
    ["float", "1e39", "fits a float"],
    ["string", '"\\ud800"', "a string"],
    ["bytes", '"not base64"', "Base64"],
    [DECIMAL, "1.234", "2 after the point"],
    [DECIMAL, "1000", "3 digits before"],
    [MILLIS, '"2024-01-01T00:00:00.0001Z"', "at most 3 decimal places"],
    [MILLIS, '"2024-01-01T00:00:00"', "timestamp-millis"],
    [logical("int", "date"), '"2023-02-29"', "a date"],
    [record("R", { a: "int" }), '{"a":1,"b":2}', "field b is not defined in R"],
    [record("R", { a: "int" }), "{}", "field a is missing"],
    [record("R", { a: ["null", { type: "array", items: "int" }] }), '{"a":[1,true]}', "field a.1 must be"],
  ])("rejects for %j the value %s", (schema, json, message) => expect(() => encode(schema, json)).toThrow(message));

  it("reads an array of several blocks, with and without a size", () => {
    expect(decode({ type: "array", items: "int" }, Buffer.from("010202020400", "hex"))).toBe("[1,2]");
  });

  it.each<[unknown, string, RegExp]>([
    ["long", "0200", /trailing/],
    ["string", "08", /truncated/],
    ["int", "8080808010", /32 bits/],
    [{ type: "map", values: "int" }, "0402610202610400", /duplicate key/],
    ["string", "02ff", /UTF-8/],
    ["string", "01", /truncated/],
    [["null", "int"], "04", /invalid union index/],
    [record("R", { a: "string", b: "int" }), "02ff", /truncated/],
    [record("R", { a: "string", b: "int" }), "02ff8080808010", /UTF-8/],
    [record("R", { a: "int", b: "string" }), "808080801002ff", /32 bits/],
    [record("R", { a: "string", b: "string" }), "02c302bc", /UTF-8/],
    [{ type: "enum", name: "E", symbols: ["A"] }, "02", /no symbol/],
    [{ type: "array", items: "null" }, "feffffffffff0100", /more items/],
    [record("R", { a: ["null", { type: "map", values: "int" }] }), "0280808020", /more items/],
  ])("rejects for %j the bytes %s", (schema, hex, message) => {
    expect(() => decode(schema, Buffer.from(hex, "hex"))).toThrow(message);
  });
});
