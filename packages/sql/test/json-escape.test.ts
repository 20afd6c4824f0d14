import { expect, it } from "vitest";
import { countEscapes, writeEscaped } from "../src/source/json-escape.ts";

const ASCII = String.fromCharCode(...Array.from({ length: 128 }, (_, code) => code));

it.each([
  ["an empty string", "", 0],
  ["a short string", `${ASCII}é🚀`, 34],
  ["a long string", `"${"x".repeat(500)}${ASCII}é${"y".repeat(500)}`, 35],
])("escapes %s like JSON.stringify", (_, text, escapes) => {
  const bytes = Buffer.from(`\n${text}\n`);
  const out = Buffer.alloc(6 * bytes.length);
  const end = writeEscaped(bytes, 1, bytes.length - 1, out, 3);
  expect(`"${out.toString("utf8", 3, end)}"`).toBe(JSON.stringify(text));
  expect(countEscapes(bytes, 1, bytes.length - 1)).toBe(escapes);
});
