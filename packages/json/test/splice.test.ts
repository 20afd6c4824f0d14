import { type FieldEdit, parsePath, spliceFields } from "@mqb/json";
import { expect, test } from "vitest";

const edit = (path: string, value: string | undefined): FieldEdit => ({
  path: parsePath(path),
  value: value === undefined ? undefined : Buffer.from(value),
});
const splice = (text: string, ...edits: FieldEdit[]): string => {
  const bytes = Buffer.from(`##${text}##`);
  return spliceFields(bytes, 2, bytes.length - 2, edits).toString();
};

test.each([
  ["sets a value and leaves the rest", '{ "a" : 1.0 , "b":2 }', [edit("a", "9")], '{ "a" : 9 , "b":2 }'],
  ["adds at the end", '{"a":1}', [edit("b", '"x"')], '{"a":1,"b":"x"}'],
  ["adds to an empty object", "{ }", [edit("b", "1")], '{"b":1 }'],
  [
    "creates missing parent objects",
    '{"a":1}',
    [edit("b.c.d", "1"), edit("b.e", "2")],
    '{"a":1,"b":{"c":{"d":1},"e":2}}',
  ],
  ["replaces a parent that is not an object", '{"a":[1]}', [edit("a.b", "1")], '{"a":{"b":1}}'],
  ["removes the first", '{"a":1,"b":2}', [edit("a", undefined)], '{"b":2}'],
  ["removes the last", '{"a":1 , "b":2 }', [edit("b", undefined)], '{"a":1 }'],
  ["removes one in the middle", '{"a":1,"b":2,"c":3}', [edit("b", undefined)], '{"a":1,"c":3}'],
  ["removes all", '{"a":1,"b":2}', [edit("a", undefined), edit("b", undefined)], "{}"],
  ["removes all and adds", '{"a":1,"b":2}', [edit("a", undefined), edit("b", undefined), edit("c", "3")], '{"c":3}'],
  ["ignores the removal of a missing field", '{"a":1}', [edit("b.c", undefined)], '{"a":1}'],
  ["ignores a removal inside a non-object", '{"a":1}', [edit("a.b", undefined)], '{"a":1}'],
  ["sets the last duplicate of a key", '{"a":1,"a":2}', [edit("a", "3")], '{"a":1,"a":3}'],
  ["removes all duplicates of a key", '{"a":1,"a":2,"b":3}', [edit("a", undefined)], '{"b":3}'],
  ["replaces the root", ' {"a":1} ', [edit("$", "7")], " 7 "],
  ["sets inside of an array", '{"a":[{"b":1},2]}', [edit("a[0].b", "9"), edit("a[1]", "8")], '{"a":[{"b":9},8]}'],
  ["replaces a removed array item with null", "[1,2]", [edit("[0]", undefined)], "[null,2]"],
  ["ignores an out-of-range index", "[1]", [edit("[3]", "9")], "[1]"],
  ["finds a key with escapes", '{"\\u0061":1}', [edit("a", "2")], '{"\\u0061":2}'],
  ["does not touch a prototype", '{"a":1}', [edit("__proto__.x", "1")], '{"a":1,"__proto__":{"x":1}}'],
  [
    "keeps digits and whitespace elsewhere",
    '{"n": 1.10e+1 ,"b":[ ],"a":0}',
    [edit("a", "1")],
    '{"n": 1.10e+1 ,"b":[ ],"a":1}',
  ],
  ["applies the last edit of a path", '{"a":1}', [edit("a", "2"), edit("a", "3")], '{"a":3}'],
])("%s", (_, text, edits, expected) => {
  expect(splice(text, ...edits)).toBe(expected);
});

test.each(['{"a":1', '{"a" 1}', '{"a":1}}', '{"a":[1,]}', "", '{"a":1,}', "{a:1}"])("rejects %j", (text) => {
  expect(() => splice(text, edit("a", "2"))).toThrow(expect.objectContaining({ code: "MQB_JSON_MALFORMED" }));
});

test("reports error offsets relative to the document", () => {
  expect(() => splice('{"a":}', edit("a", "1"))).toThrow(/byte 5$/);
  expect(() => splice('{"a":1}}', edit("a", "1"))).toThrow(/byte 7$/);
});

test("returns a copy", () => {
  const bytes = Buffer.from('{"a":1}');
  const copy = spliceFields(bytes, 0, bytes.length, []);
  bytes.fill(0);
  expect(copy.toString()).toBe('{"a":1}');
});
