import type { ChangeCheckpoint } from "@mqb/cdc";
import { Mutex } from "@mqb/sdk";
import type { SourceTable } from "@mqb/sql/unstable";
import type { Cascade } from "../decode/foreign-keys.ts";

interface Facts {
  /** A foreign key action that exists, or existed before `until`. */
  readonly cascade: Cascade;
  /** An XA transaction that was prepared at `position`, and ended at `until`. */
  readonly prepared: { readonly xid: string; readonly position: bigint; readonly tables: readonly SourceTable[] };
  /** The copy of this table without a key may already have the changes up to `until`. */
  readonly inexact: SourceTable;
  /** A statement wrote this table, and its side effects were judged by the catalog as of `until`. */
  readonly written: SourceTable;
}

type Kind = keyof Facts;

export interface Entry<K extends Kind> {
  readonly kind: K;
  readonly fact: Facts[K];
  /** The last log position that the fact is needed for. */
  readonly until?: bigint | undefined;
}

/**
 * The facts that a mirror needs to interpret the log and that the current catalog does not provide. They are stored
 * before the position, so that a restart knows them.
 *
 * Invariants: a fact has one entry, which is replaced and never modified. An entry is removed only when no stream can
 * start before its `until`.
 */
export class History {
  private readonly checkpoint: ChangeCheckpoint;
  private readonly entries = new Map<string, Entry<Kind>>();
  private readonly byKind = new Map<Kind, readonly Entry<Kind>[]>();
  private readonly writes = new Mutex();
  private isDirty = false;

  private constructor(checkpoint: ChangeCheckpoint) {
    this.checkpoint = checkpoint;
  }

  static async load(checkpoint: ChangeCheckpoint): Promise<History> {
    const history = new History(checkpoint);
    for (const text of (await checkpoint.readDocument<string[]>("history")) ?? []) {
      const { kind, fact, until } = parse(text);
      history.set(kind, fact, until);
    }
    history.isDirty = false;
    return history;
  }

  /** Returns the same array until an entry changes. */
  list<K extends Kind>(kind: K): readonly Entry<K>[] {
    let list = this.byKind.get(kind);
    if (!list) {
      list = [...this.entries.values()].filter((entry) => entry.kind === kind);
      this.byKind.set(kind, list);
    }
    return list as readonly Entry<K>[];
  }

  set<K extends Kind>(kind: K, fact: Facts[K], until?: bigint): void {
    const key = stringify({ kind, fact });
    const previous = this.entries.get(key);
    this.entries.set(key, { kind, fact, until });
    this.byKind.delete(kind);
    this.isDirty ||= !previous || previous.until !== until;
  }

  /** Removes the entries that a stream from `position` does not need, or all entries. */
  prune(position?: bigint): void {
    for (const [key, { kind, until }] of this.entries) {
      if (position !== undefined && (until === undefined || until > position)) continue;
      this.entries.delete(key);
      this.byKind.delete(kind);
      this.isDirty = true;
    }
  }

  /** Resolves when all changes so far are stored. */
  save(): Promise<void> {
    return this.writes.run(async () => {
      if (!this.isDirty) return;
      this.isDirty = false;
      try {
        await this.checkpoint.writeDocument("history", Array.from(this.entries.values(), stringify));
      } catch (error) {
        this.isDirty = true;
        throw error;
      }
    });
  }
}

function stringify(entry: Entry<Kind>): string {
  return JSON.stringify(entry, (_, value: unknown) => (typeof value === "bigint" ? String(value) : value));
}

function parse(text: string): Entry<Kind> {
  return JSON.parse(text, (key, value: unknown) =>
    key === "position" || key === "until" ? BigInt(value as string) : value,
  );
}
