import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { httpStub } from "@mqb/testkit";
import { expect } from "vitest";
import { type Cases, envelopeLine, folderWith, refusal, run } from "./harness.ts";

/** The magic number before the first page. */
const PARQUET_MAGIC_BYTES = 4;

/** An unsigned integer as Protobuf writes it. Avro and Parquet's metadata write `2 * n` for a positive `n`. */
export function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return Buffer.from([...bytes, rest]);
}

/** Decodes a message with the schema id 1, and returns the error. */
export function decodeFramed(registryUrl: string, body: Buffer): Promise<string> {
  const line = envelopeLine(Buffer.concat([Buffer.from([0, 0, 0, 0, 1]), body]));
  const source = `file:in.jsonl?format=normal|schema_registry?url=${registryUrl}`;
  return refusal({ "in.jsonl": line }, "copy", source, "null:", "--drain");
}

export async function decodeWith(schemaType: "AVRO" | "PROTOBUF", schema: string, body: Buffer): Promise<string> {
  await using registry = await httpStub(() => ({ json: { schemaType, schema } }));
  return await decodeFramed(registry.url, body);
}

/** A Parquet file with one column, whose first page states a size of `size` bytes when decompressed. */
async function parquetStating(size: number): Promise<Buffer> {
  const folder = folderWith({ "in.jsonl": Array.from({ length: 100 }, (_, id) => `{"id":${id}}\n`).join("") });
  expect((await run(folder, "copy", "in.jsonl", "out.parquet")).code).toBe(0);
  const file = readFileSync(join(folder, "out.parquet"));

  // The Thrift header of an empty dictionary page: its type, its size, its stored size, and its number of values.
  const header = Buffer.concat([Buffer.of(0x15, 4, 0x15), varint(2 * size), Buffer.of(0x15, 0, 0x4c, 0x15, 0, 0, 0)]);
  header.copy(file, PARQUET_MAGIC_BYTES);
  return file;
}

export const FORMAT_CASES: Cases = {
  "Depth of a Protobuf message"(limit) {
    let message = Buffer.alloc(0);
    for (let depth = 0; depth <= limit; depth++) message = Buffer.concat([varint(10), varint(message.length), message]);
    const firstType = varint(0);
    const schema = 'syntax = "proto3"; message Node { Node child = 1; }';
    return decodeWith("PROTOBUF", schema, Buffer.concat([firstType, message]));
  },
  "Empty items of an Avro message"(limit) {
    // Each of the message's four bytes allows one more item.
    const body = Buffer.concat([varint(2 * (limit + 5)), varint(0)]);
    return decodeWith("AVRO", '{"type":"array","items":"null"}', body);
  },
  async "Pages of a Parquet file"(limit) {
    const file = await parquetStating(limit + 1);
    return await refusal({ "in.parquet": file }, "copy", "in.parquet", "null:");
  },
  "Fields of a Parquet target"(limit) {
    const row = Object.fromEntries(Array.from({ length: limit + 1 }, (_, index) => [`k${index}`, 1]));
    return refusal({ "in.jsonl": `${JSON.stringify(row)}\n` }, "copy", "in.jsonl", "out.parquet");
  },
};

/** These write a gigabyte, so they are in the nightly tier. */
export const LARGE_CASES: Cases = {
  "Object around JSON records"(limit) {
    const folder = folderWith({ "in.json": '{"items":[' });
    const path = join(folder, "in.json");
    const items = Buffer.from(`{"text":"${"x".repeat(1012)}"},`.repeat(1024));
    for (let size = 0; size < limit; size += items.length) appendFileSync(path, items);
    appendFileSync(path, "{}]}");
    return refusal(folder, "copy", "in.json?records_at=/items", "out.jsonl");
  },
};
