import { batchOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { type CsvConfig, CsvEncoder, csvSettings, unescapeName } from "../src/index.ts";
import { written } from "./support.ts";

const COMMA = 0x2c;
const ESCAPED: CsvConfig = { escape_formulas: true };

function encode(records: readonly object[], csv: CsvConfig, delimiter = "\n"): string {
  const encoder = new CsvEncoder({ csv: csvSettings(csv), delimiter: Buffer.from(delimiter) });
  const batch = batchOf(records.map((record) => new Message(JSON.stringify(record))));
  const result = encoder.encode(batch, { columns: undefined, empty: true });
  expect(result.rejected).toEqual([]);
  return written(result);
}

const FORMULAS = [
  "=SUM(A1)",
  "+49 30 123",
  "+4930123456",
  "-2+3",
  "-",
  "@A1",
  "\t=1",
  "\0=1",
  "＝1",
  "＋A",
  "－A",
  "＠A",
];
const QUOTED_FORMULAS = ['=HYPERLINK("a","b")', "\ra", "\na", "=1\n2", "=ä;ö,ü"];
const UNCHANGED = [
  -5,
  -0.25,
  -1e-7,
  "-5",
  "+5",
  "-1,5",
  "-1.234,50",
  "-3%",
  "a=1",
  "a,=1",
  "a;b",
  "a;\r\nb",
  "é",
  "",
  null,
];

describe("escape_formulas", () => {
  it.each<[CsvConfig, string]>([
    [{}, "=a\n=1\n"],
    [{ bom: true }, "\ufeff'=a\n'=1\n"],
    [{ bom: true, escape_formulas: false }, "\ufeff=a\n=1\n"],
    [ESCAPED, "'=a\n'=1\n"],
  ])("follows bom unless it is set: %j", (csv, expected) => {
    expect(encode([{ "=a": "=1" }], csv)).toBe(expected);
  });

  it.each<[CsvConfig, string]>([
    [{}, "\n"],
    [{ separator: ";" }, "\r\n"],
    [{ separator: "\t" }, "\n"],
    [{ separator: "|", quote: "'" }, "\n"],
    [{ separator: "^", quote: "]" }, "\n"],
  ])("writes what a value with an apostrophe would give, in any column: %j, %j", (csv, delimiter) => {
    const rows = (prefix: string) =>
      [...FORMULAS, ...QUOTED_FORMULAS].flatMap((formula) =>
        UNCHANGED.map((other) => ({ a: prefix + formula, b: other, c: prefix + formula, d: other })),
      );
    expect(encode(rows(""), { ...csv, ...ESCAPED }, delimiter)).toBe(encode(rows("'"), csv, delimiter));
  });

  it("leaves numbers, other text and the null marker unchanged", () => {
    const rows = UNCHANGED.map((v) => ({ id: 1, v }));
    expect(encode(rows, ESCAPED)).toBe(encode(rows, {}));
    expect(encode([{ a: null, b: "-" }], { ...ESCAPED, null: "-" })).toBe(`a,b\n-,"'-"\n`);
  });

  it.each([
    ["a;=1+1", "a;'=1+1"],
    ["a;-1;b;＠c", "a;'-1;b;'＠c"],
    ["=1;+2", "'=1;'+2"],
    ['a;"=1"', `a;'"=1"`],
    ["a;\t=1", "a;'\t=1"],
    ["a\r\n=1+1;b", "a\r\n'=1+1;b"],
    ["\r=1", "'\r'=1"],
    ["\n=1", "'\n'=1"],
    ["=1\n=2", "'=1\n'=2"],
  ])("escapes %j for a spreadsheet that splits at semicolons", (v, escaped) => {
    for (const csv of [{}, { separator: "|", quote: "'" }])
      expect(encode([{ id: 1, [v]: v }], { ...csv, ...ESCAPED })).toBe(encode([{ id: 1, [escaped]: escaped }], csv));
  });

  it.each([
    ["a;=1+1", "a;=1+1"],
    ["a\n=1", "a\n=1"],
    ["\r=1", "'\r=1"],
    ["\n=1", "'\n=1"],
    ["=1\n=2", "'=1\n=2"],
  ])("escapes only the start of %j if the separator is a semicolon", (v, escaped) => {
    const csv = { separator: ";" };
    expect(encode([{ id: 1, [v]: v }], { ...csv, ...ESCAPED })).toBe(encode([{ id: 1, [escaped]: escaped }], csv));
  });

  it("escapes a formula in double quotes, if the dialect has none", () => {
    expect(encode([{ a: '"=1"', b: "=1" }], { ...ESCAPED, quote: "none" })).toBe(`a,b\n'"=1",'=1\n`);
  });

  it.each([
    ["quotes", `=${'"'.repeat(6_000_000)}`],
    ["quotes after a semicolon", `=;${'"'.repeat(6_000_000)}`],
    ["digits", `-${"1".repeat(1_000_000)}x`],
  ])("escapes a cell with megabytes of %s", (_, v) => {
    expect(encode([{ v }], ESCAPED) === encode([{ v: `'${v}` }], {})).toBe(true);
  });

  it.each(["=a", "'=a", "''=a", "'a", "'", "-1", "'-1", "＠a", "é;=a", "a;'=b", "=a;''＠b", "a;'b"])(
    "gives the column %j a header that reads back",
    (name) => {
      const [header = ""] = encode([{ [name]: 1 }], ESCAPED).split("\n");
      expect(header).not.toMatch(/(?:^|;)[=＠]/);
      expect(unescapeName(header, COMMA)).toBe(name);
    },
  );
});
