import { readFileSync } from "node:fs";
import { describeError } from "@mqb/sdk";
import { ByteWriter, ParquetWriter, type SchemaElement } from "hyparquet-writer";
import { describe, expect, it } from "vitest";
import { decode } from "./helpers.ts";

const fixture = (name: string): Buffer => readFileSync(new URL(`fixtures/${name}.parquet`, import.meta.url));
const failure = (file: Buffer): Promise<string> => decode(file).then(String, describeError);

/** Writes the column `v`, and lets `alter` give the footer the peculiarity of another writer. */
function craft(elements: SchemaElement[], data: unknown[], alter: (writer: ParquetWriter) => void): Buffer {
  const bytes = new ByteWriter();
  const writer = new ParquetWriter({
    writer: bytes,
    schema: [{ name: "root", num_children: 1 }, ...elements],
    statistics: false,
  });
  void writer.write({ columnData: [{ name: "v", data }] });
  alter(writer);
  void writer.finish();
  return Buffer.from(bytes.getBuffer());
}

const INTEGER: SchemaElement = { name: "v", type: "INT32", repetition_type: "REQUIRED" };
const list = (): SchemaElement[] => [
  { name: "v", repetition_type: "OPTIONAL", converted_type: "LIST", num_children: 1 },
  { name: "list", repetition_type: "REPEATED", num_children: 1 },
  { ...INTEGER, name: "element" },
];

// These reproduce files of apache/parquet-testing.
describe("peculiar files", () => {
  it("reads a footer whose total number of rows is zero, but no other wrong total", async () => {
    const withTotal = (total: bigint) => craft([INTEGER], [1, 2], (writer) => (writer.num_rows = total));
    expect(await decode(withTotal(0n))).toEqual(['{"v":1}', '{"v":2}']);
    expect(await failure(withTotal(3n))).toContain("the row counts in its footer disagree");
  });

  it("reads a chunk whose size omits the header of its dictionary", async () => {
    const file = craft([INTEGER], new Array(100).fill(7), (writer) => {
      const column = writer.row_groups[0]!.columns[0]!.meta_data!;
      column.data_page_offset = column.dictionary_page_offset!;
      delete column.dictionary_page_offset;
      column.total_compressed_size -= 13n;
      writer.createdBy = "parquet-mr";
    });
    expect(await decode(file)).toEqual(new Array(100).fill('{"v":7}'));
  });

  it("reads a map without values as a list of keys", async () => {
    const file = craft(list(), [[1, 2], []], ({ schema }) => (schema[1]!.converted_type = "MAP"));
    expect(await decode(file)).toEqual(['{"v":[1,2]}', '{"v":[]}']);
  });

  it.each(["array", "v_tuple"])("reads the repeated group %s of a legacy list as a struct", async (name) => {
    const file = craft(list(), [[1]], ({ schema }) => (schema[2]!.name = name));
    expect(await decode(file)).toEqual(['{"v":[{"element":1}]}']);
  });

  it("reads Spark's INT96 timestamps of distant years", async () => {
    const day = 86_400_000_000n;
    const values = [1_704_141_296_123_456n, 253_402_225_200_000_000n, 9_089_380_393_200_000_000n].map(
      (microseconds) => {
        const julian = BigInt.asIntN(64, microseconds + 2_440_588n * day);
        const bytes = Buffer.alloc(12);
        bytes.writeBigInt64LE((julian % day) * 1000n);
        bytes.writeInt32LE(Number(julian / day), 8);
        return bytes;
      },
    );
    const file = craft([{ ...INTEGER, type: "FIXED_LEN_BYTE_ARRAY", type_length: 12 }], values, (writer) => {
      writer.schema[1] = { ...INTEGER, type: "INT96" };
      writer.row_groups[0]!.columns[0]!.meta_data!.type = "INT96";
    });
    expect(await decode(file)).toEqual(
      ["2024-01-01T20:34:56.123456", "9999-12-31T03:00:00", "+290000-12-30T23:00:00"].map((text) => `{"v":"${text}"}`),
    );
  });
});

describe("unreadable files", () => {
  it.each(["checksum-v1", "checksum-v2"])("detects a changed byte in a data or dictionary page of %s", async (name) => {
    expect(await decode(fixture(name))).toEqual(['{"plain":100,"coded":"abc"}', '{"plain":200,"coded":"abc"}']);
    for (const [column, value] of [
      ["plain", "d\0\0\0\0\0\0\0"],
      ["coded", "abc"],
    ] as const) {
      const file = fixture(name);
      file.write("x", file.indexOf(value));
      expect(await failure(file)).toContain(`a page of the column "${column}" does not match its checksum`);
    }
  });

  it.each(["encrypted-footer", "encrypted-column"])("names the encryption of %s", async (name) => {
    expect(await failure(fixture(name))).toContain("orders.parquet uses Parquet modular encryption");
  });

  it("never shows an error of the library", async () => {
    const original = fixture("checksum-v1");
    for (let at = 0; at < original.length; at++) {
      const error = await decode(Buffer.from(original).fill(0xff, at, at + 1)).then(
        () => undefined,
        (cause: Error) => cause,
      );
      if (!error) continue;
      expect(error).toMatchObject({ kind: "permanent", message: expect.stringMatching(/^orders\.parquet/) as string });
      expect(error.cause).toBeUndefined();
    }
  });
});
