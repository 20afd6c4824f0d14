import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { ParquetReader } from "../src/index.ts";
import { decode, encode, PEER_ROWS, ROWS } from "./helpers.ts";

const foreign = readFileSync(new URL("fixtures/pyarrow.parquet", import.meta.url));

describe("writing", () => {
  it.each([undefined, "gzip", "lz4", "zstd"] as const)("preserves every value with the codec %s", async (codec) => {
    expect(await decode((await encode(ROWS, codec)).file)).toEqual(ROWS);
  });

  it("preserves values in dictionary-encoded columns", async () => {
    const rows = Array.from({ length: 900 }, (_, n) => ROWS[n % 3]!);
    expect(await decode((await encode(rows)).file)).toEqual(rows);
  });

  it("preserves the sign of zero among repeated values", async () => {
    const rows = Array.from({ length: 40 }, (_, n) =>
      n % 2 ? '{"v":0.0,"o":{"b":true,"l":[-0.0]}}' : '{"v":-0.0,"o":{"b":false,"l":[0.0]}}',
    );
    expect(await decode((await encode(rows)).file)).toEqual(rows);
  });

  it.each([
    ["a fraction after integers", ["1", "2.5"], ["1.0", "2.5"]],
    [
      "a fraction after an integer that no double represents",
      ["9007199254740993", "0.5"],
      ["9007199254740993.0", "0.5"],
    ],
    ["a negative after an unsigned integer", ["18446744073709551615", "-1"], ["18446744073709551615", "-1"]],
    [
      "an exponent in a decimal column",
      ["0.12345678901234567891", "1e2"],
      ["0.12345678901234567891", `100.${"0".repeat(20)}`],
    ],
    ["a string after numbers", ["1.50", '"1"'], ['"1.50"', '"1"']],
    ["a mixed list", ['[1,"a"]', "[true]"], ['["1","a"]', '["true"]']],
    ["a scalar after an object", ['{"a":1}', "1"], ['{"a":1}', "1"]],
    ["a new nested field", ['{"a":1}', '{"b":2}'], ['{"a":1,"b":null}', '{"a":null,"b":2}']],
  ])("widens the column for %s", async (_name, values, expected) => {
    const { file } = await encode(values.map((value) => `{"v":${value}}`));
    expect(await decode(file)).toEqual(expected.map((value) => `{"v":${value}}`));
  });
});

describe("reading", () => {
  it("converts the types of pyarrow exactly, across row groups", async () => {
    expect(await decode(foreign)).toEqual(PEER_ROWS);
  });

  it.each([
    ["an empty file", Buffer.alloc(0)],
    ["a truncated file", foreign.subarray(0, -20)],
    ["a file without its beginning", foreign.subarray(2000)],
    ["overwritten pages", Buffer.from(foreign).fill(0xff, 4, 300)],
  ])("names %s in a permanent error", async (_name, file) => {
    const message = expect.stringContaining("orders.parquet is not a valid Parquet file") as string;
    await expect(decode(file)).rejects.toMatchObject({ kind: "permanent", message });
  });

  it("names the column and row of a value that cannot be converted", async () => {
    const { file } = await encode(['{"v":1}', '{"v":"abcdef"}', '{"v":[]}']);
    file.write("NaN     ", file.indexOf('"abcdef"'));
    await expect(decode(file)).rejects.toMatchObject({
      kind: "permanent",
      message: expect.stringContaining('column "v" of row 2') as string,
    });
  });

  it("does not blame the file for a failed read", async () => {
    const error = new Error("connection reset");
    await expect(ParquetReader.open({ name: "a", size: 100, read: () => Promise.reject(error) })).rejects.toBe(error);
  });
});
