import { describe, expect, it } from "vitest";
import { CsvToJson } from "../src/csv-to-json.ts";
import { bytes, ENGINES, readAll, recordsOf } from "./support.ts";

describe.each(ENGINES)("invalid UTF-8 in CSV (%s)", (engine) => {
  const read = (pieces: readonly Buffer[], options: object = {}) =>
    readAll(new CsvToJson({ engine, columns: ["a", "b"], listRagged: true, ...options }), pieces, 65_536);

  it.each(["\xff", "\xe4\xb8", "\xed\xa0\x80", '"\xc3"\xa9'])(
    "such as %j is an error after the earlier rows",
    (text) => {
      const { slabs, failure } = read([bytes(`ok,1\nshort\n\r\n2,${text},long\nshort\n`)]);
      expect(slabs.flatMap(recordsOf)).toEqual(['{"a":"ok","b":"1"}', '{"a":"short","b":""}']);
      expect(slabs).toMatchObject([{ offset: 11, short: 1, long: 0, ragged: [{ line: 2 }] }]);
      expect(failure).toMatchObject({ kind: "invalid_utf8", offset: 13, line: 4 });
      expect(failure?.message).toBe("The text at line 4 (byte 13) is not valid UTF-8");
    },
  );

  it.each([
    ["a small record", ""],
    ["a record larger than the kernel's areas", "x".repeat(1_200_000)],
  ])("is located on its own line of %s", (_, filler) => {
    const { slabs, failure } = read([bytes(`1,"${filler}\nM\xfcller"\n`)], { offset: 100, line: 7 });
    expect(slabs).toEqual([]);
    expect(failure).toMatchObject({ kind: "invalid_utf8", offset: 104 + filler.length, line: 8 });
  });

  it("is located at its record if the delimiter is not a line end", () => {
    const { failure } = read([bytes("1,2||3,\xff|")], { delimiter: Buffer.from("|") });
    expect(failure).toMatchObject({ kind: "invalid_utf8", offset: 5, line: 1 });
  });

  it("is found after many windows of one slab", () => {
    const { slabs, failure } = read([bytes(`${"a name,and some text\n".repeat(40_000)}\xff,1\n`)]);
    expect(slabs.map((slab) => slab.count)).toEqual([40_000]);
    expect(failure).toMatchObject({ kind: "invalid_utf8", offset: 840_000, line: 40_001 });
  });

  it("is copied with acceptsAnyBytes, which still checks quotes", () => {
    const large = "\xff".repeat(1_200_000);
    const { slabs, failure } = read([bytes(`\xff,1\n${large},2\n"\xff`)], { acceptsAnyBytes: true });
    expect(slabs.map((slab) => slab.bytes.toString("latin1"))).toEqual([
      '{"a":"\xff","b":"1"}\n',
      `{"a":"${large}","b":"2"}\n`,
    ]);
    expect(failure?.kind).toBe("unterminated_quote");
  });

  it("is not reported for a character that spans two chunks", () => {
    const text = Buffer.from("é漢😀,\n");
    for (let at = 0; at <= text.length; at++) {
      const pieces = [text.subarray(0, at), text.subarray(at)].map((piece) => Buffer.from(piece));
      expect(read(pieces).slabs.flatMap(recordsOf)).toEqual(['{"a":"é漢😀","b":""}']);
    }
  });
});
