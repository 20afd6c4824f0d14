import { FRAME_HEADER_SIZE, seal } from "../log/frame.ts";
import type { FileEntry } from "./entry.ts";

/**
 * The body of a frame of a state log is a list of records, padded with 0 to 7 zeros. The last record of a key counts.
 *
 *     record: u32 length of the key, u32 of the value, u16 of the version, u8 flags; key; version; value; f64 expiry
 *
 * The expiry is present only with its flag. A deletion has neither version nor value.
 */
const RECORD_HEADER_SIZE = 11;
const Flag = { deleted: 1, expires: 2 } as const;
const FRAME_KIND = 1;
/** No UTF-8 text has this byte. */
const UTF16_MARK = 0xff;

/** A new entry for a key, or undefined for its deletion. */
export type Update = readonly [key: string, entry: FileEntry | undefined];

/** Encodes a key as UTF-8. One with a lone surrogate becomes UTF-16, because UTF-8 would merge it with other keys. */
export function encodeKey(key: string): Buffer {
  return key.isWellFormed() ? Buffer.from(key) : Buffer.concat([Buffer.of(UTF16_MARK), Buffer.from(key, "utf16le")]);
}

export function encodeRecord([key, entry]: Update): Buffer {
  const keyBytes = encodeKey(key);
  const { version = "", value, expiresAt } = entry ?? {};
  const versionAt = RECORD_HEADER_SIZE + keyBytes.length;
  const valueAt = versionAt + Buffer.byteLength(version);
  const valueEnd = valueAt + (value?.length ?? 0);

  const record = Buffer.allocUnsafe(valueEnd + (expiresAt === undefined ? 0 : 8));
  record.writeUInt32LE(keyBytes.length, 0);
  record.writeUInt32LE(valueEnd - valueAt, 4);
  record.writeUInt16LE(valueAt - versionAt, 8);
  record[10] = (entry ? 0 : Flag.deleted) | (expiresAt === undefined ? 0 : Flag.expires);
  record.set(keyBytes, RECORD_HEADER_SIZE);
  record.write(version, versionAt);
  if (value) record.set(value, valueAt);
  if (expiresAt !== undefined) record.writeDoubleLE(expiresAt, valueEnd);
  return record;
}

/** Decodes a record that is no deletion. The value is a view of it. */
export function decodeRecord(record: Buffer): FileEntry {
  const versionAt = RECORD_HEADER_SIZE + record.readUInt32LE(0);
  const valueAt = versionAt + record.readUInt16LE(8);
  const version = record.toString("utf8", versionAt, valueAt);
  const value = record.subarray(valueAt, valueAt + record.readUInt32LE(4));
  const expiresAt = expiryOf(record);
  return expiresAt === undefined ? { value, version } : { value, version, expiresAt };
}

export function keyOf(record: Buffer): Buffer {
  return record.subarray(RECORD_HEADER_SIZE, RECORD_HEADER_SIZE + record.readUInt32LE(0));
}

export function isDeletion(record: Buffer): boolean {
  return (record[10]! & Flag.deleted) !== 0;
}

export function expiryOf(record: Buffer): number | undefined {
  return record[10]! & Flag.expires ? record.readDoubleLE(record.length - 8) : undefined;
}

export function frameOf(records: readonly Buffer[], salt: number): Buffer {
  const length = records.reduce((sum, record) => sum + record.length, 0);
  // `concat` fills the padding with zeros.
  const size = FRAME_HEADER_SIZE + Math.ceil(length / 8) * 8;
  return sealRecords(Buffer.concat([Buffer.alloc(FRAME_HEADER_SIZE), ...records], size), salt);
}

/** Makes a frame valid in the log that has this salt. */
export function sealRecords(frame: Buffer, salt: number): Buffer {
  return seal(frame, FRAME_KIND, salt);
}

/** Visits the records of a valid frame, each with its offset in the frame. */
export function forEachRecord(frame: Buffer, visit: (record: Buffer, offset: number) => void): void {
  for (let at = FRAME_HEADER_SIZE; at + RECORD_HEADER_SIZE <= frame.length; ) {
    const contentSize = frame.readUInt32LE(at) + frame.readUInt32LE(at + 4) + frame.readUInt16LE(at + 8);
    const end = at + RECORD_HEADER_SIZE + contentSize + (frame[at + 10]! & Flag.expires ? 8 : 0);
    visit(frame.subarray(at, end), at);
    at = end;
  }
}
