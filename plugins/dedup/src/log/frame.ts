import { crc32 } from "node:zlib";
import { idFromBytes, idToBytes, Message, StoredFormat } from "@mqb/sdk";
import { storeErrors } from "@mqb/sdk/unstable";
import { FRAME_HEADER_SIZE, seal } from "@mqb/state";

/**
 * A segment is a 64-byte header followed by the frames of `@mqb/state`. Numbers are little-endian, and everything begins at a
 * multiple of 8.
 *
 *     header: "MQBDEDUP", u32 version, u32 0, 16 bytes seed, 28 bytes 0, u32 CRC-32 of all that
 *     kind 1: keys, of 24 bytes each: 16 bytes hash, f64 expiry in Unix milliseconds
 *     kind 2: a reply: one key as above; u32 length of what follows as JSON, [key, value] pairs of metadata; u32 length
 *             of the payload; 16 bytes id; the JSON; the payload; 0 to 7 bytes 0
 */
export const HEADER_SIZE = 64;
export const KEY_SIZE = 24;
export const FrameKind = { keys: 1, reply: 2 } as const;
const FORMAT = new StoredFormat(1);

const FILE_MAGIC = Buffer.from("MQBDEDUP");
const SEED_OFFSET = 16;
const SEED_SIZE = 16;
const HEADER_CRC_OFFSET = 60;

export function headerOf(seed: Uint8Array): Buffer {
  const header = Buffer.alloc(HEADER_SIZE);
  FILE_MAGIC.copy(header);
  header.writeUInt32LE(FORMAT.version, FILE_MAGIC.length);
  header.set(seed, SEED_OFFSET);
  header.writeUInt32LE(crc32(header.subarray(0, HEADER_CRC_OFFSET)), HEADER_CRC_OFFSET);
  return header;
}

/** Parses a segment header. Returns undefined if its checksum is wrong. */
export function readHeader(bytes: Buffer): { readonly seed: Buffer } | undefined {
  if (bytes.length < HEADER_SIZE || !bytes.subarray(0, FILE_MAGIC.length).equals(FILE_MAGIC)) return undefined;
  if (bytes.readUInt32LE(HEADER_CRC_OFFSET) !== crc32(bytes.subarray(0, HEADER_CRC_OFFSET))) return undefined;
  const seed = Buffer.from(bytes.subarray(SEED_OFFSET, SEED_OFFSET + SEED_SIZE));
  return { seed };
}

/** Looks only at the first twelve bytes, because a newer version may have another header. */
export function checkVersion(bytes: Buffer, file: string): void {
  const hasVersion = bytes.length >= FILE_MAGIC.length + 4 && FILE_MAGIC.equals(bytes.subarray(0, FILE_MAGIC.length));
  if (hasVersion) FORMAT.check(`the key file ${file}`, bytes.readUInt32LE(FILE_MAGIC.length));
}

/** Returns the seed of a segment. Throws one of `storeErrors` unless this release can read its header. */
export function requireSeed(bytes: Buffer, file: string): Buffer {
  checkVersion(bytes, file);
  const header = readHeader(bytes);
  if (!header) throw storeErrors.HEADER_LOST({ store: `the key file ${file}` });
  return header.seed;
}

/** A key frame that is filled in place through `words` and `doubles`, then completed with `seal`. */
export interface KeysFrame {
  readonly bytes: Buffer;
  /** Six words per key: four of the hash and two of the expiry. */
  readonly words: Uint32Array;
  /** Three doubles per key; the last is the expiry. */
  readonly doubles: Float64Array;
}

export function keysFrame(count: number): KeysFrame {
  const buffer = new ArrayBuffer(FRAME_HEADER_SIZE + count * KEY_SIZE);
  return {
    bytes: Buffer.from(buffer),
    words: new Uint32Array(buffer, FRAME_HEADER_SIZE),
    doubles: new Float64Array(buffer, FRAME_HEADER_SIZE),
  };
}

const LENGTHS_OFFSET = KEY_SIZE;
const ID_OFFSET = LENGTHS_OFFSET + 8;
const METADATA_OFFSET = ID_OFFSET + 16;

/** Encodes the reply for a key. */
export function replyFrame(words: Uint32Array, expiresAt: number, storedReply: Message): Buffer {
  const metadata = Buffer.from(JSON.stringify([...storedReply.metadata]));
  const { payload } = storedReply;
  const length = (METADATA_OFFSET + metadata.length + payload.length + 7) & ~7;
  const frame = Buffer.alloc(FRAME_HEADER_SIZE + length);
  const body = frame.subarray(FRAME_HEADER_SIZE);
  for (let i = 0; i < 4; i++) body.writeUInt32LE(words[i]!, 4 * i);
  body.writeDoubleLE(expiresAt, 16);
  body.writeUInt32LE(metadata.length, LENGTHS_OFFSET);
  body.writeUInt32LE(payload.length, LENGTHS_OFFSET + 4);
  body.set(idToBytes(storedReply.id), ID_OFFSET);
  body.set(metadata, METADATA_OFFSET);
  body.set(payload, METADATA_OFFSET + metadata.length);
  return seal(frame, FrameKind.reply);
}

/** Decodes the body of a reply frame. */
export function readReply(body: Buffer): Message {
  const size = body.readUInt32LE(LENGTHS_OFFSET);
  const metadata = JSON.parse(body.toString("utf8", METADATA_OFFSET, METADATA_OFFSET + size)) as [string, string][];
  const from = METADATA_OFFSET + size;
  const payload = Buffer.from(body.subarray(from, from + body.readUInt32LE(LENGTHS_OFFSET + 4)));
  return new Message(payload, new Map(metadata), idFromBytes(body.subarray(ID_OFFSET, METADATA_OFFSET)));
}
