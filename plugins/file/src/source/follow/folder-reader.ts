import type { Dirent } from "node:fs";
import { entriesOf } from "./listing.ts";

/**
 * Lists folders for all the sources of a bridge. Those that ask for a folder while it is being read share the next read, so
 * many routes with files in one folder do not each read it, and none gets entries from before its request.
 */
export class FolderReader {
  /** By folder: the read in progress, and the one that follows it. */
  private readonly reads = new Map<string, { readonly current: Promise<unknown>; next?: Promise<readonly Dirent[]> }>();

  /** A missing or unreadable folder has no entries. */
  read(folder: string): Promise<readonly Dirent[]> {
    const pending = this.reads.get(folder);
    if (!pending) return this.start(folder);
    return (pending.next ??= pending.current.then(() => this.start(folder)));
  }

  private start(folder: string): Promise<readonly Dirent[]> {
    const current = entriesOf(folder).finally(() => {
      if (!this.reads.get(folder)?.next) this.reads.delete(folder);
    });
    this.reads.set(folder, { current });
    return current;
  }
}
