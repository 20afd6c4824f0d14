import { CompactReader, compactString, NO_TAGS, uvarint } from "./compact.ts";
import type { ProducerIdentity } from "./record-batch.ts";

export const TXN_OFFSET_COMMIT = 28;
/** The first version in which the broker checks that the member still belongs to the group. */
export const TXN_OFFSETS_VERSION = 3;

export interface TxnMember {
  readonly groupId: string;
  readonly memberId: string;
  readonly generation: number;
}

/** Encodes a TxnOffsetCommit request. */
export function txnOffsetsRequest(
  transactionalId: string,
  producer: ProducerIdentity,
  { groupId, memberId, generation }: TxnMember,
  topics: ReadonlyMap<
    string,
    readonly { readonly partition: number; readonly offset: number; readonly tag?: string | undefined }[]
  >,
): Buffer {
  const numbers = Buffer.allocUnsafe(14);
  numbers.writeBigInt64BE(producer.id, 0);
  numbers.writeInt16BE(producer.epoch, 8);
  numbers.writeInt32BE(generation, 10);
  const parts: Buffer[] = [compactString(transactionalId), compactString(groupId), numbers, compactString(memberId)];
  // No static member, then the topics.
  parts.push(uvarint(0), uvarint(topics.size + 1));
  for (const [topic, offsets] of topics) {
    parts.push(compactString(topic), uvarint(offsets.length + 1));
    for (const { partition, offset, tag } of offsets) {
      const location = Buffer.allocUnsafe(16);
      location.writeInt32BE(partition, 0);
      location.writeBigInt64BE(BigInt(offset), 4);
      location.writeInt32BE(-1, 12);
      parts.push(location, compactString(tag ?? ""), NO_TAGS);
    }
    parts.push(NO_TAGS);
  }
  parts.push(NO_TAGS);
  return Buffer.concat(parts);
}

/** Returns the first error code in the response, or 0. */
export function parseTxnOffsets(bytes: Buffer): number {
  const reader = new CompactReader(bytes, 4);
  let first = 0;
  for (let topics = reader.uvarint() - 1; topics > 0; topics--) {
    reader.text();
    for (let left = reader.uvarint() - 1; left > 0; left--) {
      first ||= bytes.readInt16BE(reader.at + 4);
      reader.at += 6;
      reader.tags();
    }
    reader.tags();
  }
  return first;
}
