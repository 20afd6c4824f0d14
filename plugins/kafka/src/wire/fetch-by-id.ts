import { CompactReader, NO_TAGS, uvarint } from "./compact.ts";
import type { FetchedPartition, FetchLimits, FetchResponse, FetchTargets } from "./fetch.ts";

/**
 * The first version that names topics by id (KIP-516, Kafka 3.1). A fetch by name would continue at the old offset of a
 * topic that was recreated since the previous fetch, and no response would reveal it.
 */
export const FETCH_BY_ID = 13;

/** Encodes a fetch request. The keys of `topics` are topic ids. */
export function fetchByIdRequest(topics: FetchTargets, limits: FetchLimits): Buffer {
  const head = Buffer.alloc(25);
  head.writeInt32BE(-1, 0); // replica id
  head.writeInt32BE(limits.maxWaitMs, 4);
  head.writeInt32BE(limits.minBytes, 8);
  head.writeInt32BE(limits.maxBytes, 12);
  head.writeInt8(limits.readsCommitted ? 1 : 0, 16);
  head.writeInt32BE(-1, 21); // no fetch session

  const parts = [head, uvarint(topics.size + 1)];
  for (const [id, partitions] of topics) {
    parts.push(Buffer.from(id, "base64url"), uvarint(partitions.length + 1));
    for (const { partition, offset } of partitions) {
      // The leader epochs and the log start offset are -1.
      const entry = Buffer.alloc(32, 255);
      entry.writeInt32BE(partition, 0);
      entry.writeBigInt64BE(BigInt(offset), 8);
      entry.writeInt32BE(limits.maxPartitionBytes, 28);
      parts.push(entry, NO_TAGS);
    }
    parts.push(NO_TAGS);
  }
  // No forgotten topics, and no rack.
  parts.push(uvarint(1), uvarint(1), NO_TAGS);
  return Buffer.concat(parts);
}

/** Parses a fetch response. The `topic` of each partition is its topic id. */
export function parseFetchedById(bytes: Buffer): FetchResponse {
  const reader = new CompactReader(bytes, 4);
  const error = reader.int16();
  reader.int32(); // session id

  const topics = reader.structs(() => {
    const topic = reader.uuid() ?? "";
    return reader.structs((): FetchedPartition => {
      const partition = reader.int32();
      const code = reader.int16();
      const highWatermark = Number(reader.int64());
      reader.at += 16; // last stable offset, log start offset
      const aborted = reader.structs(() => ({ producerId: reader.int64(), firstOffset: Number(reader.int64()) }));
      reader.int32(); // preferred replica
      const size = Math.max(0, reader.uvarint() - 1);
      const start = reader.at;
      reader.at += size;
      return { topic, partition, error: code, highWatermark, aborted, start, end: reader.at };
    });
  });
  return { error, partitions: topics.flat() };
}
