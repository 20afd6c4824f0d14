import { describeError } from "@mqb/sdk";
import { type ColumnSource, parquetWriteBuffer } from "hyparquet-writer";
import { describe, expect, it } from "vitest";
import { unpackBits } from "../src/hybrid-runs.ts";
import { ParquetReader, type ParquetSource } from "../src/index.ts";
import { fileOf, INTEGER, LIST, type Page } from "./crafted-pages.ts";
import { decode } from "./helpers.ts";

const MEBIBYTE = 1024 * 1024;

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);
const failure = (file: Buffer): Promise<string> => decode(file).then(String, describeError);

function write(columnData: ColumnSource[], pageSize: number, rowGroupSize = 1_000_000): Buffer {
  return Buffer.from(parquetWriteBuffer({ columnData, pageSize, rowGroupSize, codec: "UNCOMPRESSED" }));
}

/** Opens a file, and records the size of each request after those for the footer. */
async function open(file: Buffer, overrides: Partial<ParquetSource> = {}) {
  const requests: number[] = [];
  const read = async (start: number, end: number): Promise<Buffer> => {
    requests.push(end - start);
    return file.subarray(start, end);
  };
  const reader = await ParquetReader.open({ name: "orders.parquet", size: file.length, read, ...overrides });
  requests.length = 0;

  const rows = async (start: number, count: number): Promise<string[]> => {
    const lines: string[] = [];
    while (lines.length < count) {
      const batch = await reader.read(start + lines.length, count - lines.length);
      if (!batch) break;
      for (const { payload } of batch) lines.push(Buffer.from(payload).toString());
    }
    return lines;
  };
  return { rows, requests, requestedBytes: (): number => requests.reduce((sum, size) => sum + size, 0) };
}

/** Checks the whole file, and a few rows from every `step`th row on, in descending order. */
async function expectRows(file: Buffer, expected: readonly unknown[], step = 1): Promise<void> {
  const lines = expected.map((row) => JSON.stringify(row));
  expect(await decode(file)).toEqual(lines);

  const { rows } = await open(file);
  for (let start = lines.length - 1; start >= 0; start -= step)
    expect(await rows(start, 3), `from row ${start}`).toEqual(lines.slice(start, start + 3));
}

describe("a row group of 40 MB", () => {
  const text = (row: number): string => String(row).padEnd(10_000, "x");
  const line = (row: number): string => JSON.stringify({ id: row, text: text(row) });
  const file = write(
    [
      { name: "id", type: "INT32", data: range(4000) },
      { name: "text", type: "STRING", data: range(4000).map(text), encoding: "PLAIN" },
    ],
    MEBIBYTE / 4,
  );

  it("yields its first rows after a small part was read", async () => {
    const { rows, requestedBytes } = await open(file);
    expect(await rows(0, 10)).toEqual(range(10).map(line));
    expect(requestedBytes()).toBeLessThan(9 * MEBIBYTE);
  });

  it("is read once, with few requests and one page of each column", async () => {
    const { rows, requests, requestedBytes } = await open(file, { maxPageBytes: MEBIBYTE / 2 });
    expect((await rows(0, 4000)).every((row, index) => row === line(index))).toBe(true);
    expect(requestedBytes()).toBeLessThan(file.length);
    expect(requests.length).toBeLessThanOrEqual(7);
  });

  it("continues after a failed request", async () => {
    const error = new Error("connection reset");
    let isDown = false;
    const read = (start: number, end: number) =>
      isDown ? Promise.reject(error) : Promise.resolve(file.subarray(start, end));
    const { rows } = await open(file, { read });

    await rows(0, 500);
    isDown = true;
    await expect(rows(500, 500)).rejects.toBe(error);
    isDown = false;
    expect(await rows(500, 2)).toEqual([line(500), line(501)]);
  });
});

describe("pages", () => {
  it("reads a small row group of many columns with one request", async () => {
    const value = (row: number, column: number): number | null => ((row + column) % 7 === 0 ? null : row * column);
    const columns = range(100).map((column) => ({
      name: `c${column}`,
      type: "INT32" as const,
      data: range(300).map((row) => value(row, column)),
    }));
    const file = write(columns, 400, 200);

    const expected = range(300).map((row) => Object.fromEntries(columns.map(({ name, data }) => [name, data[row]])));
    await expectRows(file, expected, 37);
    const { rows, requests } = await open(file);
    await rows(0, 300);
    expect(requests).toHaveLength(2);
  });

  const strings = range(400).map(
    (n) => `${"prefix".repeat(n % 9)}${['"', "\\", "\n", "é", "", "#]!"][n % 6]}${n % 50}`,
  );
  it.each([
    ["STRING", "PLAIN", strings],
    ["STRING", "RLE_DICTIONARY", strings],
    ["STRING", "DELTA_BYTE_ARRAY", strings],
    ["STRING", "DELTA_LENGTH_BYTE_ARRAY", strings],
    ["INT32", "DELTA_BINARY_PACKED", range(400).map((n) => n * n - 999)],
    ["DOUBLE", "BYTE_STREAM_SPLIT", range(400).map((n) => n + 0.5)],
    ["BOOLEAN", "PLAIN", range(400).map((n) => n % 3 === 0)],
    ["BOOLEAN", "RLE", range(400).map((n) => n % 40 < 30)],
  ] as const)("reads %s in the encoding %s from any row", async (type, encoding, values) => {
    const data = values.map((value, row) => (row % 5 === 0 ? null : value));
    const expected = data.map((v) => ({ v }));
    await expectRows(write([{ name: "v", type, encoding, data }], 100, 250), expected, 13);
  });

  it.each(["v1", "v2"] as const)("reads rows that span pages of %s from any row", async (kind) => {
    const pages: Page[] = [
      { kind: "dictionary", values: [7, 8] },
      { kind, repetitions: [0, 0, 0, 1], definitions: [1, 0, 1, 1], values: [0, 1, 0], isCoded: true },
      { kind, repetitions: [1], definitions: [1], values: [1], isCoded: true },
      { kind, repetitions: [1, 0], definitions: [1, 1], values: [3, 4] },
      { kind, repetitions: [0, 0], definitions: [0, 1], values: [5] },
      { kind, repetitions: [1, 1], definitions: [1, 1], values: [6, 7] },
    ];
    const encoding_stats = [{ page_type: "DATA_PAGE", encoding: "RLE_DICTIONARY", count: 2 } as const];
    const expected = [[7], [], [8, 7, 8, 3], [4], [], [5, 6, 7]].map((v) => ({ v }));
    await expectRows(fileOf([LIST], 6, [pages], { encoding_stats }), expected);
  });

  it("keeps a dictionary that is used again after a plain page", async () => {
    const coded: Page = { kind: "v1", values: [0], isCoded: true };
    const pages: Page[] = [{ kind: "dictionary", values: [7] }, coded, { kind: "v1", values: [1] }, coded];
    await expectRows(fileOf([INTEGER], 3, [pages]), [{ v: 7 }, { v: 1 }, { v: 7 }]);
  });

  it("reads a header that exceeds the read-ahead", async () => {
    const page: Page = { kind: "v1", values: [1], statisticsBytes: 9 * MEBIBYTE };
    expect(await decode(fileOf([INTEGER], 2, [[page, { kind: "v1", values: [2] }]]))).toEqual(['{"v":1}', '{"v":2}']);
  });

  it("reads pages that exceed the read-ahead with one request each", async () => {
    const data = range(3).map((row) => String(row).repeat(9 * MEBIBYTE));
    const { rows, requests } = await open(write([{ name: "v", type: "STRING", encoding: "PLAIN", data }], MEBIBYTE));
    expect((await rows(0, 3)).map((row, index) => row === `{"v":"${data[index]}"}`)).toEqual([true, true, true]);
    expect(requests.length).toBeLessThanOrEqual(4);
  });

  it("does not decode the pages before the first row", async () => {
    const undecodable: Page = { kind: "v1", values: [], stated: { entries: 1000 } };
    const { rows } = await open(fileOf([INTEGER], 1001, [[undecodable, { kind: "v1", values: [5] }]]));
    expect(await rows(1000, 1)).toEqual(['{"v":5}']);
    await expect(rows(999, 1)).rejects.toMatchObject({ code: "MQB_PARQUET_INVALID_FILE" });
  });

  it.each(range(32).map((index) => index + 1))("unpacks integers of %i bits", (width) => {
    const expected = range(24).map((index) => Math.imul(index + 1, 0x9e3779b1) >>> (32 - width));
    const bits = expected.reduceRight((rest, value) => (rest << BigInt(width)) | BigInt(value), 0n);
    const bytes = Buffer.from(bits.toString(16).padStart(6 * width, "0"), "hex").reverse();

    const values = new Uint32Array(24);
    unpackBits(bytes, 0, width, values, 0, 24);
    expect([...values]).toEqual(expected);
  });
});

describe("corrupt pages", () => {
  const page: Page = { kind: "v1", values: [1, 2] };
  const TOO_LARGE = "needs more than 1073741824 bytes";
  const DAMAGED = "a page is damaged";

  it.each<[string, Page[], string]>([
    ["a huge size", [{ ...page, stated: { size: 2 ** 31 - 1 } }], TOO_LARGE],
    ["billions of values", [{ ...page, stated: { entries: 2 ** 31 - 1 } }], TOO_LARGE],
    ["a huge dictionary", [{ kind: "dictionary", values: [], stated: { entries: 2 ** 30 } }, page], TOO_LARGE],
    ["a negative size", [{ ...page, stated: { storedSize: -20 } }], DAMAGED],
    ["a size beyond its chunk", [{ ...page, stated: { storedSize: 9 } }], DAMAGED],
    ["fewer values than stated", [{ kind: "v1", values: [1], stated: { entries: 2 } }, page], DAMAGED],
    ["no dictionary", [{ ...page, isCoded: true }], DAMAGED],
    [
      "an index beyond the dictionary",
      [
        { kind: "dictionary", values: [7, 8] },
        { ...page, isCoded: true },
      ],
      DAMAGED,
    ],
    ["too few rows", [{ kind: "v1", values: [1] }], "wrong number of values"],
    ["too many rows", [{ kind: "v1", values: [1, 2, 3] }], "wrong number of values"],
  ])("refuses a chunk with %s", async (_name, pages, message) => {
    expect(await failure(fileOf([INTEGER], 2, [pages]))).toContain(message);
  });

  it("refuses a row whose pages exceed the limit together", async () => {
    const item = (repetition: number): Page => ({
      kind: "v1",
      repetitions: [repetition],
      definitions: [1],
      values: [1],
    });
    const file = fileOf([LIST], 1, [range(100).map((index) => item(Math.min(index, 1)))]);
    const { rows } = await open(file, { maxPageBytes: 10_000 });
    await expect(rows(0, 1)).rejects.toMatchObject({ code: "MQB_PARQUET_TOO_LARGE" });
  });

  it.each([
    ["columns that disagree", [0, 1, 0], [1, 1, 1], 'the column "v" of row 1 has an invalid value'],
    ["an item after an empty list", [0, 0, 1], [1, 0, 1], 'the column "v" of row 2 has an invalid value'],
    ["an item before the first row", [1, 0, 0], [1, 1, 1], "a column starts within a list"],
  ])("refuses a list with %s", async (_name, repetitions, definitions, message) => {
    const field = [
      { name: "v", repetition_type: "REPEATED", num_children: 2 } as const,
      INTEGER,
      { ...INTEGER, name: "w" },
    ];
    const first: Page = { kind: "v1", repetitions, definitions, values: [1, 2, 3] };
    const second: Page = { ...first, repetitions: [0, 0, 1] };
    expect(await failure(fileOf(field, 2, [[first], [second]]))).toContain(message);
  });
});
