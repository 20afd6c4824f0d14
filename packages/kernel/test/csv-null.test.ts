import { describe, expect, it } from "vitest";
import { JsonToCsv } from "../src/json-to-csv.ts";
import { csvLines, ENGINES } from "./support.ts";

const COLUMNS = ["a", "b", "c"];

function rangesOf(objects: readonly string[]) {
  let at = 0;
  const ends = Uint32Array.from(objects, (text) => (at += text.length));
  const starts = ends.map((end, index) => end - objects[index]!.length);
  return { bytes: Buffer.from(objects.join("")), starts, ends, count: objects.length };
}

describe.each(ENGINES)("the null marker (%s)", (engine) => {
  describe.each(["", "\\N", "null", "0123456789abcdef"])("%j", (nullMarker) => {
    const values = [null, "", nullMarker, "x", `${nullMarker}x`, "a,b"];
    const rows = values.flatMap((a) => values.flatMap((b) => values.map((c) => ({ a, b, c }))));

    it.each(["\n", "\r\n", "|"])("round-trips every combination of values with the delimiter %j", (text) => {
      const dialect = { engine, nullMarker, delimiter: Buffer.from(text) };
      const writer = new JsonToCsv({ ...dialect, columns: COLUMNS });
      const objects = rows.map((row) => JSON.stringify(row));
      const { bytes } = writer.encode(rangesOf(objects));
      // Keys in another order take the general path.
      expect(writer.encode(rangesOf(rows.map(({ a, b, c }) => JSON.stringify({ c, b, a })))).bytes).toEqual(bytes);
      expect(csvLines(bytes, { ...dialect, columns: COLUMNS })).toEqual(objects);
    });
  });

  it("includes an unquoted \\N with backslashNull", () => {
    const dialect = { engine, nullMarker: "", backslashNull: true };
    const row = JSON.stringify({ a: null, b: "\\N", c: "\\Nx" });
    expect(csvLines(Buffer.from('a,b,c\r\n\\N,"\\N",\\Nx\r\n,\\N,\\N\r\n'), dialect)).toEqual([
      row,
      '{"a":null,"b":null,"c":null}',
    ]);
    const { bytes } = new JsonToCsv({ ...dialect, columns: COLUMNS }).encode(rangesOf([row]));
    expect(bytes.toString()).toBe(',"\\N",\\Nx\n');
  });

  it("is read in short and long rows, and before CRLF", () => {
    expect(csvLines(Buffer.from("a,b,c\r\n1,\r\n,,,,\r\n1,2,"), { engine, nullMarker: "" })).toEqual([
      '{"a":"1","b":null,"c":""}',
      '{"a":null,"b":null,"c":null}',
      '{"a":"1","b":"2","c":null}',
    ]);
  });

  it("is written for a missing field, and cannot be a string without quotes", () => {
    const writer = new JsonToCsv({ engine, nullMarker: "-", quote: null, columns: COLUMNS });
    const { bytes, rejected } = writer.encode(rangesOf(['{"b":""}', '{"a":"-"}']));
    expect([bytes.toString(), rejected]).toEqual(["-,,-\n", [{ index: 1, reason: "unquotable" }]]);
  });
});
