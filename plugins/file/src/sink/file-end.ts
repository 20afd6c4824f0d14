import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import { type CodecName, codecErrors } from "@mqb/codecs";
import { unpack } from "@mqb/dataset";
import { endsWithinQuotes, type Packing } from "@mqb/formats";
import { codeOf } from "@mqb/sdk";
import type { RecordSettings } from "../config.ts";
import { fileErrors } from "../errors.ts";
import { close, fstat, open, readAt } from "../fs-calls.ts";

/** How much of the end of the file is searched for the last member. */
const TAIL_BYTES = 4 * 1024 * 1024;
/** Decompression limit for the check. */
const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024;
/** Maximum number of candidate members, tried from the end. */
const MAX_CANDIDATES = 16;
const MAX_FRAMES = 20_000;
const LENGTH_BYTES = 8;
const MAX_DELIMITER_BYTES = 16;
const EMPTY: Buffer = Buffer.alloc(0);
const MAGIC_BYTES: Readonly<Record<CodecName, Buffer>> = {
  gzip: Buffer.from([0x1f, 0x8b, 8]),
  zstd: Buffer.from([0x28, 0xb5, 0x2f, 0xfd]),
  lz4: Buffer.from([0x04, 0x22, 0x4d, 0x18]),
};

/** The last bytes of the contents, or why they are not known. */
type End = Buffer | "truncated" | "unknown";

/**
 * Returns the bytes that must be appended to complete the last record of a file, which are none if it ends with the delimiter.
 * @param decompressesAll Decompress the whole file if its last member is too large to find. Otherwise return `undefined` then.
 * @throws A `config` error if the file ends within a member or frame, after which readers cannot continue.
 */
export async function missingDelimiter(
  path: string,
  { delimiter, packing }: RecordSettings,
  decompressesAll: boolean,
): Promise<Buffer | undefined> {
  let end = await readEnd(path, packing);
  if (end === "unknown" && decompressesAll) end = await decompressFile(path, packing);
  if (end === "unknown") return undefined;

  if (end === "truncated") throw cutOff(path, packing.cipher ? "an encrypted frame" : `${packing.compression} data`);

  // The file may end with the first part of a delimiter.
  let present = delimiter.length;
  while (present > 0 && end.length > 0 && !end.subarray(-present).equals(delimiter.subarray(0, present))) present--;
  return delimiter.subarray(present);
}

/** @throws A `config` error if a CSV file ends within a quoted field, which would swallow the appended rows. */
export async function checkQuotesClosed(path: string, { csv, delimiter, packing }: RecordSettings): Promise<void> {
  const chunks = unpack(createReadStream(path), packing, path);
  if (await endsWithinQuotes(csv, delimiter, chunks)) throw cutOff(path, "a quoted field");
}

function cutOff(path: string, what: string): Error {
  return fileErrors.CANNOT_APPEND(
    { path, reason: `it was cut off within ${what}, so appended data would be unreadable` },
    { hint: "move the file away, or write to another one" },
  );
}

async function readEnd(path: string, packing: Packing): Promise<End> {
  const fd = await open(path, "r").catch(() => undefined);
  // A writable file is not necessarily readable.
  if (fd === undefined) return EMPTY;

  try {
    const size = Number((await fstat(fd)).size);
    const end = await endAt(fd, size, packing);
    // Another process is appending, so the end that was read may be the middle of its write.
    return Number((await fstat(fd)).size) === size ? end : EMPTY;
  } finally {
    await close(fd);
  }
}

async function endAt(fd: number, size: number, { compression, cipher }: Packing): Promise<End> {
  // Only mqb and mq-bridge write frames, and each ends with a delimiter.
  if (cipher) return (await endsWithinFrame(fd, size)) ? "truncated" : EMPTY;
  if (compression && size > 0) return await readLastMember(fd, size, compression);
  return await readAt(fd, Math.max(0, size - MAX_DELIMITER_BYTES), MAX_DELIMITER_BYTES);
}

async function endsWithinFrame(fd: number, size: number): Promise<boolean> {
  let at = 0;
  for (let frames = 0; frames < MAX_FRAMES; frames++) {
    if (at === size) return false;
    const length = await readAt(fd, at, LENGTH_BYTES);
    if (length.length < LENGTH_BYTES) return true;
    at += LENGTH_BYTES + Number(length.readBigUInt64BE());
    if (at > size) return true;
  }
  return false;
}

/**
 * Magic bytes can also occur inside a member, so each candidate is verified by decompressing to the end of the file.
 */
async function readLastMember(fd: number, size: number, codec: CodecName): Promise<End> {
  const from = Math.max(0, size - TAIL_BYTES);
  const tail = await readAt(fd, from, size - from);
  let isTruncated = false;
  let attempts = 0;
  for (let at = tail.lastIndexOf(MAGIC_BYTES[codec]); at >= 0 && attempts < MAX_CANDIDATES; attempts++) {
    const contents = unpack(Readable.from([tail.subarray(at)]), { compression: codec, cipher: undefined }, "");
    const end = await lastBytesOf(contents, MAX_DECOMPRESSED_BYTES);
    // An empty member says nothing about the last record.
    if (typeof end !== "string" && (end.length > 0 || from + at === 0)) return end;
    if (end === "truncated") isTruncated = true;
    at = at === 0 ? -1 : tail.lastIndexOf(MAGIC_BYTES[codec], at - 1);
  }
  // Without the start of the file, a candidate may be mere data within a large member.
  return isTruncated && from === 0 && attempts < MAX_CANDIDATES ? "truncated" : "unknown";
}

function decompressFile(path: string, packing: Packing): Promise<End> {
  return lastBytesOf(unpack(createReadStream(path), packing, path), Number.POSITIVE_INFINITY);
}

async function lastBytesOf(contents: AsyncIterable<Buffer>, limit: number): Promise<End> {
  let end = EMPTY;
  let length = 0;
  try {
    for await (const chunk of contents) {
      length += chunk.length;
      if (length > limit) return "unknown";
      end = Buffer.concat([end, chunk.subarray(-MAX_DELIMITER_BYTES)]).subarray(-MAX_DELIMITER_BYTES);
    }
    return end;
  } catch (error) {
    return codeOf(error) === codecErrors.TRUNCATED.code ? "truncated" : "unknown";
  }
}
