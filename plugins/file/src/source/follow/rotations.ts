import type { Dirent } from "node:fs";
import { stat } from "node:fs/promises";
import { basename, dirname, extname, join, posix } from "node:path";
import { codecOfPath } from "@mqb/formats";
import type { FolderReader } from "./folder-reader.ts";
import type { FollowedFile } from "./followed-file.ts";
import { type FoundFile, findFile, type Listing, type Match, pathsIn, type Selection } from "./listing.ts";

/** As in `app.log.1` and `app.log-20260131`. */
const ROTATION_SUFFIX = /^[.-]\d[\d._-]*$/;
/** The first number with four or more digits, such as a year, and everything after it. */
const DATE_AND_REST = /\d{4}.*/s;
const STICKY_BIT = 0o1000;

/**
 * Recognizes the rotations of the followed logs by their names: `NAME.1`, `NAME-DATE`, and names that differ only in digits
 * from that of a rotated entry. Each may have a compression suffix.
 */
export class Rotations {
  private readonly files: readonly FollowedFile[];
  private readonly matches: readonly Match[];
  /** Built at the first lookup, which a folder without new names never needs. */
  private index: { readonly logs: Map<string, string>; readonly rotated: Map<string, FollowedFile[]> } | undefined;

  constructor(files: readonly FollowedFile[], matches: readonly Match[]) {
    this.files = files;
    this.matches = matches;
  }

  /** Returns the name of the log of which the file at `path` is a rotation. */
  logOf(path: string): string | undefined {
    const { logs } = this.buildIndex();
    for (const original of originalPaths(path)) if (logs.has(original)) return logs.get(original);

    return this.rotatedLike(path).find((file) => shapeOf(file.path, file.name) === shapeOf(path, file.name))?.name;
  }

  /** Returns the rotations that have no entry under their present path. */
  async findUnknown(
    selection: Selection,
    listing: Listing,
    reader: FolderReader,
  ): Promise<{ log: string; found: FoundFile }[]> {
    const known = new Set(this.files.filter(({ presence }) => presence === "present").map(({ path }) => path));
    const rotations: { log: string; found: FoundFile }[] = [];
    const stems = selection.filter ? undefined : this.stems();
    const isRelated = ({ name }: Dirent): boolean => stems?.some((stem) => name.startsWith(stem)) ?? true;

    for (const folder of new Set(this.files.map(({ path }) => dirname(path)))) {
      const entries = listing.folders.get(folder) ?? (await reader.read(folder));
      const paths = pathsIn(folder, entries.filter(isRelated));
      const unknown = paths.filter((path) => !known.has(path));
      if (unknown.length === 0) continue;

      const isUnfinished = unfinishedArchives(paths);
      const isTrusted = await trustedOwners(folder, this.files);
      for (const path of unknown) {
        const log = this.logOf(path) ?? this.compressedMatchOf(path, selection);
        if (log === undefined || isUnfinished(path) || selection.isOutput(path)) continue;

        const found = await findFile(path);
        if (found && isTrusted(found)) rotations.push({ log, found });
      }
    }
    return rotations;
  }

  /**
   * For a single log: the name of each rotation starts with one of these, which rules out most of a large folder at little cost.
   * Returns `undefined` if the log is a link whose former targets have names of their own.
   */
  private stems(): string[] | undefined {
    if (this.files.some(({ isRotated, path, name }) => isRotated && !basename(path).startsWith(stemOf(name))))
      return undefined;
    return [...new Set([...this.files, ...this.matches].flatMap(({ name, path }) => [stemOf(name), stemOf(path)]))];
  }

  /** For logs that have the date in their own names: `app-DATE.log.gz` was a match before it was compressed. */
  private compressedMatchOf(path: string, selection: Selection): string | undefined {
    if (codecOfPath(path) === undefined) return undefined;

    const names = this.rotatedLike(path).map(({ name }) => posix.join(posix.dirname(name), plainName(path)));
    return names.find((name) => selection.accepts(name));
  }

  private rotatedLike(path: string): readonly FollowedFile[] {
    return this.buildIndex().rotated.get(maskedPath(path)) ?? [];
  }

  private buildIndex(): NonNullable<Rotations["index"]> {
    if (this.index) return this.index;

    const logs = new Map(this.matches.map(({ path, name }) => [path, name]));
    const rotated = new Map<string, FollowedFile[]>();
    for (const file of this.files) {
      // The log itself is missing for a while if the rotation does not create it.
      logs.set(file.isRotated ? join(dirname(file.path), basename(file.name)) : file.path, file.name);
      if (!file.isRotated) continue;

      const key = maskedPath(file.path);
      const alike = rotated.get(key) ?? [];
      if (alike.at(-1)?.name !== file.name) alike.push(file);
      rotated.set(key, alike);
    }
    this.index = { logs, rotated };
    return this.index;
  }
}

/** Whether `path` is named after a log, as `app.log.old`, `app.1.log` and `app-20260131.log.gz` are, but not `app-debug.log`. */
export function isNamedAfter(path: string, log: Pick<FollowedFile, "name" | "path">): boolean {
  const name = basename(path);
  return [log.name, log.path].some((own) => {
    const stem = stemOf(own);
    const isNumbered = name.startsWith(stem) && /^[._-]\d/.test(name.slice(stem.length));
    return isNumbered || name === basename(own) || name.startsWith(`${plainName(own)}.`) || isRotationOf(name, own);
  });
}

/** Whether the name of `path` starts like that of a log without its extension. */
export function sharesStem(path: string, log: Pick<FollowedFile, "name" | "path">): boolean {
  return [log.name, log.path].some((own) => basename(path).startsWith(stemOf(own)));
}

/** Whether `path` is a numbered or dated rotation of a file with the name of `log`, in any folder. */
export function isRotationOf(path: string, log: string): boolean {
  return originalPaths(basename(path)).includes(basename(log));
}

/** Returns a test for the compressed files among `paths` whose originals still exist, because those are incomplete. */
export function unfinishedArchives(paths: readonly string[]): (path: string) => boolean {
  const all = new Set(paths);
  return (path) => codecOfPath(path) !== undefined && all.has(withoutCodec(path));
}

/**
 * Returns a test for the unmatched files of a folder, which rejects those that a user without access to the logs could have
 * created. A user who can create a file next to a log can also replace the log, except in a folder such as `/tmp`.
 */
export async function trustedOwners(
  folder: string,
  logs: readonly Pick<FollowedFile, "stats">[],
): Promise<(found: FoundFile) => boolean> {
  const stats = await stat(folder).catch(() => undefined);
  if (stats && (stats.mode & STICKY_BIT) === 0) return () => true;

  const owners = new Set([0, stats?.uid, ...logs.map((log) => Number(log.stats?.uid))]);
  return (found) => owners.has(Number(found.stats.uid));
}

/** The paths of which `path` is a numbered or dated rotation. `app.1.2.gz` can be one of `app` or of `app.1`. */
function originalPaths(path: string): string[] {
  const name = plainName(path);
  const folder = path.slice(0, path.length - basename(path).length);
  const suffixes = [...name.matchAll(/[.-]\d/g)].filter(({ index }) => ROTATION_SUFFIX.test(name.slice(index)));
  return suffixes.map(({ index }) => folder + name.slice(0, index));
}

/**
 * Masks the counter or date in the name of a rotation of `log`, so that its other rotations have the same result.
 * The digits of the log's own name stay, because `worker-2.log.1` is no rotation of `worker-1.log`.
 */
function shapeOf(path: string, log: string): string {
  const name = plainName(path);
  const stem = stemOf(log);
  if (name.startsWith(stem)) return stem + maskDigits(name.slice(stem.length));

  // The log is a link, whose target has a name of its own.
  return DATE_AND_REST.test(name) ? name.replace(DATE_AND_REST, maskDigits) : maskDigits(name);
}

function maskedPath(path: string): string {
  return join(dirname(path), maskDigits(plainName(path)));
}

function maskDigits(name: string): string {
  return name.replace(/\d+/g, "#");
}

/** `app` for `logs/app.log.gz`. */
function stemOf(path: string): string {
  const name = plainName(path);
  return name.slice(0, name.length - extname(name).length);
}

function plainName(path: string): string {
  return basename(withoutCodec(path));
}

function withoutCodec(path: string): string {
  return codecOfPath(path) === undefined ? path : path.slice(0, path.lastIndexOf("."));
}
