import { StoredFormat, tryParseJson } from "@mqb/sdk";
import * as z from "zod";
import { EMPTY_PREFIX } from "./prefix-checksum.ts";

/**
 * The version of a position, in a `checkpoint_store` and in an `.offset.id` file. Version 1 is either a `Position` too,
 * or one of the layouts that `../migrate` converts.
 */
export const POSITION_FORMAT: StoredFormat = new StoredFormat(2);

const count = z.int().min(0);

const progressSchema = z.object({
  /** The end of the records in the decompressed contents. 0 for a document, which is continued by `records`. */
  offset: count,
  /** The number of records. Absent if reading began in the middle of the file. */
  records: count.optional(),
  /** Covers the contents up to `offset`, or those of a document as far as they were read. */
  checksum: z.object({ length: count, crc32: count, head: count.optional() }),
  /** Set if the last record had no delimiter: the offset at which it starts. */
  lastRecordAt: count.optional(),
  /** In a migrated position: the number of records after `offset` that were delivered too. `records` includes them. */
  skip: count.optional(),
});

export const fileSchema = progressSchema.extend({
  /** The path under which the file was listed, as messages and metadata give it. */
  name: z.string(),
  /** Where it is now, with links resolved. */
  path: z.string(),
  inode: z.string(),
  /** Its size and modification time, if it was acknowledged to its end. While they stay the same, it is not compared. */
  version: z.string().optional(),
  isRotated: z.literal(true).optional(),
  hasGrown: z.literal(true).optional(),
});

const positionSchema = z.object({
  /** The time of the first start, in Unix milliseconds. Older rotations are not read. */
  since: count,
  files: z.array(fileSchema),
});

/** How far a file was delivered or acknowledged. */
export type Progress = Readonly<z.output<typeof progressSchema>>;
export type FilePosition = z.output<typeof fileSchema>;
/** The acknowledged progress of all known files, oldest first. */
export type Position = z.output<typeof positionSchema>;

export const NOT_STARTED: Progress = { offset: 0, records: 0, checksum: EMPTY_PREFIX };

/** Returns `undefined` if the text is not a position. */
export function parsePosition(text: string): Position | undefined {
  return positionSchema.safeParse(tryParseJson(text)).data;
}

/** Compares two positions. It is fast for the files that are the same object in both. */
export function isSamePosition(a: Position, b: Position): boolean {
  if (a.since !== b.since || a.files.length !== b.files.length) return false;
  return a.files.every((file, index) => isSameFilePosition(file, b.files[index]));
}

const PLAIN_FIELDS = fileSchema.keyof().exclude(["checksum"]).options;

export function isSameFilePosition(a: FilePosition | undefined, b: FilePosition | undefined): boolean {
  if (a === b || !a || !b) return a === b;

  const [x, y] = [a.checksum, b.checksum];
  const hasSameChecksum = x.length === y.length && x.crc32 === y.crc32 && x.head === y.head;
  return hasSameChecksum && PLAIN_FIELDS.every((field) => a[field] === b[field]);
}

/** For a source with one path: the entry of the file that has this path, or had it last. */
export function currentFile({ files }: Position): FilePosition | undefined {
  return files.findLast(({ isRotated }) => !isRotated);
}
