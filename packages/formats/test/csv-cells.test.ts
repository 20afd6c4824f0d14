import { expect, it } from "vitest";
import type { CsvConfig } from "../src/index.ts";
import { decodeAll, payloads } from "./support.ts";

const rows = (input: string, csv: CsvConfig, size?: number): unknown[] =>
  payloads(decodeAll(input, { format: "csv", csv }, size)).map((row) => JSON.parse(row));
const cell = (text: string, csv: CsvConfig): unknown => rows(`a\n${text}\n`, { separator: ";", ...csv })[0];

it.each<[string, CsvConfig, string | null]>([
  ["-1.234,56", { decimal: "," }, "-1234.56"],
  ["0,50", { decimal: "," }, "0.50"],
  ["1.234", { thousands: "." }, "1234"],
  ["1\u202f234,5", { decimal: ",", thousands: "space" }, "1234.5"],
  ["1,234,567.5", { thousands: "," }, "1234567.5"],
  ["1,2,3", { decimal: "," }, "1,2,3"],
  ["007", { thousands: "." }, "007"],
  ["1.234", { thousands: ".", text: "a" }, "1.234"],
  ["3.4.2024", { date_format: "%d.%m.%Y" }, "2024-04-03"],
  ["03/04/24 12:05 AM", { date_format: "MM/DD/YY hh:mm" }, "2024-03-04T00:05:00"],
  ["03-Apr-99 14:30:01.5+02:00", { date_format: "dd-MMM-yy" }, "1999-04-03T14:30:01.5+02:00"],
  ["20240403", { date_format: "YYYYMMDD" }, "2024-04-03"],
  ["1712100000000001", { epoch: { a: "us" } }, "2024-04-02T23:20:00.000001Z"],
  ["-0.25", { epoch: { a: "s" } }, "1969-12-31T23:59:59.75Z"],
  ["\\N", { null_values: "NA,\\N" }, null],
  ['"q" z', { null: "" }, '"q" z'],
  ['"q" z', {}, "q z"],
  ['"say ""1,5"""', { decimal: "," }, 'say "1,5"'],
])("reads %s with %j", (text, csv, a) => {
  expect(cell(text, csv)).toEqual({ a });
});

it.each<[string, CsvConfig, RegExp]>([
  ["1.234", { decimal: "," }, /may separate thousands/],
  ["04/13/2024", { date_format: "DD/MM/YYYY" }, /not a valid date/],
  ["30.02.2024", { date_format: "DD.MM.YYYY" }, /not a valid date/],
  ["1.2.2024 13:00 AM", { date_format: "DD.MM.YYYY" }, /not a valid date/],
  ["1.2.2024 10:99", { date_format: "DD.MM.YYYY" }, /not a valid date/],
  ["1712100000000", { epoch: { a: "s" } }, /not a Unix time in s/],
  ["1", { epoch: { b: "s" } }, /"b", which is not a column/],
])("rejects %s with %j", (text, csv, error) => {
  expect(() => cell(text, csv)).toThrow(error);
});

it("reports a column of text in which it converts a cell", () => {
  const mixed: string[] = [];
  const csv = { separator: ";", thousands: "." } as const;
  decodeAll("sku;n\n1.234;1.234\nA-7;5\n", { format: "csv", csv, onMixedColumn: (name) => mixed.push(name) });
  expect(mixed).toEqual(["sku"]);
});

it.each<[string, CsvConfig, string[]]>([
  ["\\N", { null: "" }, ["\\N"]],
  ["NULL", { null: "" }, ["NULL"]],
  ["NOT NULL", { null: "" }, []],
  ["NULL", { null: "", null_values: "NA" }, []],
  ["NULL", {}, []],
])("reports once that %s may mean null, with %j", (text, csv, expected) => {
  const texts: string[] = [];
  decodeAll(`NULL,b\n1,${text}\n2,${text}\n`, { format: "csv", csv, onNullText: (one) => texts.push(one) }, 3);
  expect(texts).toEqual(expected);
});

it("skips the lines before the header, and never reads them as one column", () => {
  const input = 'A "title\n\na;b\n1;2\n';
  expect(rows(input, { separator: "auto", skip: 2 }, 3)).toEqual([{ a: "1", b: "2" }]);
  expect(rows("sep=;\r\na;b\r\n1;2\r\n", { separator: "auto" })).toEqual([{ a: "1", b: "2" }]);
  expect(rows("sep=;\na,b;c\n1,2;3\n", { separator: "auto" })).toEqual([{ "a,b": "1,2", c: "3" }]);
  expect(() => rows(input.replace('"', ""), { separator: "auto" })).toThrow(/its header in line 3/);
});
