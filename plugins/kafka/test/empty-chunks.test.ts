import { batchOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { encodeBatch } from "../src/sink/encode.ts";
import { Partition } from "../src/source/partition.ts";
import { Codecs } from "../src/wire/codecs.ts";
import { partitionerOf } from "../src/wire/partitioner.ts";
import { batchHead, NO_PRODUCER } from "../src/wire/record-batch.ts";
import { FetchedRecords } from "../src/wire/record-reader.ts";

/** Offsets 0 to 2 of a batch whose offsets 3 to 9 were compacted away. */
async function fetched(from: number): Promise<FetchedRecords> {
  const options = {
    partitions: 1,
    partitioner: partitionerOf("consistent"),
    maxRecords: 10,
    onInvalidKey: () => expect.unreachable(),
    maxBytes: 10_000,
  };
  const [chunk] = encodeBatch(batchOf(["a", "b", "c"].map((text) => new Message(text))), options);
  const { body } = chunk!;
  const head = batchHead(
    { codec: 0, count: 3, timestamp: 1, producer: NO_PRODUCER, sequence: -1, transactional: false },
    body,
  );
  head.writeInt32BE(9, 23);
  const bytes = Buffer.concat([head, body]);
  const read = { codecs: new Codecs(), checks: false, aborted: [] };
  return (await FetchedRecords.scan(bytes, 0, bytes.length, from, read))!;
}

describe("records that are compacted away up to the end of their batch", () => {
  it("are settled without a delivery", async () => {
    const partition = new Partition("t", 0, 5);
    partition.end = 10;
    partition.add(await fetched(5));
    expect(partition.hasRecords).toBe(true);
    expect(partition.take(100)).toBeUndefined();
    expect(partition).toMatchObject({ hasRecords: false, settled: 10, isDrained: true });
  });

  it("are skipped after the other records", async () => {
    const partition = new Partition("t", 0, 1);
    partition.add(await fetched(1));
    expect(partition.take(100)).toMatchObject({ next: 10 });
  });
});
