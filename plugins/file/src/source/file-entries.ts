import { type StateStore, type StateWrite, tryParseJson } from "@mqb/sdk";
import * as z from "zod";
import { type FilePosition, fileSchema, isSameFilePosition } from "./follow/position.ts";

const FIRST_READ_SLOTS = 256;
const EMPTY = new Uint8Array();

const entrySchema = z.object({ file: fileSchema.optional(), next: z.int().min(1).optional() });

/** What the store has under a slot's key. */
type Entry = z.output<typeof entrySchema>;

/** The files in reading order, and the slot of each. */
interface Layout {
  readonly files: readonly FilePosition[];
  readonly slots: readonly number[];
}

/**
 * Stores the files of a position as one entry each, so that a save writes only those that changed.
 *
 * The entries have the keys `<checkpoint>/<slot>` and form a linked list in reading order, which starts at slot 0. Inserting or
 * removing a file therefore changes only its predecessor. A slot that is no longer used is emptied and reused, so the
 * keys have no gaps and can be found although a store cannot list them.
 */
export class FileEntries {
  private readonly key: string;
  private readonly open: () => Promise<StateStore>;
  private opening: Promise<StateStore> | undefined;
  /** Undefined unless the content of the store is known. */
  private stored: Layout | undefined;
  /** The writes that join the next write of the checkpoint. */
  private pending: readonly StateWrite[] = [];

  /** @param key That of the checkpoint. */
  constructor(key: string, open: () => Promise<StateStore>) {
    this.key = key;
    this.open = open;
  }

  /**
   * Returns the store for the checkpoint, which closes it. Entries are written atomically with the checkpoint's record, so a crash
   * cannot separate them, and a process that has lost the lease changes neither.
   */
  async checkpointStore(): Promise<StateStore> {
    const store = await this.store();
    return {
      getMany: (keys) => store.getMany(keys),
      putMany: async (writes) => {
        const { pending } = this;
        if (pending.length === 0 || writes[0]?.key !== this.key) return await store.putMany(writes);
        return (await store.putMany([...writes, ...pending], { atomic: true })).slice(0, writes.length);
      },
      deleteMany: (keys) => store.deleteMany(keys),
      close: () => store.close(),
    };
  }

  /** Returns the files in reading order, or undefined if the list is damaged. */
  async load(): Promise<FilePosition[] | undefined> {
    const values = await this.readSlots();
    const files: FilePosition[] = [];
    const slots: number[] = [];
    const entryAt = (slot: number): Entry | undefined =>
      entrySchema.safeParse(tryParseJson(Buffer.from(values[slot] ?? EMPTY).toString())).data;

    let entry = entryAt(0);
    while (entry?.next !== undefined) {
      slots.push(entry.next);
      entry = entryAt(entry.next);
      const isCycle = slots.length >= values.length;
      if (!entry?.file || isCycle) return undefined;
      files.push(entry.file);
    }
    if (!entry) return undefined;

    this.stored = { files: [...files], slots };
    return files;
  }

  /**
   * @param files A file that has not changed should be the same object as in the last call.
   * @param writeCheckpoint Writes the checkpoint's record to `checkpointStore`.
   */
  async save(files: readonly FilePosition[], writeCheckpoint: () => Promise<void>): Promise<void> {
    const { stored } = this;
    const layout = { files, slots: assignSlots(files, stored ?? { files: [], slots: [] }) };
    this.pending = changedEntries(layout, stored).map(([slot, entry]) => ({
      key: this.keyOf(slot),
      value: entry ? Buffer.from(JSON.stringify(entry)) : EMPTY,
    }));

    // A write that fails may have been applied, so the next one repeats every entry.
    this.stored = undefined;
    try {
      await writeCheckpoint();
      this.stored = layout;
    } finally {
      this.pending = [];
    }
  }

  /** Deletes the entries. Call it after the checkpoint has stopped referring to them. */
  async clear(): Promise<void> {
    const keys = (await this.readSlots()).map((_, slot) => this.keyOf(slot));
    if (keys.length > 0) await (await this.store()).deleteMany(keys);
    this.stored = undefined;
  }

  /** Reads all slots with one call, so that they are consistent even while another process writes. */
  private async readSlots(): Promise<Uint8Array[]> {
    const store = await this.store();
    for (let count = FIRST_READ_SLOTS; ; count *= 4) {
      const found = await store.getMany(Array.from({ length: count }, (_, slot) => this.keyOf(slot)));
      if (found.at(-1)) continue;
      return found.slice(0, found.findLastIndex(Boolean) + 1).map((entry) => entry?.value ?? EMPTY);
    }
  }

  private keyOf(slot: number): string {
    return `${this.key}/${slot}`;
  }

  private store(): Promise<StateStore> {
    return (this.opening ??= this.open());
  }
}

/** Returns the slot of each file, which it keeps as long as its inode. The result is `stored.slots` itself in the usual case, in which files have only advanced. */
function assignSlots(files: readonly FilePosition[], stored: Layout): readonly number[] {
  const isInPlace = (file: FilePosition, index: number): boolean =>
    file === stored.files[index] || file.inode === stored.files[index]!.inode;
  if (files.length === stored.files.length && files.every(isInPlace)) return stored.slots;

  const known = new Map(stored.files.map((file, index) => [file.inode, stored.slots[index]!]));
  const used = new Set<number>();
  const kept = files.map((file) => {
    const slot = known.get(file.inode);
    if (slot === undefined || used.has(slot)) return undefined;
    used.add(slot);
    return slot;
  });

  let lastFree = 0;
  const nextFree = (): number => {
    do lastFree += 1;
    while (used.has(lastFree));
    return lastFree;
  };
  return kept.map((slot) => slot ?? nextFree());
}

/** Returns the entries to write, by slot. Undefined empties a slot. */
function changedEntries(layout: Layout, stored: Layout | undefined): [number, Entry | undefined][] {
  const { files, slots } = layout;
  if (slots === stored?.slots) {
    const changed: [number, Entry][] = [];
    for (let index = 0; index < files.length; index++) {
      const file = files[index];
      if (!isSameFilePosition(file, stored.files[index]))
        changed.push([slots[index]!, { file, next: slots[index + 1] }]);
    }
    return changed;
  }

  const [before, after] = [stored ? entriesOf(stored) : new Map<number, Entry>(), entriesOf(layout)];
  const isChanged = ([slot, { file, next }]: [number, Entry]): boolean => {
    const old = before.get(slot);
    return !old || old.next !== next || !isSameFilePosition(old.file, file);
  };
  const emptied = before.keys().filter((slot) => !after.has(slot));
  return [...after.entries().filter(isChanged), ...emptied.map((slot): [number, undefined] => [slot, undefined])];
}

function entriesOf({ files, slots }: Layout): Map<number, Entry> {
  const entries = new Map<number, Entry>([[0, { next: slots[0] }]]);
  for (const [index, file] of files.entries()) entries.set(slots[index]!, { file, next: slots[index + 1] });
  return entries;
}
