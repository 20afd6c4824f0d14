import { describe, expect, it } from "vitest";
import { CsvToJson } from "../src/csv-to-json.ts";
import { bytes, csvLines, ENGINES, readAll, recordsOf } from "./support.ts";

describe.each(ENGINES)("CSV fields become JSON strings (%s)", (engine) => {
  it("keeps keys in column order and every value a string", () => {
    expect(csvLines('id,name,empty\n1,a,\n2,"b, c","say ""hi"""\n', { engine })).toEqual([
      '{"id":"1","name":"a","empty":""}',
      '{"id":"2","name":"b, c","empty":"say \\"hi\\""}',
    ]);
  });

  it("reads line breaks inside quotes as part of the field", () => {
    expect(csvLines('id,name\r\n1,a\r\n2,"b\r\nc"\r\n3,"d\ne"\r\n', { engine })).toEqual([
      '{"id":"1","name":"a"}',
      '{"id":"2","name":"b\\r\\nc"}',
      '{"id":"3","name":"d\\ne"}',
    ]);
  });

  it("recognizes a quote only at the start of a field and appends text after the closing quote", () => {
    expect(csvLines('a,b\nx"y,z\n"q"r,s\n "t",u\n', { engine })).toEqual([
      '{"a":"x\\"y","b":"z"}',
      '{"a":"qr","b":"s"}',
      '{"a":" \\"t\\"","b":"u"}',
    ]);
  });

  it("can keep the quotes of a field that continues after them", () => {
    const lines = csvLines('a,b\r\n"q" z,"x""y"\r\n"p" ,"a, "b" c"\r\n"",""x', { engine, keepStrayQuotes: true });
    expect(lines.map((line) => Object.values(JSON.parse(line)))).toEqual([
      ['"q" z', 'x"y'],
      ["p ", '"a, "b" c"'],
      ["", '""x'],
    ]);
  });

  it("reads quotes as text when there is no quote byte", () => {
    expect(csvLines('a,b\n"1,2"\n', { engine, quote: null })).toEqual(['{"a":"\\"1","b":"2\\""}']);
  });

  it("reads another quote byte, and the usual one as text", () => {
    expect(csvLines("a,b\n'it''s, ok',\"x\"\n", { engine, quote: 39 })).toEqual(['{"a":"it\'s, ok","b":"\\"x\\""}']);
  });

  it.each([
    [";", 'a;b\n1,5;"x;y"\n', '{"a":"1,5","b":"x;y"}'],
    ["\t", "a\tb\n1\t2 3\n", '{"a":"1","b":"2 3"}'],
    ["\x1f", "a\x1fb\n1\x1f2\n", '{"a":"1","b":"2"}'],
  ])("separates by %j", (separator, text, line) => {
    expect(csvLines(text, { engine, separator: separator.charCodeAt(0) })).toEqual([line]);
  });

  it("escapes what JSON.stringify escapes, and nothing else", () => {
    const value = 'tab\t bs\b ff\f nul\0 esc\x1b del\x7f \\ / " é 漢 😀 \u2028';
    expect(csvLines(`v\n"${value.replaceAll('"', '""')}"\n`, { engine })).toEqual([JSON.stringify({ v: value })]);
  });

  it("keeps whitespace around values", () => {
    expect(csvLines("a,b\n 1 , 2 \n", { engine })).toEqual(['{"a":" 1 ","b":" 2 "}']);
  });

  it("skips blank lines, drops one CR at a line's end and keeps a CR elsewhere", () => {
    expect(csvLines("\n\r\na,b\n\n1,2\r\n\r\nx\ry,z\r\nq,r\r", { engine })).toEqual([
      '{"a":"1","b":"2"}',
      '{"a":"x\\ry","b":"z"}',
      '{"a":"q","b":"r"}',
    ]);
  });

  it("reads the last record without a line end", () => {
    expect(csvLines("a,b\n1,2", { engine })).toEqual(['{"a":"1","b":"2"}']);
  });

  it("reads a byte-order mark as text", () => {
    expect(csvLines("\ufeff1\n", { engine, columns: ["a"] })).toEqual(['{"a":"\ufeff1"}']);
  });

  it("returns nothing for empty input or blank lines", () => {
    for (const text of ["", "\n\r\n\n", "\r"]) expect(csvLines(text, { engine, columns: ["a"] })).toEqual([]);
  });
});

describe.each(ENGINES)("CSV with a custom record delimiter (%s)", (engine) => {
  it("matches several bytes, and only outside quotes", () => {
    const delimiter = Buffer.from("##");
    expect(csvLines('a,b##1,2\n##"3##4",5#6##', { engine, delimiter })).toEqual([
      '{"a":"1","b":"2\\n"}',
      '{"a":"3##4","b":"5#6"}',
    ]);
  });

  it("treats LF as data if the delimiter is CR LF", () => {
    const delimiter = Buffer.from("\r\n");
    expect(csvLines("a,b\r\n1,2\n3\r\n4,5\r\n", { engine, delimiter })).toEqual([
      '{"a":"1","b":"2\\n3"}',
      '{"a":"4","b":"5"}',
    ]);
  });

  it("rejects a delimiter that contains the separator or the quote", () => {
    expect(() => csvLines("", { engine, delimiter: Buffer.from(",\n") })).toThrow(RangeError);
    expect(() => csvLines("", { engine, delimiter: Buffer.from('"') })).toThrow(RangeError);
  });
});

describe.each(ENGINES)("CSV with an escape byte (%s)", (engine) => {
  const dialect = { engine, escape: 92 };

  it("escapes the next byte inside quotes", () => {
    expect(csvLines('a,b\n"he said \\"hi\\"","back\\\\slash"\n"x\\\ny","p""q"\n', dialect)).toEqual([
      '{"a":"he said \\"hi\\"","b":"back\\\\slash"}',
      '{"a":"x\\ny","b":"p\\"q"}',
    ]);
  });

  it("is text outside quotes", () => {
    expect(csvLines("a,b\nx\\,y\n", dialect)).toEqual(['{"a":"x\\\\","b":"y"}']);
  });
});

describe.each(ENGINES)("spaces around CSV fields (%s)", (engine) => {
  const both = { skipLeadingSpaces: true, trimTrailingSpaces: true };
  const values = (text: string, options: object): unknown[] =>
    csvLines(text, { engine, columns: ["a", "b", "c"], ...options }).flatMap((line) => Object.values(JSON.parse(line)));

  it("are skipped at the start, also before a quote", () => {
    expect(values('  a b ,  " x,y " ,\tz\n', { skipLeadingSpaces: true })).toEqual(["a b ", " x,y  ", "\tz"]);
  });

  it("are trimmed at the end, but not inside quotes", () => {
    expect(values(' a b  ," x "  ,z\t \r\n', { trimTrailingSpaces: true })).toEqual([" a b", " x ", "z\t"]);
  });

  it("are removed before the null marker is compared", () => {
    expect(values('  , "" , \\N \n', { ...both, nullMarker: "", backslashNull: true })).toEqual([null, "", null]);
  });

  it("are removed around a field with stray quotes", () => {
    expect(values(' "q" z , "p" ,\n', { ...both, keepStrayQuotes: true })).toEqual(['"q" z', "p", ""]);
  });

  it("stay separators if the separator is a space", () => {
    expect(values(" a \n", { ...both, separator: 32 })).toEqual(["", "a", ""]);
  });

  it("may begin the delimiter", () => {
    expect(values("1, 2,  # 3,4,5", { ...both, delimiter: Buffer.from(" #") })).toEqual(["1", "2", "", "3", "4", "5"]);
  });

  it("are removed from a record larger than the kernel's areas", () => {
    const large = "x,\n".repeat(400_000);
    expect(values(` 1 , "${large}" , 3 \n`, both)).toEqual(["1", large, "3"]);
  });
});

describe.each(ENGINES)("a backslash before a closing quote (%s)", (engine) => {
  const options = { engine, columns: ["a", "b"], rejectBackslashQuotes: true };

  it.each([
    ["a small record", ""],
    ["a record larger than the kernel's areas", "x".repeat(1_200_000)],
  ])("is an error in %s if text follows", (_, filler) => {
    const text = `1,2\n"${filler}\n","he said \\"hi\\""\n3,4\n`;
    const { slabs, failure } = readAll(new CsvToJson(options), [bytes(text)]);
    expect(slabs.flatMap(recordsOf)).toEqual(['{"a":"1","b":"2"}']);
    expect(failure).toMatchObject({ kind: "backslash_quote", offset: 8 + filler.length, line: 3 });
  });

  it.each(["\n", "##"])("is valid at the end of a field, at any chunk boundary before %j", (end) => {
    const text = bytes(`"C:\\dir\\","D:\\" ${end}"a\\""b","\\"${end}`);
    for (let at = 0; at <= text.length; at++) {
      const reader = new CsvToJson({ ...options, delimiter: Buffer.from(end) });
      const { slabs, failure } = readAll(reader, [text.subarray(0, at), text.subarray(at)]);
      expect(failure).toBeUndefined();
      expect(slabs.flatMap(recordsOf).map((line): unknown => JSON.parse(line))).toEqual([
        { a: "C:\\dir\\", b: "D:\\ " },
        { a: 'a\\"b', b: "\\" },
      ]);
    }
  });

  it("is text by default", () => {
    expect(csvLines('"a\\"b"\n', { engine, columns: ["a"] })).toEqual([JSON.stringify({ a: 'a\\b"' })]);
  });
});
