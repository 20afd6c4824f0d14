import { hash } from "node:crypto";
import { Mutex, type Session, sessionKey } from "@mqb/sdk";
import { type SourceTable, sourceTableName } from "@mqb/sql";
import type { ChangeCheckpoint } from "./checkpoint.ts";

/** A catalog fact that the copied rows depend on: a column, a partition or the table's identity. */
export interface TablePart {
  readonly definition: string;
  /** Adding this part changes existing rows without change events, as a column with a default does. */
  readonly hasData: boolean;
}

export interface MirrorTable extends SourceTable {
  readonly hasKey: boolean;
  readonly parts: readonly TablePart[];
  readonly versions?: TableVersions;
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
  readonly parts: readonly string[];
  readonly versions?: TableVersions | undefined;
}

interface Document {
  readonly server: string;
  readonly tables: readonly (Omit<Entry, "position"> & { readonly name: string; readonly position?: string })[];
}

const SESSION_KEY = sessionKey<Document>("mirror tables");

/** Records which tables a mirror has copied, and at which log position. */
export class MirrorState {
  /** No state was stored, as on the first start. */
  readonly isNew: boolean;
  private readonly entries = new Map<string, Entry>();
  /** Tables that are stored as incomplete until the stream confirms this position. */
  private readonly unreplayable = new Map<string, bigint>();
  private readonly checkpoint: ChangeCheckpoint | undefined;
  private readonly session: Session;
  private readonly server: string;
  private isDirty = true;
  private readonly writes = new Mutex();

  private constructor(
    checkpoint: ChangeCheckpoint | undefined,
    session: Session,
    server: string,
    stored: Document | undefined,
  ) {
    this.checkpoint = checkpoint;
    this.session = session;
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

  static async load(checkpoint: ChangeCheckpoint | undefined, session: Session, server: string): Promise<MirrorState> {
    const stored = checkpoint ? await checkpoint.readDocument<Document>("tables") : session.get(SESSION_KEY);
    return new MirrorState(checkpoint, session, server, stored);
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

  /** Whether a copy of the table, past or future, includes the change at `position`. */
  includes(table: SourceTable, position: bigint): boolean {
    const copied = this.entries.get(sourceTableName(table))?.position;
    return copied === undefined || position <= copied;
  }

  /** Marks a table as incomplete, so that it is copied from the start. */
  invalidate(table: SourceTable): void {
    this.set(sourceTableName(table), { parts: [] });
  }

  invalidateAll(): void {
    for (const name of this.entries.keys()) this.set(name, { parts: [] });
  }

  complete(table: MirrorTable, position: bigint): void {
    this.set(sourceTableName(table), { position, parts: table.parts.map(digest), versions: table.versions });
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

  /** Compares the catalog with the state, and returns the tables that need a copy. */
  reconcile(tables: readonly MirrorTable[]): MirrorTable[] {
    const listed = new Set(tables.map(sourceTableName));
    for (const [name, { position }] of this.entries)
      if (position !== undefined && !listed.has(name)) this.set(name, { parts: [] });
    return tables.filter((table) => {
      const { position, parts = [], versions } = this.entries.get(sourceTableName(table)) ?? {};
      if (position === undefined) return true;
      const added = table.parts.filter((part) => !parts.includes(digest(part)));
      const isMoved = versions?.storage !== table.versions?.storage;
      const isAltered = versions?.columns !== table.versions?.columns;
      const isStale =
        (isMoved && isAltered) ||
        table.parts.length - added.length < parts.length ||
        added.some(({ hasData }) => hasData);
      if (isStale) this.invalidate(table);
      else if (added.length > 0 || isMoved || isAltered) this.complete(table, position);
      return isStale;
    });
  }

  /** Resolves when all changes so far are stored. */
  save(): Promise<void> {
    const write = async (): Promise<void> => {
      if (!this.isDirty) return;
      this.isDirty = false;
      const tables = Array.from(this.entries, ([name, { position, ...entry }]) => ({
        name,
        ...entry,
        ...(position !== undefined && !this.unreplayable.has(name) && { position: String(position) }),
      }));
      const document: Document = { server: this.server, tables };
      this.session.set(SESSION_KEY, document);
      try {
        await this.checkpoint?.writeDocument("tables", document);
      } catch (error) {
        this.isDirty = true;
        throw error;
      }
    };
    return this.writes.run(write);
  }

  private set(name: string, entry: Entry): void {
    this.entries.set(name, entry);
    this.isDirty = true;
  }
}

function digest({ definition }: TablePart): string {
  return hash("sha256", definition, "base64url").slice(0, 8);
}
