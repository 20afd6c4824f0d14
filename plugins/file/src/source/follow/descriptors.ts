import type { Clock } from "@mqb/sdk";
import type { FollowedFile } from "./followed-file.ts";

const MAX_OPEN_FILES = 256;
/** A descriptor is closed after this time without a read. */
export const IDLE_MS = 5 * 60_000;

/**
 * Decides which files are open. An open file can be read to its end even if it is deleted, so files are opened before their
 * turn, and stay open after it. A file that is gone is never closed, because it could not be opened again.
 */
export class Descriptors {
  private readonly present: () => readonly FollowedFile[];
  private readonly clock: Clock;
  private readonly isSingleFile: boolean;
  /** May include files that were closed since. */
  private readonly opened = new Set<FollowedFile>();

  /**
   * @param present Returns the files that can be opened.
   * @param isSingleFile The file at the path of such a source stays open while it is idle.
   */
  constructor(present: () => readonly FollowedFile[], clock: Clock, isSingleFile: boolean) {
    this.present = present;
    this.clock = clock;
    this.isSingleFile = isSingleFile;
  }

  /**
   * Opens a file, if necessary in place of any other. Returns false if its path no longer leads to it.
   * @throws A system error.
   */
  async openToRead(file: FollowedFile): Promise<boolean> {
    if (file.isOpen) return true;

    if (this.isFull && !(await this.closeOne(isFinished))) await this.closeOne(() => true);
    return await this.open(file);
  }

  /** Opens a file, if necessary in place of a finished one. An error is left for `openToRead` to report. */
  async openIfPossible(file: FollowedFile): Promise<boolean> {
    if (file.isOpen) return true;

    if (this.isFull && !(await this.closeOne(isFinished))) return false;
    return await this.open(file).catch(() => false);
  }

  /** Closes idle files, and opens those that are unread or not idle yet, starting with the most recently modified. */
  async update(): Promise<void> {
    const idleBefore = this.clock.monotonic() - IDLE_MS;
    const isWanted = (file: FollowedFile): boolean =>
      file.usedAt > idleBefore || !isFinished(file) || (this.isSingleFile && !file.isRotated);

    for (const file of this.opened) if (file.presence === "present" && !isWanted(file)) await file.close();

    const closed = this.present().filter((file) => !file.isOpen && file.state !== "skipped" && isWanted(file));
    const unread = closed.filter((file) => !isFinished(file));
    for (const file of newestFirst(unread)) if (!(await this.openIfPossible(file)) && this.isFull) return;

    if (this.isFull) return;
    for (const file of newestFirst(closed)) if (!this.isFull) await this.openIfPossible(file);
  }

  private get isFull(): boolean {
    if (this.opened.size < MAX_OPEN_FILES) return false;

    for (const file of this.opened) if (!file.isOpen) this.opened.delete(file);
    return this.opened.size >= MAX_OPEN_FILES;
  }

  private async open(file: FollowedFile): Promise<boolean> {
    if (!(await file.open())) return false;

    this.opened.add(file);
    return true;
  }

  /** Closes the file that was modified longest ago among those that `mayClose` accepts. */
  private async closeOne(mayClose: (file: FollowedFile) => boolean): Promise<boolean> {
    let oldest: FollowedFile | undefined;
    for (const file of this.opened) {
      const isOlder = !oldest || file.stats!.mtimeNs < oldest.stats!.mtimeNs;
      if (isOlder && file.presence === "present" && mayClose(file)) oldest = file;
    }

    await oldest?.close();
    return oldest !== undefined;
  }
}

/** Whether nothing is left to read, not even after a reconnect. */
function isFinished({ state, acked, delivered }: FollowedFile): boolean {
  return state !== "unread" && acked === delivered;
}

function newestFirst(files: readonly FollowedFile[]): FollowedFile[] {
  return files.toSorted((a, b) => Number(b.stats!.mtimeMs - a.stats!.mtimeMs));
}
