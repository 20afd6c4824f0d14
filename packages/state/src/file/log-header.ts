import { randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";
import { storeErrors } from "@mqb/sdk/unstable";
import { checkStateFileFormat, isStateLog } from "./document.ts";

/**
 * A state log starts with one line of JSON, padded with spaces. An older release finds the marker there, and leaves the file alone.
 *
 *     {"mqb_format_2":"<id> <size at creation> <CRC-32 of both>"}
 */
export const HEADER_SIZE = 64;
const HEADER = /^\{"mqb_format_2":"(([0-9a-f]{16}) ([0-9a-f]{12})) ([0-9a-f]{8})"\} *\n$/;

export interface LogHeader {
  /** Random, and new after each compaction, so that a process notices when the file was replaced. */
  readonly id: string;
  /** These bytes were synced before the file got its name, so a crash cannot have truncated them. */
  readonly createdSize: number;
}

export function newLogId(): string {
  return randomBytes(8).toString("hex");
}

/** The salt of the log's frames. It keeps a value that looks like a frame from being taken for one. */
export function saltOf(id: string): number {
  return Number.parseInt(id.slice(0, 8), 16);
}

export function formatHeader({ id, createdSize }: LogHeader): Buffer {
  const fields = `${id} ${createdSize.toString(16).padStart(12, "0")}`;
  const json = `{"mqb_format_2":"${fields} ${crc32(fields).toString(16).padStart(8, "0")}"}`;
  return Buffer.from(`${json.padEnd(HEADER_SIZE - 1)}\n`);
}

/**
 * Parses the first bytes of a state file. Returns undefined unless it is a log.
 * @throws One of `storeErrors` if the header is damaged, or was written by a newer release.
 */
export function parseHeader(start: Buffer, path: string): LogHeader | undefined {
  const text = start.toString("latin1", 0, HEADER_SIZE);
  if (!isStateLog(text)) return undefined;
  checkStateFileFormat(text, path);

  const [, fields, id = "", size = "", checksum = ""] = HEADER.exec(text) ?? [];
  if (fields === undefined || crc32(fields) !== Number.parseInt(checksum, 16))
    throw storeErrors.HEADER_LOST({ store: `the state file ${path}` });
  return { id, createdSize: Number.parseInt(size, 16) };
}
