import { dirname } from "node:path";
import { compareKeys } from "@mqb/dataset";
import type { Clock, Logger, MqbError } from "@mqb/sdk";
import { fileErrors } from "../../errors.ts";
import { copyCandidates, findCopy, isContainedIn, mayBeUnfinishedCopy } from "./copies.ts";
import { Descriptors, IDLE_MS } from "./descriptors.ts";
import type { FolderReader } from "./folder-reader.ts";
import { FollowedFile } from "./followed-file.ts";
import type { FileFormat, FileFormats } from "./formats.ts";
import { type FoundFile, filesIn, findFile, InodeIndex, type Listing, type Match, type Selection } from "./listing.ts";
import type { Position } from "./position.ts";
import { isNamedAfter, Rotations, sharesStem } from "./rotations.ts";

/** How long the entry of a deleted or lost file stays, for late writes and for a copy that appears. */
const LINGER_MS = 10_000;
/** How long a possible copy must be unchanged before it counts as a file of its own. */
const COPY_QUIET_MS = 5000;
/** How long a file counts as active after a change. */
const ACTIVE_MS = 60_000;

export interface TableOptions {
  readonly selection: Selection;
  readonly formats: FileFormats;
  readonly folderReader: FolderReader;
  readonly clock: Clock;
  readonly log: Logger;
  /** Counts the unread records of a lost file as one dropped message. */
  readonly onLoss: (error: Error) => void;
  /** A drain reads only the names that it has listed first, and fails at a file that it cannot read. */
  readonly isDraining: boolean;
  /** Whether finished files are deleted. Then only regular files that match are read. */
  readonly isDropFolder: boolean;
  /** Whether entries move to renamed files and copies, and whether rotations are read. */
  readonly followsRotations: boolean;
  /** The number of bytes that a checksum covers at most. */
  readonly checksumLimit: number;
}

/**
 * The files that a source follows, with their descriptors and progress. `update` compares it with the file system:
 *
 * 1. It lists the matches. One inode is one file.
 * 2. An entry keeps its inode, under any name, while the file has the bytes that were delivered.
 * 3. Otherwise the entry is finished through its open descriptor, and moves to a copy of those bytes. With neither, it is lost.
 * 4. Other matches start at 0, and so do rotations that were modified since the first start.
 *
 * Calls must not overlap.
 */
export class FileTable {
  /** In reading order. */
  files: FollowedFile[];
  /** Incremented when an entry is added, moved or removed. */
  revision = 0;
  /** The real paths of the folders in which a change can concern the table. */
  folders: ReadonlySet<string> = new Set();
  readonly options: TableOptions;
  private readonly descriptors: Descriptors;
  private readonly since: number;
  /** In a drain: the names of the first listing. */
  private drainedNames: ReadonlySet<string> | undefined;
  /** The names that the last update has skipped, which are not reported again. */
  private skipped: ReadonlySet<string> = new Set();
  /** False until the first update of the first start, which need not look for rotations because all are older. */
  private hasStarted: boolean;

  /** @param position Undefined at the first start. */
  constructor(position: Position | undefined, options: TableOptions) {
    const { formats, clock, selection } = options;
    this.options = options;
    this.descriptors = new Descriptors(() => this.present, clock, selection.filter === undefined);
    this.hasStarted = position !== undefined;
    // Compared with modification times, so it comes from the system's clock.
    this.since = position?.since ?? Date.now();
    this.files = (position?.files ?? []).map((stored) => {
      const name = selection.filter ? stored.name : selection.path;
      return new FollowedFile({ ...stored, name }, formats.of(name, stored.path), clock);
    });
  }

  /** The acknowledged progress, without the entries that a restart has no use for. */
  get position(): Position {
    const isObsolete = ({ presence, isSearched, isComplete }: FollowedFile): boolean =>
      presence === "lost" || (presence === "gone" && isSearched && isComplete);
    const files = this.files.filter((file) => !isObsolete(file)).map((file) => file.toPosition());
    return { since: this.since, files };
  }

  /** @throws At the start of a drain, a coded error for a dangling link or an unknown format. */
  async update(): Promise<void> {
    // Skip the listing during a compaction. It would take the compactor's replacement for a new file.
    if (this.files.some((file) => file.finishCompaction)) {
      for (const file of this.files) if (file.isOpen) await file.observeDescriptor();
      return;
    }

    const { revision } = this;
    const failsAtSkip = this.options.isDraining && this.drainedNames === undefined;
    const listing = await this.list();

    const displaced = await this.locateAll(listing.matches);
    await this.moveToCopies(displaced, listing.matches);
    this.addMatches(listing);
    await this.addRotations(listing);

    this.reportSkipped(listing, failsAtSkip);
    this.reportLosses(displaced.filter(({ presence }) => presence === "lost"));
    await this.forgetExpired();

    this.hasStarted = true;
    this.folders = new Set([...listing.folders.keys(), ...this.files.map(({ path }) => dirname(path))]);
    if (this.revision !== revision) this.files.sort(byReadingOrder);
    await this.descriptors.update();
  }

  /** Notes the size of the open files that have changed lately. It is a cheap substitute for `update` in a large table. */
  async observeActive(): Promise<void> {
    const active = this.files.filter((file) => file.isOpen && file.quietMs < ACTIVE_MS);
    await Promise.all(active.map((file) => file.observeDescriptor()));
  }

  /**
   * Opens a file and confirms that it can be continued. Call it before reading. A new file that turns out to be the copy
   * of another entry is removed from the table.
   * @returns False if the file has moved, has changed or was removed. Then call `update`.
   */
  async prepare(file: FollowedFile): Promise<boolean> {
    if (!(await this.descriptors.openToRead(file))) return false;

    await file.observeDescriptor();
    if (!(await file.revalidate(this.options.checksumLimit))) return false;
    if (file.hasDelivered) return true;
    if (file.presence === "gone") return !(await this.forgetIfCopy(file));

    // A copy can appear after the search for it. Reading it from its start would repeat records.
    const name = file.isRotated ? undefined : file.name;
    return !(await this.moveOneTo({ name, path: file.path, stats: file.stats! }, this.files));
  }

  /** Whether a prepared file must wait, because it may become the copy that another entry moves to. */
  async awaitsCopy(file: FollowedFile): Promise<boolean> {
    if (!this.options.followsRotations || file.hasDelivered || file.quietMs >= COPY_QUIET_MS) return false;

    // A new log is no copy of its own rotations, although it may start with the same header.
    const mayBeOriginal = (other: FollowedFile): boolean => file.isRotated || !other.isRotated;
    const originals = this.files.filter(
      (other) => other !== file && other.isOpen && mayBeOriginal(other) && sharesStem(file.path, other),
    );
    if (await mayBeUnfinishedCopy(file, originals)) return true;

    // The original may have been truncated since the last update.
    for (const original of originals) {
      await original.observeDescriptor();
      if (!(await original.revalidate(this.options.checksumLimit))) return true;
    }
    return false;
  }

  /** Makes the next reads continue after the acknowledged records. */
  async rewind(): Promise<void> {
    for (const file of this.files) {
      await file.closeReader();
      if (file.acked !== file.delivered) file.reset(file.acked);
      else if (file.state === "held" || file.state === "withheld") file.state = "unread";
    }
  }

  async forget(file: FollowedFile): Promise<void> {
    this.files = this.files.filter((other) => other !== file);
    this.revision += 1;
    file.presence = "lost";
    await file.close();
  }

  /** Keeps reading an open file that the source has deleted. */
  keepDeleted(file: FollowedFile): void {
    file.markGone();
    file.isSearched = true;
    this.revision += 1;
  }

  async close(): Promise<void> {
    for (const file of this.files) await file.close();
  }

  private get present(): FollowedFile[] {
    return this.files.filter(({ presence }) => presence === "present");
  }

  /** Rule 1. Of several names of one file, one that is no link comes first. */
  private async list(): Promise<Listing> {
    const { selection, isDraining } = this.options;
    const listing = await selection.list();
    if (isDraining) this.drainedNames ??= new Set(listing.matches.map(({ name }) => name));

    const matches = listing.matches
      .filter(({ name }) => this.drainedNames?.has(name) ?? true)
      .sort((a, b) => Number(a.isLinked) - Number(b.isLinked));
    return { ...listing, matches };
  }

  /** Rule 2. Returns the entries for which a copy is to be searched. */
  private async locateAll(matches: readonly Match[]): Promise<FollowedFile[]> {
    const byInode = new InodeIndex(matches);
    const neighbors = new Map<string, readonly FoundFile[]>();
    const displaced: FollowedFile[] = [];

    for (const file of this.files) {
      if (file.presence === "lost") continue;

      const { path, isRotated } = file;
      const names = byInode.get(file.inode).filter((match) => this.isMatchOf(file, match));
      const match = names.find(({ name }) => name === file.name) ?? names[0];
      const found = match ?? (await this.findUnmatched(file, neighbors));
      if (found) this.keepInode(file, found, matches);
      else if (!(await this.keepDescriptor(file))) continue;

      const hasBytesToCompare = file.hasDelivered || file.delivered.checksum.length > 0;
      if (found && !(hasBytesToCompare && file.needsComparison)) continue;

      if (!(await this.revalidate(file))) {
        // Undo `keepInode`. If the inode was found under another name, an unrelated file has reused it.
        Object.assign(file, { path, isRotated });
        await file.markLost(found?.path === path);
        this.revision += 1;
        displaced.push(file);
      } else if (!found && file.state !== "unread" && !file.isSearched) {
        // The descriptor was finished first, because a copy may lack its last records.
        displaced.push(file);
      }
    }
    return displaced;
  }

  /** In a drop folder, a file that was renamed to an unknown extension is no match. */
  private isMatchOf(file: FollowedFile, match: Match): boolean {
    if (!file.isSameFile(match.stats)) return false;
    if (!this.options.isDropFolder) return true;
    return !match.isLinked && (match.name === file.name || !(this.formatOf(match.name, match) instanceof Error));
  }

  /** Looks for the inode of an entry in its folder. `neighbors` caches the folders of one update. */
  private async findUnmatched(
    file: FollowedFile,
    neighbors: Map<string, readonly FoundFile[]>,
  ): Promise<FoundFile | undefined> {
    const { followsRotations, selection } = this.options;
    if (!followsRotations) return undefined;

    const atPath = await findFile(file.path);
    if (atPath && file.isSameFile(atPath.stats)) return atPath;

    const folder = dirname(file.path);
    if (!neighbors.has(folder)) neighbors.set(folder, await filesIn(folder));
    const found = neighbors.get(folder)?.find(({ stats }) => file.isSameFile(stats));
    if (!found || selection.isOutput(found.path)) return undefined;

    // An unrelated file can reuse the inode. Without a descriptor or delivered bytes, only the name shows that.
    return file.isOpen || file.hasDelivered || isNamedAfter(found.path, file) ? found : undefined;
  }

  private keepInode(file: FollowedFile, found: FoundFile, matches: readonly Match[]): void {
    if (found.path !== file.path || file.presence === "gone") {
      file.relocate(found);
      // Until its first record, a file can still take the name and the format of a match.
      if (found.name !== undefined && !file.hasDelivered && !(this.formatOf(found.name, found) instanceof Error))
        file.name = found.name;
      file.format = this.options.formats.of(file.name, found.path);
      this.revision += 1;
    } else if (found.name === undefined && !file.isRotated) {
      // A link that leads to a newer file makes its former target a rotation.
      file.isRotated = matches.some(({ name }) => name === file.name);
    }
    file.observe(found.stats);
  }

  /** Marks an entry as gone. Returns false if it was forgotten instead. */
  private async keepDescriptor(file: FollowedFile): Promise<boolean> {
    const wasPresent = file.presence === "present";
    if (wasPresent) {
      file.markGone();
      this.revision += 1;
    }
    if (!file.isOpen) return true;

    await file.observeDescriptor();
    // Moving a file out of a drop folder withdraws it.
    const isWithdrawn = this.options.isDropFolder && wasPresent && !file.isDeleted;
    if (isWithdrawn) await this.forget(file);
    return !isWithdrawn;
  }

  /** A present file that cannot be opened now is compared before it is read. */
  private async revalidate(file: FollowedFile): Promise<boolean> {
    if (file.presence === "present" && !(await this.descriptors.openIfPossible(file))) return true;
    return file.isOpen && (await file.revalidate(this.options.checksumLimit));
  }

  /** Rule 3. */
  private async moveToCopies(displaced: readonly FollowedFile[], matches: readonly Match[]): Promise<void> {
    for (const file of displaced) file.isSearched = true;
    const movable = displaced.filter(({ hasDelivered }) => hasDelivered);
    if (movable.length === 0 || !this.options.followsRotations) return;

    const claimed = indexOf(this.present.filter(({ hasDelivered }) => hasDelivered));
    const candidates = (await copyCandidates(movable, matches)).filter(
      (found) => !claimed.has(found) && !this.options.selection.isOutput(found.path),
    );

    // The own path comes first, so that a restored folder does not compare all files with each other. A related name is
    // next, because the archive of another log can start with the same banner.
    const byPath = new Map(movable.map((file) => [file.path, [file]]));
    const passes: ((found: FoundFile) => readonly FollowedFile[])[] = [
      ({ path }) => byPath.get(path) ?? [],
      ({ path }) => movable.filter((file) => file.presence !== "present" && isNamedAfter(path, file)),
      () => movable,
    ];

    const unclaimed = new Set(candidates);
    for (const entriesFor of passes)
      for (const found of unclaimed) if (await this.moveOneTo(found, entriesFor(found))) unclaimed.delete(found);
  }

  /** Moves the first vanished entry whose bytes `found` has. It replaces an entry that has not delivered from that file. */
  private async moveOneTo(found: FoundFile, entries: readonly FollowedFile[]): Promise<boolean> {
    const { formats, followsRotations } = this.options;
    const vanished = entries.filter((file) => file.presence !== "present" && file.hasDelivered);
    const copy = followsRotations && (await findCopy(found, vanished, formats, this.isRecent(found)));
    if (!copy) return false;

    const replaced = this.present.find((file) => file.isSameFile(found.stats));
    if (replaced) await this.forget(replaced);
    await copy.file.moveTo(found, copy.format, copy.progress);
    this.revision += 1;
    return true;
  }

  /** Forgets a rotation that was deleted before its turn, if it was a copy: another entry delivers all of its bytes. */
  private async forgetIfCopy(file: FollowedFile): Promise<boolean> {
    const related = this.files.filter((other) => other !== file && other.isOpen && sharesStem(file.path, other));
    if (!file.isRotated || !(await isContainedIn(file, related))) return false;

    await this.forget(file);
    return true;
  }

  /** Rule 4, for matches. Adds those of an unknown format to the failures of the listing. */
  private addMatches({ matches, failures }: Listing): void {
    const { selection, isDropFolder, followsRotations } = this.options;
    const claimed = indexOf(this.present);
    const rotations = followsRotations && selection.filter ? new Rotations(this.files, matches) : undefined;

    for (const match of matches) {
      if (claimed.has(match) || (isDropFolder && match.isLinked)) continue;

      const format = this.formatOf(match.name, match);
      if (format instanceof Error) {
        if (match.stats.size > 0n) failures.set(match.name, format);
        continue;
      }
      const isRotated = !match.isLinked && rotations?.logOf(match.path) !== undefined;
      this.add(match.name, match, format, isRotated);
      claimed.add(match);
    }
  }

  /** Rule 4, for rotations that are not matches, or whose own extension has no format, such as `orders.csv.1`. */
  private async addRotations(listing: Listing): Promise<void> {
    const { selection, followsRotations, folderReader } = this.options;
    if (!followsRotations || !this.hasStarted) return;

    const rotations = await new Rotations(this.files, listing.matches).findUnknown(selection, listing, folderReader);
    const recent = rotations.filter(({ found }) => this.isRecent(found));
    if (recent.length === 0) return;

    // A file that was being renamed during the listing is gone for the moment, but still open.
    const claimed = indexOf(this.files.filter(({ presence }) => presence !== "lost"));
    for (const { log, found } of recent) {
      const format = this.formatOf(log, found);
      if (!claimed.has(found) && !(format instanceof Error)) this.add(log, found, format, true);
    }
  }

  private isRecent({ stats }: FoundFile): boolean {
    return stats.mtimeMs > this.since;
  }

  private add(name: string, found: FoundFile, format: FileFormat, isRotated: boolean): void {
    const file = FollowedFile.of(name, found, format, this.options.clock);
    file.isRotated = isRotated;
    this.files.push(file);
    this.revision += 1;
  }

  /** Returns the error if the format cannot be inferred. */
  private formatOf(name: string, { path }: FoundFile): FileFormat | Error {
    try {
      return this.options.formats.of(name, path);
    } catch (error) {
      return error as Error;
    }
  }

  private reportSkipped({ matches, failures }: Listing, fails: boolean): void {
    const { log, isDropFolder } = this.options;
    // A rotation of unknown format may be read in the format of its log.
    const claimed = indexOf(failures.size > 0 ? this.present : []);
    for (const match of matches) if (claimed.has(match)) failures.delete(match.name);

    for (const [name, error] of failures) {
      if (fails) throw error;
      if (!this.skipped.has(name)) logSkip(log, error);
    }

    const links = isDropFolder ? matches.filter(({ isLinked }) => isLinked).map(({ name }) => name) : [];
    for (const name of links) {
      if (!this.skipped.has(name)) log.warn(`${name} is skipped, because delete does not follow links`);
    }
    this.skipped = new Set([...failures.keys(), ...links]);
  }

  private reportLosses(lost: readonly FollowedFile[]): void {
    for (const file of lost) {
      const hasExpired = file.isRotated && file.isComplete;
      const isReadAsRotation = (other: FollowedFile): boolean =>
        other.name === file.name && other.isRotated && !other.hasDelivered && !file.hasDelivered;
      if (hasExpired || file.state === "skipped" || this.present.some(isReadAsRotation)) continue;

      let event = "is gone";
      if (file.wasRewritten) event = "was truncated or rewritten, and is read again from its start";
      else if (this.present.some(({ path }) => path === file.path)) event = "was replaced, and is read from its start";

      const { label: path, deliveredAmount: delivered } = file;
      const doubt = `anything that followed the first ${delivered} of its earlier contents is not delivered`;
      // A file that has changed between two runs may have been repaired, and then still has its unread records.
      const mayBeRepaired = event !== "is gone" && !file.wasSeenIntact;
      if (file.hasUnreadBytes && !mayBeRepaired)
        this.options.onLoss(fileErrors.RECORDS_LOST({ path, event, delivered }));
      else this.options.log.warn(`${path} ${event}; ${doubt}`);
    }
  }

  private async forgetExpired(): Promise<void> {
    for (const file of this.files) {
      if (file.presence === "present") continue;

      const isLost = file.presence === "lost";
      const isFinished = isLost || (file.isSearched && (file.isComplete || file.state === "skipped"));
      const waitMs = isLost || (file.isDeleted && !this.options.isDropFolder) ? LINGER_MS : IDLE_MS;
      if (isFinished && file.watchedQuietMs >= waitMs) await this.forget(file);
    }
  }
}

/** Warns that a file is left out because of `error`. */
export function logSkip(log: Logger, error: Error): void {
  const { hint } = error as Partial<MqbError>;
  log.warn(`${error.message}; skipping it`, hint === undefined ? {} : { hint });
}

function indexOf(files: readonly FollowedFile[]): InodeIndex<{ readonly stats: FoundFile["stats"] }> {
  return new InodeIndex(files.map(({ stats }) => ({ stats: stats! })));
}

/** Started and vanished files keep their places. Rotations follow by modification time, and then other files by name. */
function byReadingOrder(a: FollowedFile, b: FollowedFile): number {
  const rankOf = (file: FollowedFile): number => {
    if (file.hasDelivered || file.presence !== "present") return 0;
    return file.isRotated ? 1 : 2;
  };

  const rank = rankOf(a);
  if (rank !== rankOf(b)) return rank - rankOf(b);
  if (rank === 0) return 0;
  return (rank === 1 ? Number(a.stats!.mtimeNs - b.stats!.mtimeNs) : 0) || compareKeys(a.name, b.name);
}
