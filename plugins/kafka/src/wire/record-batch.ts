import { crc32c } from "./crc32c.ts";

/** The header size of a record batch (format 2). */
export const BATCH_HEADER = 61;
/** The first byte covered by the checksum. */
const CHECKED_FROM = 21;
const MAGIC = 2;

export const TRANSACTIONAL = 0x10;
export const CONTROL = 0x20;

export const NO_PRODUCER: ProducerIdentity = { id: -1n, epoch: -1 };

/** The id and epoch of an idempotent producer. */
export interface ProducerIdentity {
  readonly id: bigint;
  readonly epoch: number;
}

export interface BatchHead {
  readonly codec: number;
  readonly count: number;
  /** Timestamp of the first record, in milliseconds since the epoch. */
  readonly timestamp: number;
  /** Default: `timestamp`. */
  readonly maxTimestamp?: number | undefined;
  readonly producer: ProducerIdentity;
  /** The sequence number of the first record, or -1 without idempotence. */
  readonly sequence: number;
  readonly transactional: boolean;
}

/** Encodes the header of a record batch whose encoded records are `body`. */
export function batchHead(head: BatchHead, body: Uint8Array): Buffer {
  const { count, producer } = head;
  const bytes = Buffer.allocUnsafe(BATCH_HEADER);
  bytes.writeBigInt64BE(0n, 0);
  bytes.writeInt32BE(BATCH_HEADER - 12 + body.length, 8);
  bytes.writeInt32BE(-1, 12);
  bytes[16] = MAGIC;
  bytes.writeInt16BE(head.codec | (head.transactional ? TRANSACTIONAL : 0), 21);
  bytes.writeInt32BE(count - 1, 23);
  const timestamp = BigInt(head.timestamp);
  bytes.writeBigInt64BE(timestamp, 27);
  bytes.writeBigInt64BE(BigInt(head.maxTimestamp ?? timestamp), 35);
  bytes.writeBigInt64BE(producer.id, 43);
  bytes.writeInt16BE(producer.epoch, 51);
  bytes.writeInt32BE(head.sequence, 53);
  bytes.writeInt32BE(count, 57);
  const crc = crc32c(body, 0, body.length, crc32c(bytes, CHECKED_FROM, BATCH_HEADER));
  bytes.writeUInt32BE(crc, 17);
  return bytes;
}

/** Verifies the checksum of the complete batch at `at`. */
export function isIntact(bytes: Buffer, at: number): boolean {
  const end = at + 12 + bytes.readInt32BE(at + 8);
  return crc32c(bytes, at + CHECKED_FROM, end) === bytes.readUInt32BE(at + 17);
}
