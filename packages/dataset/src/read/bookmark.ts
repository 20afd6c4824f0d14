import type { Hash } from "node:crypto";
import type { ObjectInfo } from "../bucket.ts";
import type { Landmark } from "./rotated-file.ts";

/** How far a local file of lines has been read. */
export interface Bookmark {
  /** The size and the checksum of the file when it was read. */
  readonly size: number;
  readonly checksum: number;
  /**
   * Replaces the checksum for a file that is written compressed or encrypted, and covers all of it. A CRC-32 does not tell
   * such files apart: gzip follows incompressible data with its CRC-32, which cancels it out.
   */
  readonly digest?: string;
  /** Decoding continues at this byte, where the record with the index `first` starts. */
  readonly offset: number;
  readonly first: number;
  /** The number of records that were delivered. At least `first`. */
  readonly done: number;
  /** The last of them had no delimiter. */
  readonly isUnterminated: boolean;
  readonly hasGrown: boolean;
  /** The file was seen to have more than was delivered, so its removal is a loss. */
  readonly hasUnread: boolean;
}

export const UNREAD: Bookmark = {
  size: 0,
  checksum: 0,
  offset: 0,
  first: 0,
  done: 0,
  isUnterminated: false,
  hasGrown: false,
  hasUnread: false,
};

/** Identifies a local file, also after it was renamed. */
export interface FileIdentity {
  /** The path under which it was listed, relative to that of the data set. */
  readonly path: string;
  readonly inode: string;
  readonly createdMs: number;
  /** Rotated files that were last modified up to this time, in milliseconds, have older contents. */
  readonly rotatedAfter: number;
  readonly landmark?: Landmark | undefined;
}

/** An object that has an identity if its source follows appends. */
export interface FollowedObject extends ObjectInfo {
  readonly identity?: FileIdentity;
  /** Replaces the bookmark in the position, because a rotation has moved contents from one file to another. */
  readonly bookmark?: Bookmark | undefined;
}

export interface TrackedFile {
  readonly identity: FileIdentity;
  readonly bookmark: Bookmark;
}

/**
 * The detail of a position allows few characters, so `p` starts an entry, `x` separates its fields, `xx` precedes its digest
 * and a comma ends it.
 */
const ENTRY = /(p[\da-f]*x\d+)x[\da-fx]+,/g;

/** Returns the first 64 bits of a SHA-256 in hex. */
export function shortDigest(hash: Hash): string {
  return hash.digest("hex").slice(0, 16);
}

/** The version of a local file starts with its inode, which Node.js may report as a negative number. */
export function inodeOf({ version }: ObjectInfo): string {
  return /\d+/.exec(version)?.[0] ?? "0";
}

/** Empty for an object without an identity, which has no bookmark. */
export function bookmarkId(identity: FileIdentity | undefined): string {
  return identity ? `p${Buffer.from(identity.path).toString("hex")}x${identity.inode}` : "";
}

export function formatEntry({ identity, bookmark }: TrackedFile): string {
  const { size, checksum, digest, offset, first, done, isUnterminated, hasGrown, hasUnread } = bookmark;
  const flags = [isUnterminated, hasGrown, hasUnread].map(Number);
  const fields = [identity.createdMs, size, checksum, offset, first, done, ...flags, identity.rotatedAfter];
  const { landmark } = identity;
  if (landmark) fields.push(landmark.modifiedMs, landmark.orderMs, landmark.length, ...landmark.checksums);
  return `${bookmarkId(identity)}x${fields.join("x")}${digest ? `xx${digest}` : ""},`;
}

export function parseEntry(entry: string): TrackedFile {
  const [text = "", digest] = entry.slice(1, -1).split("xx");
  const [path = "", inode = "", ...fields] = text.split("x");
  const [createdMs = 0, size = 0, checksum = 0, offset = 0, first = 0, done = 0, ...rest] = fields.map(Number);
  const [isUnterminated = false, hasGrown = false, hasUnread = false] = rest.map(Boolean);
  const [rotatedAfter = 0, modifiedMs = 0, orderMs = 0, length, ...checksums] = rest.slice(3);
  const landmark = length === undefined ? undefined : { modifiedMs, orderMs, length, checksums };
  return {
    identity: { path: Buffer.from(path, "hex").toString(), inode, createdMs, rotatedAfter, landmark },
    bookmark: { size, checksum, offset, first, done, isUnterminated, hasGrown, hasUnread, ...(digest && { digest }) },
  };
}

/** Returns the concatenated entries by id. */
export function entriesOf(text: string): Map<string, string> {
  return new Map(Array.from(text.matchAll(ENTRY), ([entry, id = ""]) => [id, entry]));
}
