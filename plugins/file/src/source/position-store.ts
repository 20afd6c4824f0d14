import type { TableOptions } from "./follow/file-table.ts";
import type { Position } from "./follow/position.ts";
import { type Bookmarks, migrateBookmarks } from "./migrate/bookmarks.ts";
import { type Identity, migrateIdentity } from "./migrate/identity.ts";

/** mq-bridge and `mqb checkpoint set` store only an offset in the file at the path. Release 0.1.0 added an identity. */
export type StartPosition = Position | { readonly offset: number; readonly identity?: Identity };

/** What a store holds. `Bookmarks` are the other layout of release 0.1.0. */
export type StoredPosition = StartPosition | Bookmarks;

/** Keeps a position between runs. All methods reject with coded errors. */
export interface PositionStore {
  /** Takes the lease, if there is one, and returns the stored position. */
  load(): Promise<StoredPosition | undefined>;
  /** Calls never overlap. */
  save(position: Position): Promise<void>;
  close(): Promise<void>;
}

/** Converts a layout of release 0.1.0 by comparing it with the files. It writes nothing. */
export async function migrate(stored: StoredPosition, baseDir: string, options: TableOptions): Promise<StartPosition> {
  if ("bookmarks" in stored) return await migrateBookmarks(stored, baseDir, options);
  if ("files" in stored || !stored.identity) return stored;
  return await migrateIdentity(stored.identity, stored.offset, baseDir, options);
}
