import { describe, expect, it } from "vitest";
import { JsonRows } from "../src/values/json-rows.ts";

/** A row as the server sends it. */
function packet(...values: readonly (string | Buffer | null)[]): Buffer {
  const parts = values.map((value) => {
    if (value === null) return Buffer.from([0xfb]);
    const bytes = Buffer.from(value as string);
    const length = bytes.length;
    if (length < 251) return Buffer.concat([Buffer.from([length]), bytes]);
    if (length < 65_536) return Buffer.concat([Buffer.from([0xfc, length & 255, length >> 8]), bytes]);
    return Buffer.concat([Buffer.from([0xfd, length & 255, (length >> 8) & 255, length >> 16]), bytes]);
  });
  return Buffer.concat(parts);
}

function line(base: string, value: string | Buffer | null): string {
  const rows = new JsonRows([{ name: "a", base }], { rfc3339: false });
  const bytes = packet(value);
  rows.row(bytes, 0, bytes.length);
  const { bytes: out, starts, ends } = rows.slab();
  return out.toString("utf8", starts[0], ends[0]);
}

describe("a value of a row", () => {
  it.each(["", "plain", "é ✓ 🚀", 'quote " back \\ slash', "\u0000\u0001\b\t\n\u000b\f\r\u001f\u007f\u2028"])(
    "that is a string is escaped like JSON.stringify: %j",
    (text) => {
      expect(line("text", text)).toBe(`{"a":${JSON.stringify(text)}}`);
    },
  );

  it("of every form", () => {
    expect(line("bigint", "18446744073709551615")).toBe('{"a":18446744073709551615}');
    expect(line("date", "0000-00-00")).toBe('{"a":"0000-00-00"}');
    expect(line("blob", Buffer.from([0, 255, 39]))).toBe('{"a":"00ff27"}');
    expect(line("bit", Buffer.from([1, 255, 34]))).toBe('{"a":"\\u0001ÿ\\""}');
    expect(line("double", "100")).toBe('{"a":100.0}');
    expect(line("double", "1e300")).toBe('{"a":1e+300}');
    for (const form of ["bigint", "date", "text", "blob", "bit", "double"] as const)
      expect(line(form, null)).toBe('{"a":null}');
  });

  it.each([250, 251, 300, 65_535, 65_536, 200_000])("may be %i bytes long", (length) => {
    expect(line("text", "x".repeat(length))).toBe(`{"a":"${"x".repeat(length)}"}`);
    expect(line("text", "\n".repeat(length))).toBe(`{"a":"${"\\n".repeat(length)}"}`);
  });
});

it("rows are separated by line breaks", () => {
  const rows = new JsonRows(
    [
      { name: "id", base: "int" },
      { name: 'odd "name', base: "text" },
    ],
    { rfc3339: false },
  );
  for (const bytes of [packet("1", "a"), packet("2", null)]) {
    // At an offset, as in a real packet.
    rows.row(Buffer.concat([Buffer.from("head"), bytes]), 4, 4 + bytes.length);
  }
  const { bytes, starts, ends, terminator } = rows.slab();
  expect(bytes.toString()).toBe('{"id":1,"odd \\"name":"a"}\n{"id":2,"odd \\"name":null}\n');
  expect([[...starts], [...ends]]).toEqual([
    [0, 26],
    [25, 52],
  ]);
  expect(terminator).toEqual(Buffer.from("\n"));
});
