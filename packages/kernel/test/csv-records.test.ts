import { describe, expect, it } from "vitest";
import type { CsvDialect } from "../src/csv-dialect.ts";
import { readCsvRecords } from "../src/csv-records.ts";
import { bytes } from "./support.ts";

function values(text: string, final: boolean, dialect: CsvDialect = {}): string[][] {
  return Array.from(readCsvRecords(bytes(text), dialect, final), ({ cells }) => cells.map((cell) => cell.value));
}

describe("the records of a buffer", () => {
  it("have ranges, values and written texts, and leave the buffer as it is", () => {
    const text = '\n"a,""x", "b\nc" ,\xff\r\n\r\n,';
    const input = bytes(text);
    const dialect = { skipLeadingSpaces: true, trimTrailingSpaces: true, nullMarker: "" };
    const empty = { value: "", written: "" };
    expect([...readCsvRecords(input, dialect, true)]).toEqual([
      {
        start: 1,
        end: 20,
        cells: [
          { value: 'a,"x', written: '"a,""x"' },
          { value: "b\nc", written: ' "b\nc" ' },
          { value: "\ufffd", written: "\ufffd" },
        ],
      },
      { start: 22, end: 23, cells: [empty, empty] },
    ]);
    expect(input).toEqual(bytes(text));
  });

  it("follow the dialect", () => {
    const dialect = { separator: 59, quote: 39, escape: 92, delimiter: Buffer.from("##") };
    expect(values("'a\\';##'; b####c\n", true, dialect)).toEqual([["a';##", " b"], ["c\n"]]);
  });

  it("end before an incomplete record, unless the input is final", () => {
    expect(values('1\na,"b\n', false)).toEqual([["1"]]);
    expect(values("1\na,b", false)).toEqual([["1"]]);
    expect(values("1\na,b", true)).toEqual([["1"], ["a", "b"]]);
    expect(values("\n\r\n\r", true)).toEqual([]);
  });

  it("are read lazily, up to an unclosed quote", () => {
    const records = readCsvRecords(bytes('1\n\n"x\n","b'), {}, true);
    expect(records.next().value).toMatchObject({ start: 0, end: 2 });
    expect(() => records.next()).toThrow("The quote opened at line 4 (byte 8) is never closed");
  });

  it.each([
    ["\na,abcdefghijk,b\n", { kind: "field_too_long", offset: 3, line: 2, limit: 10 }],
    ["abcdefghijklm", { kind: "field_too_long", offset: 0, line: 1, limit: 10 }],
    [`1\n${"a,".repeat(20)}`, { kind: "record_too_long", offset: 2, line: 2, limit: 20 }],
  ])("of %j exceed a limit", (text, failure) => {
    const limits = { maxFieldBytes: 10, maxRecordBytes: 20 };
    expect(() => [...readCsvRecords(bytes(text), {}, false, limits)]).toThrow(expect.objectContaining(failure));
  });
});
