// Migrates the position that release 0.1.0 stored for a single uncompressed file of lines: an offset, and the identity of the file.

import { hash } from "node:crypto";
import { dirname, resolve } from "node:path";
import { tryParseJson } from "@mqb/sdk";
import * as z from "zod";
import { close, endOfLast } from "../../fs-calls.ts";
import type { TableOptions } from "../follow/file-table.ts";
import { openFile } from "../follow/followed-file.ts";
import { type FoundFile, filesIn } from "../follow/listing.ts";
import { NOT_STARTED, type Position, type Progress } from "../follow/position.ts";
import { MAX_PREFIX_BYTES } from "../follow/prefix-checksum.ts";
import { checksumOf, countMatches, readHead } from "../follow/read-bytes.ts";
import { isNamedAfter } from "../follow/rotations.ts";

const count = z.int().min(0);

const fileSchema = z.object({
  ino: z.string().regex(/^\d+$/),
  /** The creation time in nanoseconds. */
  birth: z.string().optional(),
  /** Covers up to 1 KiB. */
  head: z.object({ length: count, sha256: z.string() }),
  /** Covers the bytes up to the offset. Only a `checkpoint_store` has it. */
  prefix: z.object({ length: count, crc32: count }).optional(),
  /** Rotations that were last modified up to this time, in Unix milliseconds, precede the file. */
  rotatedAfter: count.default(0),
});

const identitySchema = fileSchema.extend({
  /** The latest renamed files of the log, oldest first. Their writer may still append to them. */
  predecessors: z.array(z.object({ identity: fileSchema, offset: count })).default([]),
});

type FileIdentity = z.output<typeof fileSchema>;
export type Identity = z.output<typeof identitySchema>;

/** Returns `undefined` if the text is not an identity. */
export function parseIdentity(text: string): Identity | undefined {
  return identitySchema.safeParse(tryParseJson(text)).data;
}

/**
 * Finds the files that the identities describe, and gives each a checksum of its delivered bytes. The first scan then
 * follows them into their rotations, like the entries of any other position.
 */
export async function migrateIdentity(
  identity: Identity,
  offset: number,
  baseDir: string,
  options: TableOptions,
): Promise<Position> {
  const { matches } = await options.selection.list();
  const name = options.selection.path;
  const log = { name, path: matches[0]?.path ?? resolve(baseDir, name) };
  const unclaimed = new Set(await filesIn(dirname(log.path)));

  async function claim(known: FileIdentity, knownOffset: number): Promise<Progress | undefined> {
    for (const found of candidatesFor(known, knownOffset, log, [...unclaimed])) {
      const progress = await progressIn(found, known, knownOffset, options);
      if (!progress) continue;

      unclaimed.delete(found);
      return progress;
    }
    return undefined;
  }

  const files: Position["files"] = [];
  for (const predecessor of identity.predecessors.toReversed()) {
    const progress = await claim(predecessor.identity, predecessor.offset);
    if (progress) files.unshift({ ...log, inode: predecessor.identity.ino, isRotated: true, ...progress });
  }

  // If no file has the delivered bytes, store a checksum that none matches. The scan then reports the loss and starts over.
  const unmatched = { offset, checksum: { length: Math.min(offset, MAX_PREFIX_BYTES), crc32: 0 } };
  const progress = offset === 0 ? NOT_STARTED : ((await claim(identity, offset)) ?? unmatched);
  return { since: identity.rotatedAfter, files: [...files, { ...log, inode: identity.ino, ...progress }] };
}

/**
 * Lists the files that may have the known bytes: the file itself if it was renamed, then later rotations, oldest first, and
 * last the file at the path. After `copytruncate`, that one can start with the same header as its copy.
 */
function candidatesFor(
  known: FileIdentity,
  offset: number,
  log: { readonly name: string; readonly path: string },
  files: readonly FoundFile[],
): FoundFile[] {
  const others = files.filter(({ path }) => path !== log.path);
  const renamed = others.filter((found) => isSameFile(known, found));
  const rotations = others
    .filter(({ path, stats }) => stats.mtimeMs > known.rotatedAfter && isNamedAfter(path, log))
    .sort((a, b) => Number(a.stats.mtimeNs - b.stats.mtimeNs));

  // A file that has replaced the known one counts only if all delivered bytes can be compared.
  const coversAll = Math.max(known.head.length, known.prefix?.length ?? 0) >= Math.min(offset, MAX_PREFIX_BYTES);
  const atPath = files.filter((found) => found.path === log.path && (coversAll || isSameFile(known, found)));
  return [...renamed, ...rotations, ...atPath];
}

function isSameFile({ ino, birth }: FileIdentity, { stats }: FoundFile): boolean {
  // A file system without creation times reports the time of the last change instead.
  const hasBirthTime = birth !== undefined && stats.birthtimeNs > 0n && stats.birthtimeNs !== stats.ctimeNs;
  return String(stats.ino) === ino && (!hasBirthTime || String(stats.birthtimeNs) === birth);
}

/** Returns the progress at `offset`, or `undefined` unless the file has the known bytes. */
async function progressIn(
  found: FoundFile,
  known: FileIdentity,
  offset: number,
  { formats, selection }: TableOptions,
): Promise<Progress | undefined> {
  // An unreadable neighbor is skipped. Skipping the file itself would deliver its records again.
  const opened = await openFile(found.path).catch((error: unknown) => {
    if (isSameFile(known, found)) throw error;
  });
  if (!opened) return undefined;

  try {
    const { fd } = opened;
    const { packing, isPacked, delimiter } = formats.of(selection.path, found.path).settings;
    const contents = { fd, packing };

    const { head, prefix } = known;
    if (hash("sha256", await readHead(contents, head.length)) !== head.sha256) return undefined;
    if (prefix?.length && (await countMatches(contents, [prefix])) === 0) return undefined;

    const length = Math.min(offset, MAX_PREFIX_BYTES);
    const checksum = await checksumOf(contents, length);
    if (checksum.length < length) return undefined;

    const lastRecordAt = isPacked ? offset : ((await endOfLast(fd, delimiter, 0, offset)) ?? 0);
    return { offset, checksum, lastRecordAt: lastRecordAt < offset ? lastRecordAt : undefined };
  } finally {
    await close(opened.fd);
  }
}
