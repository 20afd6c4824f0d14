import { describe, expect, it } from "vitest";
import { CsvToJson } from "../src/csv-to-json.ts";
import { bytes, csvLines, ENGINES, readAll, readWithHeader, recordsOf } from "./support.ts";

describe.each(ENGINES)("rows with too few or too many fields (%s)", (engine) => {
  const text = "a,b,c\n1\n1,2,3\n1,2,3,4,5\n";

  it("read missing fields as empty and drop surplus ones", () => {
    expect(csvLines(text, { engine })).toEqual([
      '{"a":"1","b":"","c":""}',
      '{"a":"1","b":"2","c":"3"}',
      '{"a":"1","b":"2","c":"3"}',
    ]);
  });

  it("omit missing fields with shortRows: omit", () => {
    expect(csvLines(text, { engine, shortRows: "omit" })[0]).toBe('{"a":"1"}');
  });

  it("are counted", () => {
    const { slabs } = readWithHeader({ engine }, [bytes(text)]);
    expect(slabs.map(({ short, long, ragged }) => ({ short, long, ragged }))).toEqual([
      { short: 1, long: 1, ragged: [] },
    ]);
  });

  it("are listed with line, byte offset, number of fields and raw text", () => {
    const input = bytes('a;b\n\nx;"line\nbreak"\r\n1;2;3\r\n ok ; y\n"4\n"\r\n');
    const { slabs } = readWithHeader({ engine, separator: 59, listRagged: true }, [input]);
    expect(slabs[0]!.ragged).toEqual([
      { index: 1, fields: 3, offset: 21, line: 5, raw: bytes("1;2;3") },
      { index: 3, fields: 1, offset: 36, line: 7, raw: bytes('"4\n"') },
    ]);
    expect(recordsOf(slabs[0]!)[2]).toBe('{"a":" ok ","b":" y"}');
  });

  it("have a line number after resuming only if one was given", () => {
    const options = { engine, columns: ["a", "b"], offset: 1000, listRagged: true };
    const row = (more: object) => readAll(new CsvToJson({ ...options, ...more }), [bytes("1\n")]).slabs[0]!.ragged[0];
    expect(row({})).toMatchObject({ offset: 1000, line: undefined });
    expect(row({ line: 7 })).toMatchObject({ offset: 1000, line: 7 });
  });

  it("are all listed when there are more than the list holds", () => {
    const rows = Array.from({ length: 10_000 }, (_, i) => `${i}`);
    const { slabs } = readWithHeader({ engine, listRagged: true }, [bytes(`a,b\n${rows.join("\n")}\n`)], 65_536);
    expect(slabs.flatMap((slab) => slab.ragged.map((row) => row.raw.toString()))).toEqual(rows);
    expect(slabs.flatMap(recordsOf)).toHaveLength(rows.length);
  });
});

describe.each(ENGINES)("trailing fields (%s)", (engine) => {
  const raggedRows = (text: string, options: object): string[] =>
    readAll(new CsvToJson({ engine, columns: ["a", "b"], listRagged: true, ...options }), [bytes(text)]).slabs.flatMap(
      (slab) => slab.ragged.map((row) => row.raw.toString()),
    );

  it("do not make a row ragged if they are empty and few enough", () => {
    const text = '1,2\n1,2,\n1,2,,\r\n1,2,"",\n1,2,,,\n1,2,x,\n1,2,,x\n1,2, \n1\n';
    expect(raggedRows(text, { trailingFields: 2 })).toEqual(["1,2,,,", "1,2,x,", "1,2,,x", "1,2, ", "1"]);
    expect(raggedRows("1,2,\n", {})).toEqual(["1,2,"]);
  });

  it.each(["skipLeadingSpaces", "trimTrailingSpaces"])("may hold spaces with %s", (option) => {
    expect(raggedRows('1,2,  \n1,2," "\n', { trailingFields: 1, [option]: true })).toEqual(['1,2," "']);
  });

  it("are a number of fields", () => {
    expect(() => raggedRows("", { trailingFields: -1 })).toThrow(RangeError);
  });
});

describe.each(ENGINES)("rows of separators and spaces (%s)", (engine) => {
  const options = { engine, columns: ["a", "b"], markEmptyRows: true, listRagged: true };

  it("become records of length 0 at any width, with their own offsets", () => {
    const { slabs } = readAll(new CsvToJson(options), [bytes(',\n\n1,2\n , ,,\r\n \n,x\n"",\n,,\n')]);
    const slab = slabs[0]!;
    expect(recordsOf(slab)).toEqual(["", '{"a":"1","b":"2"}', "", "", '{"a":"","b":"x"}', '{"a":"","b":""}', ""]);
    expect(Array.from(slab.starts, (_, i) => slab.offsetAfter(i))).toEqual([2, 7, 14, 16, 19, 23, 26]);
    expect([slab.short, slab.long, slab.ragged]).toEqual([0, 0, []]);
  });

  it("count towards the size of a slab", () => {
    const { slabs } = readAll(new CsvToJson(options), [bytes(",\n,\n,\n1,2\n,")], 2);
    expect(slabs.map(recordsOf)).toEqual([["", ""], ["", '{"a":"1","b":"2"}'], [""]]);
  });

  it("are not marked before they are complete", () => {
    const { slabs } = readAll(new CsvToJson(options), [bytes(" ,"), bytes("x\n")]);
    expect(slabs.flatMap(recordsOf)).toEqual(['{"a":" ","b":"x"}']);
  });

  it("may be larger than the kernel's areas", () => {
    const { slabs } = readAll(new CsvToJson(options), [bytes(`${", ".repeat(600_000)}\n1,2\n`)]);
    expect(slabs.flatMap(recordsOf)).toEqual(["", '{"a":"1","b":"2"}']);
    expect(slabs.flatMap((slab) => slab.ragged)).toEqual([]);
  });

  it("are ordinary rows by default", () => {
    expect(csvLines(", \n", { engine, columns: ["a", "b"] })).toEqual(['{"a":"","b":" "}']);
  });
});
