import { type FileMetaData, parquetMetadata, parquetReadObjects } from "hyparquet";
import { describe, expect, it } from "vitest";
import { loadParquetWriter, parseDeclaration, RowSchema, toLines } from "../src/index.ts";
import { decode, encode } from "./helpers.ts";

const ORIGIN = { type: undefined, rule: "text", columns: new Map(), omitted: [] } as const;

function arrayBufferOf(file: Buffer): ArrayBuffer {
  return new Uint8Array(file).buffer;
}

function metadataOf(file: Buffer): FileMetaData {
  return parquetMetadata(arrayBufferOf(file));
}

function firstChunk(file: Buffer) {
  return metadataOf(file).row_groups[0]!.columns[0]!.meta_data!;
}

function rowsOf(count: number, row: (index: number) => unknown): string[] {
  return Array.from({ length: count }, (_, index) => JSON.stringify(row(index)));
}

async function encodeAs(type: string, values: readonly string[]): Promise<Buffer> {
  const schema = new RowSchema(parseDeclaration({ v: type }));
  const rows = values.map((value) => schema.add(Buffer.from(`{"v":${value}}`), ORIGIN));
  const file = (await loadParquetWriter(undefined))(schema.fix(true));
  return Buffer.concat([file.write(toLines(rows)), file.finish()]);
}

function seeded(seed: number): (bound: number) => number {
  let state = seed;
  return (bound) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return (state >>> 8) % bound;
  };
}

/** Returns a generator of values that have one random type, with nulls and empty lists at every depth. */
function randomValues(random: (bound: number) => number, depth: number): () => unknown {
  const kind = random(depth < 4 ? 7 : 3);
  const inner = kind < 3 ? [] : [randomValues(random, depth + 1), randomValues(random, depth + 1)];
  const range = [1, 5, 300, 1e6][random(4)]!;
  return () => {
    if (random(6) === 0) return null;
    if (kind === 0) return random(range) - 2;
    if (kind === 1) return `é\n${random(range)}`;
    if (kind === 2) return random(range) === 0;
    return kind < 5 ? Array.from({ length: random(4) }, inner[0]!) : { a: inner[0]!(), b: inner[1]!() };
  };
}

describe("levels", () => {
  it.each([1, 2, 3, 4, 5, 6])("preserve random nested rows with the seed %i", async (seed) => {
    const random = seeded(seed);
    for (const count of [1, 7, 8, 9, 100, 700]) {
      const fields = Array.from({ length: 4 }, () => randomValues(random, 0));
      const rows = rowsOf(count, () => Object.fromEntries(fields.map((value, at) => [`f${at}`, value()])));
      const { file } = await encode(rows);
      expect(await decode(file)).toEqual(rows);
    }
  });

  it("are null for absent keys, in any order and spelling", async () => {
    const { file } = await encode([
      '{"a":1}',
      '{ "l" : [{"y":1},{"x":2},{}], "\\u0061":2}',
      "{}",
      '{"l":[{"x":3,"y":4}]}\n',
      "{}",
    ]);
    expect(await decode(file)).toEqual([
      '{"a":1,"l":null}',
      '{"a":2,"l":[{"y":1,"x":null},{"y":null,"x":2},{"y":null,"x":null}]}',
      '{"a":null,"l":null}',
      '{"a":null,"l":[{"y":4,"x":3}]}',
      '{"a":null,"l":null}',
    ]);
  });

  it("are null in an omitted column, even if a row has its key", async () => {
    const file = (await loadParquetWriter(undefined, ["day"]))(parseDeclaration({ day: "int64", id: "int64" }));
    const bytes = Buffer.concat([file.write(Buffer.from('{"day":"Monday","id":1}\n')), file.finish()]);
    expect(await decode(bytes)).toEqual(['{"day":null,"id":1}']);
  });
});

describe("pages", () => {
  it("end only between rows", async () => {
    const rows = rowsOf(300, (row) => ({ v: Array.from({ length: 30 }, (_, item) => `${row} ${item}`.padEnd(100)) }));
    const { file } = await encode(rows);
    expect(firstChunk(file).encoding_stats).toEqual([{ page_type: "DATA_PAGE_V2", encoding: "PLAIN", count: 4 }]);
    expect(await decode(file)).toEqual(rows);

    const part = await parquetReadObjects({
      file: arrayBufferOf(file),
      rowStart: 200,
      rowEnd: 202,
      useOffsetIndex: true,
    });
    expect(part.map((row) => JSON.stringify(row))).toEqual(rows.slice(200, 202));
  });

  it.each([
    [1, "RLE_DICTIONARY"],
    [257, "RLE_DICTIONARY"],
    [5000, "PLAIN"],
  ])("of %i distinct values have the encoding %s", async (distinct, encoding) => {
    const rows = rowsOf(5000, (row) => ({ v: row < 4000 ? row % distinct : distinct - 1 }));
    const { file } = await encode(rows);
    expect(firstChunk(file).encodings.at(-1)).toBe(encoding);
    expect(await decode(file)).toEqual(rows);
  });
});

describe("row groups", () => {
  it("end after 65,536 rows, also for a field that only the first has", async () => {
    const rows = rowsOf(65_538, (row) => (row === 0 ? { a: [1], b: 0 } : { b: row }));
    const { file } = await encode(rows);
    expect(metadataOf(file).row_groups.map((group) => group.num_rows)).toEqual([65_536n, 2n]);
    expect((await decode(file)).slice(-3)).toEqual([65_535, 65_536, 65_537].map((b) => `{"a":null,"b":${b}}`));
  });

  it.each([
    [10, 2],
    [1000, 1],
  ])("of 5 MB in %i columns number %i", async (width, groups) => {
    const row = Object.fromEntries(Array.from({ length: width }, (_, at) => [`f${at}`, "x".repeat(100_000 / width)]));
    const { file } = await encode(rowsOf(50, () => row));
    expect(metadataOf(file).row_groups).toHaveLength(groups);
  });
});

describe("statistics", () => {
  it.each([
    ["boolean", ["true", "false"], false, true],
    ["int32", ["5", "-7", "6"], -7, 6],
    ["int64", ["4294967296", "-4294967297", "1"], -4_294_967_297n, 4_294_967_296n],
    ["uint64", ["1", "18446744073709551615", "0"], 0n, 18_446_744_073_709_551_615n],
    ["double", ['"NaN"', "0.0", "2.5"], -0, 2.5],
    ["float32", ["-0.0", "-1.5"], -1.5, 0],
    ["decimal(20,0)", ["3", "-200", "100"], -200, 100],
    ["string", ['"\\uffff"', '"😀"', '"ab"', '"a"'], "a", "😀"],
  ])("of %s have the least and greatest value", async (type, values, least, greatest) => {
    for (const repeats of [1, 50]) {
      const file = await encodeAs(type, ["null", ...Array.from({ length: repeats }, () => values).flat()]);
      expect(firstChunk(file).statistics).toMatchObject({ null_count: 1n, min_value: least, max_value: greatest });
    }
  });

  it.each(["null", '"NaN"'])("have no bounds if every value is %s", async (value) => {
    const { min_value: least, max_value: greatest } = firstChunk(await encodeAs("double", [value])).statistics!;
    expect([least, greatest]).toEqual([undefined, undefined]);
  });
});
