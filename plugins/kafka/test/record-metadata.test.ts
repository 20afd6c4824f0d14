import { createHash } from "node:crypto";
import { batchOf, idFromBigInt, Message, type MessageBatch } from "@mqb/core/plugin";
import { slabBatch } from "@mqb/sdk/unstable";
import { describe, expect, it } from "vitest";
import { encodeBatch } from "../src/sink/encode.ts";
import { ChunkBuilder } from "../src/wire/chunk.ts";
import { Codecs } from "../src/wire/codecs.ts";
import type { Header } from "../src/wire/exact-headers.ts";
import { RecordFields } from "../src/wire/fields.ts";
import { EXACT_HEADERS, ID_HEADER, RECORD, SOURCE, TOMBSTONE } from "../src/wire/names.ts";
import { partitionerOf } from "../src/wire/partitioner.ts";
import { batchHead, NO_PRODUCER } from "../src/wire/record-batch.ts";
import { FetchedRecords } from "../src/wire/record-reader.ts";
import { RecordWriter } from "../src/wire/record-writer.ts";
import { FIELDS } from "./headers.ts";

const KEYS = [null, ...["", "42", "Zoë", "a\nb", "\u0085"].map((key) => Buffer.from(key)), Buffer.of(0xff, 0)];
const VALUES = [null, Buffer.of(), Buffer.from("v".repeat(300))];
const HEADERS: Header[][] = [
  [],
  [
    ["traceparent", "00-1"],
    ["größe", "1"],
    ["", "unnamed"],
  ],
  [
    ["twice", "1"],
    ["twice", null],
    ["binary", Buffer.of(0xff)],
  ],
  [[ID_HEADER, "0".repeat(32)]],
  [["mqb.change.operation", "insert"]],
  [
    [RECORD.key, "forged"],
    [SOURCE.offset, "9"],
    [TOMBSTONE, "true"],
  ],
];
const NAMES = [
  ...[...Object.values(RECORD), ...Object.values(SOURCE), TOMBSTONE, EXACT_HEADERS, "mqb.change.ordering", "absent"],
  ...HEADERS.flat().map(([name]) => `${name}`),
];

/** A fetched batch with every combination of key, value and headers. */
async function fetched(options = {}): Promise<MessageBatch> {
  const writer = new RecordWriter();
  for (const key of KEYS) for (const value of VALUES) for (const headers of HEADERS) writer.plain(key, value, headers);
  const head = { codec: 0, count: writer.count, timestamp: 1_700_000_000_000, producer: NO_PRODUCER, sequence: -1 };
  const bytes = Buffer.concat([batchHead({ ...head, transactional: false }, writer.written()), writer.written()]);

  const records = await FetchedRecords.scan(bytes, 0, bytes.length, 0, {
    codecs: new Codecs(),
    checks: true,
    aborted: [],
  });
  const chunk = records!.read();
  const fields = new RecordFields("t", 2, { ...FIELDS, ...options }, "topic-id");
  return slabBatch(chunk, { id: (at) => fields.id(chunk, at), metadata: (at) => fields.metadata(chunk, at) });
}

describe.each([
  ["no positions", {}],
  ["all positions", { addsSourceMetadata: true, exposesPositions: true, addsTopicId: true }],
  ["an order by row", { isOrderedByRow: () => true }],
])("the metadata of a fetched record with %s", (_, options) => {
  it("gives the same entries one by one as in a message's map", async () => {
    const batch = await fetched(options);
    for (let index = 0; index < batch.length; index++) {
      const { metadata } = batch.at(index);
      expect(metadata).toBeInstanceOf(Map);
      expect(NAMES.map((name) => batch.metadata(index).get(name))).toEqual(NAMES.map((name) => metadata.get(name)));
      expect([...batch.metadata(index)]).toEqual([...metadata]);
    }
  });
});

it.each([true, false])(
  "a fetched record is written as its message would be, with omitsIdHeader %s",
  async (omitsIdHeader) => {
    const batch = await fetched();
    const options = {
      partitions: 3,
      partitioner: partitionerOf("murmur2"),
      preservesTimestamp: () => true,
      omitsIdHeader,
      maxRecords: 1000,
      maxBytes: 5000,
      onInvalidKey: () => expect.unreachable(),
    };
    const messages = Array.from(batch, ({ payload, metadata, id }) => new Message(payload, metadata, id));
    expect(encodeBatch(batch, options)).toEqual(encodeBatch(batchOf(messages), options));
  },
);

it.each([
  [0, -1],
  [7, 0],
  [2 ** 32 + 5, 1_700_000_000_123],
  [2 ** 52 + 1, 2 ** 51 + 2 ** 31],
])("derives the id of offset %d from its partition and the timestamp %d", (offset, timestamp) => {
  const builder = new ChunkBuilder(1);
  builder.add(offset, -1, 0, 0, 0, 0, timestamp);
  const prefix = createHash("sha256").update("t/2").digest().readBigUInt64BE();

  const id = new RecordFields("t", 2, FIELDS).id(builder.build(Buffer.of(0), 0, 1), 0);
  expect(id).toBe(idFromBigInt((BigInt.asUintN(64, prefix ^ BigInt(timestamp)) << 64n) | BigInt(offset)));
});
