import { describe, expect, it, vi } from "vitest";
import { JsonCodec, linkFiles, loadFiles, parseProto } from "../src/index.ts";

const ORDER = `// A comment precedes the syntax.
syntax = "proto3";
package shop.v1;
import "google/api/annotations.proto";
import "google/protobuf/timestamp.proto";
import "google/protobuf/struct.proto";
import "google/protobuf/wrappers.proto";
import "common.proto";
message Order {
  enum State { NEW = 0; PAID = 1; }
  int64 order_id = 1;
  uint64 big = 2;
  optional int32 count = 3;
  oneof payment { string card = 4; common.Money cash = 5; }
  map<string, int32> item_counts = 6;
  google.protobuf.Timestamp at = 7;
  google.protobuf.Struct extra = 8;
  google.protobuf.StringValue note = 9 [json_name = "remark"];
  repeated State states = 10;
  bytes blob = 11;
  double ratio = 12;
}`;
const COMMON = 'syntax = "proto3"; package shop.common; message Money { sint64 cents = 1; }';

async function codecOf(source: string, type: string, onUnknownField = vi.fn()) {
  const load = async (name: string) => (name === "common.proto" ? parseProto(name, COMMON) : undefined);
  const registry = linkFiles(await loadFiles([parseProto("main.proto", source)], load));
  return new JsonCodec(registry.getMessage(type)!, registry, { onUnknownField });
}

const order = await codecOf(ORDER, "shop.v1.Order");
const roundTrip = (json: string) => order.toJson(order.fromJson(Buffer.from(json))).toString();

describe("canonical JSON", () => {
  it.each([
    '{"orderId":"-9223372036854775808","big":"18446744073709551615"}',
    '{"count":0,"cash":{"cents":"-5"},"itemCounts":{"a":1}}',
    '{"at":"2024-02-29T12:00:00.000000001Z","extra":{"a":[null,1e+300]},"remark":""}',
    '{"states":["PAID","NEW",7],"blob":"AP8=","ratio":"NaN"}',
    '{"itemCounts":{"__proto__":1},"extra":{"__proto__":{"a":1}}}',
  ])("preserves %s", (json) => expect(roundTrip(json)).toBe(json));

  it("reads 64-bit integers that are written as numbers exactly", () => {
    expect(roundTrip('{"order_id":9007199254740993,"big":1.8446744073709551615e19}')).toBe(
      '{"orderId":"9007199254740993","big":"18446744073709551615"}',
    );
  });

  it.each(["2026-02-01 12:00:00+00", "2026-02-01T13:00+01:00", "2026-02-01 12:00:00 UTC"])(
    "reads the timestamp %s",
    (at) => expect(roundTrip(JSON.stringify({ at }))).toBe('{"at":"2026-02-01T12:00:00Z"}'),
  );

  it.each([
    ['{"nope":1}', /nope/],
    ['{"at":"2026-02-30T12:00:00Z"}', /Timestamp/],
    ['{"at":"2026-02-01 12:00:00"}', /Timestamp needs a time with an offset/],
    ['{"count":2147483648}', /count/],
    ['{"orderId":9223372036854775808}', /order_id/],
    ['{"orderId":1.5}', /order_id/],
    ['{"ratio":1e999}', /ratio/],
  ])("rejects %s", (json, message) => expect(() => roundTrip(json)).toThrow(message));

  it("reports an unknown field of a nested message", async () => {
    const onUnknownField = vi.fn();
    (await codecOf(ORDER, "shop.v1.Order", onUnknownField)).toJson(Buffer.from("2a021001", "hex"));
    expect(onUnknownField).toHaveBeenCalledWith("shop.common.Money", 2);
  });
});

describe("a value that JSON or the parser could change", async () => {
  const source = `syntax = "proto2"; import "google/protobuf/any.proto"; import "google/protobuf/struct.proto";
    import "google/protobuf/wrappers.proto"; import "google/protobuf/field_mask.proto";
    message M {
      optional double d = 1; optional string s = 2; optional int32 i = 3; map<int32, M> m = 4; optional bool b = 5;
      optional google.protobuf.Struct struct = 6; optional google.protobuf.Any any = 7;
      optional google.protobuf.Int32Value wrapped = 8; optional google.protobuf.FieldMask mask = 9;
    }`;
  const onUnknownField = vi.fn((type: string, number: number) => {
    throw new Error(`unknown field ${number} of ${type}`);
  });
  const codec = await codecOf(source, "M", onUnknownField);

  it.each([
    '{"d":-0.0}',
    '{"m":{"2":{"m":{"9":{},"-1":{},"3":{}}},"1":{}}}',
    '{"struct":{"b":100000000000000000000,"2":[-0.0,{"1":1152921504606847000,"0":null}]}}',
    '{"any":{"m":{"2":{},"1":{}},"@type":"type.googleapis.com/M"}}',
    '{"m":{"2":{"any":{"any":{"@type":"/M"},"@type":"example.com/types/M"}},"1":{}}}',
  ])("is preserved in %s", (json) => expect(codec.toJson(codec.fromJson(Buffer.from(json))).toString()).toBe(json));

  it.each<[string, string, RegExp]>([
    ["invalid UTF-8 in proto2", "1201ff", /UTF-8/],
    ["another wire type", "1a021801", /wire type/],
    ["an int32 that overflows", "188080808010", /range/],
    ["a bool that overflows", "2802", /range/],
    ["an unknown field in a map entry", "220408011801", /unknown field 3/],
    ["an unknown field in a wrapper", "42021001", /unknown field 2/],
    ["an unknown field in Any", "3a080a022f4d12027801", /unknown field 15/],
    ["Any without a type", "3a0412021801", /type/],
    ["a Value without a kind", "32070a050a01611200", /Value/],
    ["a comma in a field mask", "4a050a03612c62", /path/],
  ])("is rejected: %s", (_, hex, message) => expect(() => codec.toJson(Buffer.from(hex, "hex"))).toThrow(message));

  it("is rejected if Struct would round an integer", () => {
    expect(() => codec.fromJson(Buffer.from('{"struct":{"id":9007199254740993}}'))).toThrow(/double/);
  });
});

describe("source files", () => {
  it("place a map entry among the nested types where protoc does", () => {
    const source = `message M { option (a) = { message: "map<" }; message A { map<int32, A> x = 1; } /* message Z {} */
      map<string, A> map = 1; optional group G = 2 { optional int32 a = 1; } map<int32, int32> b_c = 3; message B {} }`;
    const names = parseProto("a.proto", source).messageType[0]!.nestedType.map(({ name }) => name);
    expect(names).toEqual(["A", "MapEntry", "G", "BCEntry", "B"]);
  });

  it("follow the proto2 rules without a syntax statement", async () => {
    const source = "message M { required int32 a = 1; repeated int32 b = 2; repeated int32 c = 3 [packed = true]; }";
    const codec = await codecOf(source, "M");
    expect(Buffer.from(codec.fromValue({ a: 0, b: [1, 2], c: [1, 2] })).toString("hex")).toBe("0800100110021a020102");
    expect(() => codec.fromValue({})).toThrow(/required/);
  });

  it("name the missing import of an undefined type", async () => {
    const source = 'syntax = "proto3"; import "gone.proto"; message M { Gone a = 1; }';
    await expect(codecOf(source, "M")).rejects.toThrow(/type Gone, used in M.*gone\.proto/);
  });

  it("cannot use editions", () => expect(() => parseProto("a.proto", 'edition = "2023";')).toThrow(/editions/));
});
