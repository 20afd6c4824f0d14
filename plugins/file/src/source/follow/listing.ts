import type { BigIntStats, Dirent } from "node:fs";
import { readdir, realpath } from "node:fs/promises";
import { dirname, posix, resolve, sep } from "node:path";
import { isStagingName, type PathFilter } from "@mqb/dataset";
import { isMissing, notReadable } from "../../errors.ts";
import { lstatIfExists, statIfExists } from "../../fs-calls.ts";

/** While logrotate renumbers its files, a name can vanish between the listing of a folder and the lookup. */
const MAX_LISTINGS = 5;

/** A regular file. */
export interface FoundFile {
  /** Absolute, with links resolved. */
  readonly path: string;
  readonly stats: BigIntStats;
  /** Set if it is a match. */
  readonly name?: string | undefined;
}

/** A file that the source's path selects. */
export interface Match extends FoundFile {
  /** The path as the configuration spells it. */
  readonly name: string;
  /** Whether `name` leads through a link below the configured folder, or is one. */
  readonly isLinked: boolean;
}

export interface Listing {
  readonly matches: Match[];
  /** The error for each name that is selected but cannot be listed, such as a dangling link. */
  readonly failures: Map<string, Error>;
  /** The real paths of the folders in which a match can appear, with their entries if those were read. */
  readonly folders: Map<string, readonly Dirent[] | undefined>;
}

/** The files that a source follows: those of a folder or a pattern, or a single one. */
export class Selection {
  /** The path as configured. */
  readonly path: string;
  /** Undefined for a single file. */
  readonly filter: PathFilter | undefined;
  /** Whether the route writes the file at an absolute path. Such a file is never read. */
  readonly isOutput: (path: string) => boolean;
  private readonly baseDir: string;

  constructor(path: string, baseDir: string, filter: PathFilter | undefined, isOutput: (path: string) => boolean) {
    this.path = path;
    this.baseDir = baseDir;
    this.filter = filter;
    this.isOutput = isOutput;
  }

  /** Whether a folder or pattern would select a file with this name. */
  accepts(name: string): boolean {
    return this.filter?.accepts(posix.relative(this.filter.folder, name)) ?? false;
  }

  /** Lists the files in no particular order. A missing file or folder has none. */
  async list(): Promise<Listing> {
    const listing: Listing = { matches: [], failures: new Map(), folders: new Map() };
    if (this.filter) await this.addFolder(this.filter, "", [], listing);
    else await this.addSingleFile(listing);
    return listing;
  }

  private async addSingleFile(listing: Listing): Promise<void> {
    const { path: name, baseDir } = this;
    const configured = resolve(baseDir, name);
    try {
      // The folder is listed even while the file is missing, so that it is watched.
      const folder = await realpath(dirname(configured));
      listing.folders.set(folder, undefined);

      const path = await realpath(configured);
      const stats = await statIfExists(path);
      if (stats?.isFile()) listing.matches.push({ name, path, stats, isLinked: dirname(path) !== folder });
    } catch (cause) {
      if (!isMissing(cause)) listing.failures.set(name, notReadable(name, cause));
    }
  }

  /**
   * Follows symbolic links, except those that form a cycle.
   * @param relative The subfolder with a trailing slash, or an empty string.
   * @param parents The real paths of the folders that are being listed.
   */
  private async addFolder(filter: PathFilter, relative: string, parents: string[], listing: Listing): Promise<void> {
    const configured = resolve(this.baseDir, filter.folder, relative);
    let folder: string;
    let entries: Dirent[];
    try {
      folder = await realpath(configured);
      if (parents.includes(folder)) return;
      entries = await readdir(folder, { withFileTypes: true });
    } catch (cause) {
      const name = posix.join(filter.folder, relative);
      if (!isMissing(cause)) listing.failures.set(name, notReadable(name, cause));
      return;
    }
    listing.folders.set(folder, entries);

    const root = parents[0] ?? folder;
    const isInLinkedFolder = folder !== resolve(root, relative);
    const namePrefix = posix.join(filter.folder, relative, "_").slice(0, -1);
    const lookups: Promise<void>[] = [];
    for (const entry of entries) {
      const own = relative + entry.name;
      const path = pathIn(folder, entry.name);
      const isFolder = entry.isSymbolicLink() ? await isLinkToFolder(path) : entry.isDirectory();
      if (!filter.accepts(isFolder ? `${own}/` : own) || this.isOutput(pathIn(configured, entry.name))) continue;

      if (isFolder) await this.addFolder(filter, `${own}/`, [...parents, folder], listing);
      else if (!isStagingName(entry.name))
        lookups.push(addFile(namePrefix + entry.name, path, entry.isSymbolicLink(), isInLinkedFolder, listing));
    }
    await Promise.all(lookups);
  }
}

async function addFile(
  name: string,
  listed: string,
  isLink: boolean,
  isInLinkedFolder: boolean,
  { matches, failures }: Listing,
): Promise<void> {
  try {
    const path = isLink ? await realpath(listed) : listed;
    const stats = await lstatIfExists(path);
    if (stats?.isFile()) matches.push({ name, path, stats, isLinked: isLink || isInLinkedFolder });
  } catch (cause) {
    failures.set(name, notReadable(name, isMissing(cause) ? new Error("the link is broken") : cause));
  }
}

async function isLinkToFolder(link: string): Promise<boolean> {
  const target = await statIfExists(link).catch(() => undefined);
  return target?.isDirectory() ?? false;
}

/** Like `join`, which would take a large part of the time of a listing. */
function pathIn(folder: string, name: string): string {
  return folder.endsWith(sep) ? folder + name : folder + sep + name;
}

/** A missing or unreadable folder has no entries. */
export function entriesOf(folder: string): Promise<readonly Dirent[]> {
  return readdir(folder, { withFileTypes: true }).catch(() => []);
}

/** Returns the paths of the regular files among the entries of a folder, without links. */
export function pathsIn(folder: string, entries: readonly Dirent[]): string[] {
  return entries.filter((entry) => entry.isFile()).map(({ name }) => pathIn(folder, name));
}

/** Returns the regular files of a folder, without links. */
export async function filesIn(folder: string): Promise<FoundFile[]> {
  for (let listings = 1; ; listings++) {
    const files = await Promise.all(pathsIn(folder, await entriesOf(folder)).map(findFile));
    if (!files.includes(undefined) || listings === MAX_LISTINGS) return files.filter((file) => file !== undefined);
  }
}

/** Returns `undefined` unless `path` is an accessible regular file and no link. */
export async function findFile(path: string): Promise<FoundFile | undefined> {
  const stats = await lstatIfExists(path).catch(() => undefined);
  return stats?.isFile() ? { path, stats } : undefined;
}

/** Looks up files by inode. */
export class InodeIndex<File extends Pick<FoundFile, "stats">> {
  private readonly byInode = new Map<bigint, File[]>();

  constructor(files: readonly File[]) {
    for (const file of files) this.add(file);
  }

  add(file: File): void {
    this.byInode.set(file.stats.ino, [...this.get(file.stats.ino), file]);
  }

  /** The files with this inode number, on any device. */
  get(inode: bigint): readonly File[] {
    return this.byInode.get(inode) ?? [];
  }

  has({ stats }: Pick<FoundFile, "stats">): boolean {
    return this.get(stats.ino).some((file) => file.stats.dev === stats.dev);
  }
}
