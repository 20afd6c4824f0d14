import { crc32 } from "node:zlib";

/**
 * A log is a header, which its owner defines, followed by frames. A frame is the unit that survives a crash: it is
 * either complete or ignored. Numbers are little-endian, and the length of a body is a multiple of 8.
 *
 *     frame: "MQBf", u32 kind, u32 length of the body, u32 CRC-32 of kind, length and body; the body
 *
 * `salt` is the initial value of the CRC. With a random one, a frame is valid only in its own file.
 */
export const FRAME_HEADER_SIZE = 16;
export const FRAME_MAGIC: Buffer = Buffer.from("MQBf");

/** Writes the header of a filled frame. */
export function seal(frame: Buffer, kind: number, salt = 0): Buffer {
  FRAME_MAGIC.copy(frame);
  frame.writeUInt32LE(kind, 4);
  frame.writeUInt32LE(frame.length - FRAME_HEADER_SIZE, 8);
  frame.writeUInt32LE(checksum(frame, 0, frame.length, salt), 12);
  return frame;
}

/** Returns the end that the frame header at `at` declares, or -1 if there is no such header. */
export function declaredEnd(bytes: Buffer, at: number): number {
  if (at + FRAME_HEADER_SIZE > bytes.length) return -1;
  for (let i = 0; i < FRAME_MAGIC.length; i++) if (bytes[at + i] !== FRAME_MAGIC[i]) return -1;
  const length = bytes.readUInt32LE(at + 8);
  return length % 8 === 0 ? at + FRAME_HEADER_SIZE + length : -1;
}

/** Returns the end of the valid frame at `at`, or -1. */
export function frameEnd(bytes: Buffer, at: number, salt = 0): number {
  const end = declaredEnd(bytes, at);
  if (end < 0 || end > bytes.length) return -1;
  return bytes.readUInt32LE(at + 12) === checksum(bytes, at, end, salt) ? end : -1;
}

function checksum(bytes: Buffer, at: number, end: number, salt: number): number {
  return crc32(bytes.subarray(at + FRAME_HEADER_SIZE, end), crc32(bytes.subarray(at + 4, at + 12), salt));
}
