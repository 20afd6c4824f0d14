import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { Mutex } from "@mqb/sdk";
import { type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import type { ChangeCheckpoint } from "./checkpoint.ts";

/** A catalog fact that the copied rows depend on: a column, a partition or the table's identity. */
export interface TablePart {
  readonly definition: string;
  /** Adding this part changes existing rows without change events, as a column with a default does. */
  readonly hasData: boolean;
  /** For a partition without rows: a log position after every transaction that the catalog showed at that time. */
  readonly emptyAt?: string | undefined;
}

export interface MirrorTable extends SourceTable {
  readonly hasKey: boolean;
  /** From the server's statistics. It serves only to show the progress of a copy. */
  readonly estimatedRows?: number | undefined;
  readonly parts: readonly TablePart[];
  readonly versions?: TableVersions;
  /** For a table whose updates and deletes are not in the log: a counter of them. */
  readonly unloggedChanges?: number | undefined;
}

/**
 * If both change, a column may have been rewritten, as by `ALTER COLUMN … USING`. Either alone is harmless:
 * `VACUUM FULL` changes only the storage, and `SET DEFAULT` only the columns.
 */
interface TableVersions {
  readonly storage: string;
  readonly columns: string;
}

interface Entry {
  /** The copy includes all changes up to this log position. Absent until a copy is complete. */
  readonly position?: bigint;
  /** The copy may also include changes up to this position. */
  readonly upperBound?: string | undefined;
  readonly parts: readonly string[];
  /** For the parts that were added after the copy: their first `emptyAt`. */
  readonly emptyAt?: Readonly<Record<string, string>>;
  readonly versions?: TableVersions | undefined;
  readonly unloggedChanges?: number | undefined;
  /** Why the table needs a new copy. */
  readonly reason?: string | undefined;
  /** The first copy has begun, and has never been completed. */
  readonly isFirstCopy?: true;
}

interface Document {
  readonly server: string;
  readonly tables: readonly (Omit<Entry, "position"> & { readonly name: string; readonly position?: string })[];
}

type Store = Pick<ChangeCheckpoint, "readDocument" | "writeDocument">;

/** Records which tables a mirror has copied, and at which log position. */
export class MirrorState {
  /** No state was stored, as on the first start. */
  readonly isNew: boolean;
  /** Stores data of the source that the state and the position depend on. Runs first in every `save`. */
  beforeSave: (() => Promise<void>) | undefined;
  private readonly entries = new Map<string, Entry>();
  /** Tables that are stored as incomplete until the stream confirms this position. */
  private readonly unreplayable = new Map<string, bigint>();
  private readonly checkpoint: Store;
  private readonly server: string;
  private isDirty = true;
  private readonly writes = new Mutex();

  private constructor(checkpoint: Store, server: string, stored: Document | undefined) {
    this.checkpoint = checkpoint;
    this.server = server;
    this.isNew = !stored;
    // Positions of another server, or of another timeline, cannot be compared with the current ones.
    const isComparable = stored?.server === server;
    for (const { name, position, ...entry } of stored?.tables ?? [])
      this.entries.set(name, {
        ...entry,
        ...(isComparable && position !== undefined && { position: BigInt(position) }),
      });
  }

  static async load(checkpoint: Store, server: string): Promise<MirrorState> {
    return new MirrorState(checkpoint, server, await checkpoint.readDocument<Document>("tables"));
  }

  /** The position of the most recent copy. */
  get latestPosition(): bigint {
    let latest = 0n;
    for (const { position = 0n } of this.entries.values()) if (position > latest) latest = position;
    return latest;
  }

  /** Whether the target may contain rows from an earlier copy. */
  wasStarted(table: SourceTable): boolean {
    return this.entries.has(sourceTableName(table));
  }

  /** Whether the target may have had a complete copy, which readers rely on. */
  wasCopied(table: SourceTable): boolean {
    return this.wasStarted(table) && !this.entries.get(sourceTableName(table))?.isFirstCopy;
  }

  isComplete(table: SourceTable): boolean {
    return this.entries.get(sourceTableName(table))?.position !== undefined;
  }

  /** Why a table that was started has no complete copy. */
  reason(table: SourceTable): string {
    return this.entries.get(sourceTableName(table))?.reason ?? "its stored position is no longer usable";
  }

  /** Whether a copy of the table, past or future, includes the change at `position`. */
  includes(table: SourceTable, position: bigint): boolean {
    const copied = this.entries.get(sourceTableName(table))?.position;
    return copied === undefined || position <= copied;
  }

  /** Whether the copy of the table with this name may include changes after `position`, although they are delivered. */
  mayOverlap(name: string, position: bigint): boolean {
    return position < BigInt(this.entries.get(name)?.upperBound ?? 0);
  }

  /**
   * The position at which a part was found empty, if that is why the table was not copied again for it; otherwise 0. The
   * rows that earlier changes wrote to it are gone, whether or not the log shows that.
   */
  emptyAt(table: SourceTable, part: TablePart): bigint {
    const entry = this.entries.get(sourceTableName(table));
    const key = digest(part);
    return BigInt((entry?.parts.includes(key) ? entry.emptyAt?.[key] : part.emptyAt) ?? 0);
  }

  /**
   * Marks a table as incomplete, so that it is copied from the start.
   * @param reason A clause for the log, such as `its definition has changed`. The first one is kept.
   */
  invalidate(table: SourceTable, reason?: string): void {
    this.invalidateNamed(sourceTableName(table), reason);
  }

  invalidateAll(reason?: string): void {
    for (const name of this.entries.keys()) this.invalidateNamed(name, reason);
  }

  /** Records that a copy begins, so that a restart discards its rows. A repeated copy keeps its reason. */
  start(table: SourceTable): void {
    if (this.wasStarted(table)) return;
    this.set(sourceTableName(table), { parts: [], reason: "its copy was interrupted", isFirstCopy: true });
  }

  /** Undoes the `start` of a first copy. */
  forget(table: SourceTable): void {
    this.entries.delete(sourceTableName(table));
    this.isDirty = true;
  }

  complete(table: MirrorTable, position: bigint, upperBound?: bigint): void {
    this.set(sourceTableName(table), { position, upperBound: upperBound?.toString(), ...factsOf(table) });
  }

  /** Makes a restart copy the table again, unless the transaction at `position` is confirmed first. */
  forbidReplay(table: SourceTable, position: bigint): void {
    this.unreplayable.set(sourceTableName(table), position);
    this.isDirty = true;
  }

  confirm(confirmed: bigint): void {
    for (const [name, position] of this.unreplayable)
      if (position <= confirmed) this.isDirty = this.unreplayable.delete(name);
  }

  /**
   * Compares the catalog with the state, and invalidates the tables whose rows may have changed without events.
   * @returns The tables that have gained harmless parts. Pass each to `accept` once the target has its columns.
   */
  reconcile(tables: readonly MirrorTable[]): MirrorTable[] {
    const listed = new Set(tables.map(sourceTableName));
    for (const name of this.entries.keys())
      if (!listed.has(name)) this.invalidateNamed(name, "it was dropped, renamed or not selected for a while");
    return tables.filter((table) => {
      const entry = this.entries.get(sourceTableName(table));
      if (entry?.position === undefined) return false;
      const reason = staleReason(entry, table);
      if (reason !== undefined) this.invalidate(table, reason);
      else if (table.parts.length > entry.parts.length) return true;
      else if (!isDeepStrictEqual(entry.versions, table.versions)) this.accept(table);
      return false;
    });
  }

  /** Records a harmless change of a table's definition. */
  accept(table: MirrorTable): void {
    const entry = this.entries.get(sourceTableName(table));
    if (entry?.position === undefined) return;

    const emptyAt = { ...entry.emptyAt };
    for (const part of table.parts)
      if (part.emptyAt !== undefined && !entry.parts.includes(digest(part))) emptyAt[digest(part)] = part.emptyAt;
    this.set(sourceTableName(table), { ...entry, ...factsOf(table), emptyAt });
  }

  /** Resolves when all changes so far are stored. */
  save(): Promise<void> {
    const write = async (): Promise<void> => {
      await this.beforeSave?.();
      if (!this.isDirty) return;
      this.isDirty = false;
      const tables = Array.from(this.entries, ([name, { position, ...entry }]) => ({
        name,
        ...entry,
        ...(position !== undefined && !this.unreplayable.has(name) && { position: String(position) }),
      }));
      const document: Document = { server: this.server, tables };
      try {
        await this.checkpoint.writeDocument("tables", document);
      } catch (error) {
        this.isDirty = true;
        throw error;
      }
    };
    return this.writes.run(write);
  }

  private invalidateNamed(name: string, reason: string | undefined): void {
    const entry = this.entries.get(name);
    if (!entry || entry.position !== undefined) this.set(name, { parts: [], reason });
  }

  private set(name: string, entry: Entry): void {
    this.entries.set(name, entry);
    this.isDirty = true;
  }
}

function factsOf({ parts, versions, unloggedChanges }: MirrorTable): Omit<Entry, "position"> {
  return { parts: parts.map(digest), versions, unloggedChanges };
}

function staleReason({ parts, versions, unloggedChanges }: Entry, table: MirrorTable): string | undefined {
  const added = table.parts.filter((part) => !parts.includes(digest(part)));
  if (table.parts.length - added.length < parts.length || added.some(({ hasData }) => hasData))
    return "its definition has changed";
  if (isRewritten(versions, table.versions)) return "it was altered and rewritten";
  if (unloggedChanges !== table.unloggedChanges) return "it has no replica identity, and rows were updated or deleted";
  return undefined;
}

/** See `TableVersions`. */
export function isRewritten(before: TableVersions | undefined, after: TableVersions | undefined): boolean {
  return before?.storage !== after?.storage && before?.columns !== after?.columns;
}

function digest({ definition }: TablePart): string {
  return hash("sha256", definition, "base64url").slice(0, 8);
}
