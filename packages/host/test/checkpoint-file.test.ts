import { describe, expect, it } from "vitest";
import { completeEntries, describeForeignContent } from "../src/operations/state/checkpoint-file.ts";

const DOCUMENT = '{\n  "orders:id": "int:3",\n  "bills:id": "a}\\n{b"\n}';

describe("the remains of a checkpoint file after a crash", () => {
  it.each([
    ["nothing", ""],
    ["zeros", "\0\0\0\0"],
    ["whitespace", " \r\n\t"],
    ["a long run of zeros", "\0".repeat(1_000_000)],
    ["an empty document with trailing zeros", "{}\0\0\0"],
    ["a complete one with trailing zeros", `${DOCUMENT}\0\0`],
    ["one with zeros in it", DOCUMENT.replace("int", "\0\0\0")],
  ])("can be %s", (_, text) => {
    expect(describeForeignContent(text)).toBeUndefined();
  });

  it("can be any prefix, with or without trailing zeros", () => {
    for (let length = 1; length < DOCUMENT.length; length++) {
      const text = DOCUMENT.slice(0, length);
      expect(describeForeignContent(text), text).toBeUndefined();
      expect(describeForeignContent(`${text}\0\0`), text).toBeUndefined();
    }
  });
});

describe("the complete entries of a damaged file", () => {
  const [first, second] = ['  "orders:id": "int:3"', '  "bills:id": "a}\\n{b"'] as const;

  it("are the complete lines, wherever the file was truncated", () => {
    for (let length = 0; length <= DOCUMENT.length; length++) {
      const text = DOCUMENT.slice(0, length);
      const whole = [first, second].filter((entry) => text.includes(entry));
      expect(completeEntries(text), text).toEqual(whole);
      expect(completeEntries(`${text}\0\0`), text).toEqual(whole);
    }
  });

  it("are those around a line that is damaged", () => {
    expect(completeEntries(DOCUMENT.replace("int", "\0\0\0"))).toEqual([second]);
    expect(completeEntries("\0".repeat(100))).toEqual([]);
    expect(completeEntries("{}")).toEqual([]);
  });
});

describe("foreign content", () => {
  it.each([
    ["lines of JSON", '{"id":1}\n{"id":2}\n', "lines"],
    ["lines of JSON, the last one truncated", '{"id":1}\n{"id', "lines"],
    ["lines of empty documents", "{}\n{}\n", "lines"],
    ["lines of JSON with trailing zeros", '{"id":1}\n{"id":2}\n\0\0', "lines"],
    ["numbers", "1\n2\n", "lines"],
    ["one line of JSON", '{"id":1}\n', "valid JSON"],
    ["one line of JSON that is truncated", '{"id":1,"na', "unrecognized"],
    ["a document of another shape", '{\n  "name": 7\n}\n', "valid JSON"],
    ["a list", "[1]", "valid JSON"],
    ["plain text", '"x"', "valid JSON"],
    ["several documents with indentation", '{\n  "a": 1\n}\n{\n  "a": 2\n}\n', "several"],
    ["a document with deeper indentation that is truncated", '{\n    "a": 1,', "unrecognized"],
    ["a table", "a,b\n", "unrecognized"],
    ["bytes after zeros", "\0\0\0\x01ab", "unrecognized"],
    ["a document after zeros", `\0\0${DOCUMENT}`, "unrecognized"],
  ])("%s", (_, text, what) => {
    expect(describeForeignContent(text)).toContain(what);
  });
});
