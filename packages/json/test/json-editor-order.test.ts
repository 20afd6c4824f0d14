import { JsonEditor, parsePath, ROOT_NODE } from "@mqb/json";
import { expect, test } from "vitest";

const ONE = Buffer.from("1");

test.each([
  ["{}", false, '{"x":{"y":1,"z":1}}'],
  [" { } ", false, ' {"x":{"y":1,"z":1} } '],
  [" { } ", true, ' { "x":{"y":1,"z":1}} '],
  ['{"a":{} \n}\n', false, '{"a":{},"x":{"y":1,"z":1} \n}\n'],
  ['{"a":"{" }', true, '{"a":"{" ,"x":{"y":1,"z":1}}'],
])("extends %j, at the brace: %s", (text, atBrace, expected) => {
  const editor = new JsonEditor();
  const bytes = Buffer.from(`{}${text}{}`);
  editor.extend(bytes, 2, bytes.length - 2, atBrace);
  expect(editor.toBuffer().toString()).toBe(text);

  editor.set(["x", "y"], ONE);
  editor.set(["x", "z"], ONE);
  expect(editor.toBuffer().toString()).toBe(expected);
});

test.each([
  ['{"a":0,"b":0}', ["a"], '{"b":0,"a":1}'],
  ['{ "a":0 }', ["a"], '{"a":1 }'],
  ['{"a":7, "b":0 , "\\u0061":{ "c":2 } }', ["a.d"], '{"b":0,"a":{ "c":2,"d":1 } }'],
  ['{"a":[0],"b":0}', ["a.c"], '{"b":0,"a":{"c":1}}'],
  ["{}", ["a.c", "b", "a.d"], '{"b":1,"a":{"c":1,"d":1}}'],
  ['{"a":{},"b":0}', ["b", "c", "a.d"], '{"b":1,"c":1,"a":{"d":1}}'],
])("in %s, moves the fields of %j to the end", (text, paths, expected) => {
  const editor = new JsonEditor();
  editor.locate(Buffer.from(text));
  for (const path of paths.map((name) => parsePath(name))) {
    editor.set(path, ONE);
    editor.moveToEnd(ROOT_NODE, path[0] as string);
  }
  expect(editor.toBuffer().toString()).toBe(expected);
});

test("moves a member without an edit, and neither a missing nor a removed one", () => {
  const editor = new JsonEditor();
  editor.locate(Buffer.from('{"a":[ 1.0 ],"b":2,"c":3}'));
  editor.set(["b"], undefined);
  for (const key of ["a", "b", "x"]) editor.moveToEnd(ROOT_NODE, key);
  expect(editor.toBuffer().toString()).toBe('{"c":3,"a":[ 1.0 ]}');
});

test("finds an added member again among many", () => {
  const keys = Array.from({ length: 40 }, (_, number) => `k${number}`);
  const editor = new JsonEditor();
  editor.locate(Buffer.from("{}"));
  for (const child of ["a", "b"]) for (const key of keys) editor.set([key, child], ONE);
  editor.moveToEnd(ROOT_NODE, "k0");

  const expected = [...keys.slice(1), "k0"].map((key) => `"${key}":{"a":1,"b":1}`);
  expect(editor.toBuffer().toString()).toBe(`{${expected.join(",")}}`);
});
