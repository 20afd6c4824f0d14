import { mkdir, readFile, realpath, stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { Clock, StateEntry, StateStore, StateWrite, StoreDefinition, WriteResult } from "@mqb/core/plugin";
import { isMqbError } from "@mqb/core/plugin";
import { conflictWith, isAllowed } from "../conditions.ts";
import { stateErrors } from "../errors.ts";
import { GroupCommit } from "../group-commit.ts";
import { acquireFileLock } from "../lock.ts";
import { type Entries, formatDocument, parseDocument } from "./document.ts";
import { createEntry, type FileEntry, nextRevision } from "./entry.ts";
import { locateStateFile } from "./location.ts";
import { probeStore } from "./probe.ts";
import { removeTemporaryFiles, replaceFile } from "./replace.ts";

/** `file:///path/state.json` or a plain path. Compatible with the checkpoint files of mq-bridge. */
export const fileStore: StoreDefinition = {
  description: "Stores entries in one JSON file, which every write replaces atomically; suitable for a few entries",
  durable: true,
  readOnly: true,
  async open(url, { clock, baseDir, assertWritable }) {
    const path = locateStateFile(url, baseDir);
    assertWritable?.(path);
    // Every write creates the lock, so even an existing file needs a writable folder.
    assertWritable?.(`${path}.lock`);
    return openFile(path, clock);
  },
  commands: { probe: (url, { baseDir }) => probeStore(locateStateFile(url, baseDir)) },
};

/** Opens a file store. Nothing is created on disk before the first write. */
export async function openFile(configuredPath: string, clock: Clock, lockWaitMs = 10_000): Promise<StateStore> {
  const path = await realPath(configuredPath);
  const store = new FileStore(path, clock, lockWaitMs);
  await store.load();
  return store;
}

/** Cached file content; `fingerprint` detects a change on disk. */
interface Snapshot {
  readonly entries: Entries;
  readonly fingerprint: string;
}

const ABSENT = "absent";

/** Changes the entries; called with the lock held. Returns whether it changed any. */
type Change = (entries: Map<string, FileEntry>) => boolean;

/**
 * A JSON file shared between handles and processes. Each write reloads the file under a lock. Calls that arrive during
 * a write are combined into the next one.
 */
class FileStore implements StateStore {
  readonly hasAtomicWrites = true;
  private readonly path: string;
  private readonly clock: Clock;
  private readonly lockWaitMs: number;
  private snapshot: Snapshot = { entries: new Map(), fingerprint: ABSENT };
  private readonly changes = new GroupCommit<Change>((changes) => this.withLock(() => this.write(changes)));
  private cleaned = false;
  private closed = false;

  constructor(path: string, clock: Clock, lockWaitMs: number) {
    this.path = path;
    this.clock = clock;
    this.lockWaitMs = lockWaitMs;
  }

  async getMany(keys: readonly string[]): Promise<readonly (StateEntry | undefined)[]> {
    if (this.closed) throw stateErrors.CLOSED({});
    const { entries } = await this.load();
    return keys.map((key) => {
      const entry = this.live(entries.get(key));
      return entry && asState(key, entry);
    });
  }

  async putMany(
    writes: readonly StateWrite[],
    options?: { readonly atomic?: boolean },
  ): Promise<readonly WriteResult[]> {
    // Copy now: the caller may reuse its buffers.
    const prepared = writes.map(({ value, expiresAt }) => createEntry(value, expiresAt));
    let results: readonly WriteResult[] = [];
    await this.change((entries) => {
      const now = this.clock.now();
      const currentOf = ({ key }: StateWrite) => {
        const entry = this.live(entries.get(key), now);
        return entry && asState(key, entry);
      };
      const isRejected = options?.atomic && !writes.every((write) => isAllowed(write, currentOf(write)));
      results = writes.map((write, i) =>
        isRejected ? conflictWith(currentOf(write)) : this.put(entries, write, prepared[i]!, now),
      );
      return results.some((result) => result.type === "written");
    });
    return results;
  }

  async deleteMany(keys: readonly string[]): Promise<void> {
    await this.change((entries) => keys.map((key) => entries.delete(key)).includes(true));
  }

  async close(): Promise<void> {
    this.closed = true;
    await this.changes.idle();
  }

  /** Returns the current content, rereading the file only if it changed. */
  async load(): Promise<Snapshot> {
    try {
      const fingerprint = await fingerprintOf(this.path);
      if (fingerprint === this.snapshot.fingerprint) return this.snapshot;
      const entries = fingerprint === ABSENT ? new Map() : parseDocument(await readFile(this.path, "utf8"), this.path);
      // If the file was replaced after the stat, the next call rereads it.
      this.snapshot = { entries, fingerprint };
      return this.snapshot;
    } catch (error) {
      throw isMqbError(error) ? error : stateErrors.IO({ path: this.path, action: "read" }, { cause: error });
    }
  }

  private change(apply: Change): Promise<void> {
    return this.closed ? Promise.reject(stateErrors.CLOSED({})) : this.changes.add(apply);
  }

  private async withLock(write: () => Promise<void>): Promise<void> {
    try {
      await mkdir(dirname(this.path), { recursive: true, mode: 0o700 });
      const lock = await acquireFileLock(this.path, this.lockWaitMs);
      if ("holder" in lock) throw stateErrors.LOCKED({ path: this.path, holder: lock.holder });
      try {
        await write();
      } finally {
        await lock.release();
      }
    } catch (error) {
      throw isMqbError(error) ? error : stateErrors.IO({ path: this.path, action: "written" }, { cause: error });
    }
  }

  private async write(changes: readonly Change[]): Promise<void> {
    if (!this.cleaned) await removeTemporaryFiles(this.path);
    this.cleaned = true;
    const entries = new Map((await this.load()).entries);
    const changed = changes.map((apply) => apply(entries)).includes(true);
    if (!changed) return;
    for (const [key, entry] of entries) if (!this.live(entry)) entries.delete(key);
    await replaceFile(this.path, formatDocument(entries));
    this.snapshot = { entries, fingerprint: await fingerprintOf(this.path) };
  }

  private put(entries: Map<string, FileEntry>, write: StateWrite, prepared: FileEntry, now: number): WriteResult {
    const { key } = write;
    const current = this.live(entries.get(key), now);
    if (!isAllowed(write, current)) return conflictWith(current && asState(key, current));
    const entry = nextRevision(prepared, current);
    entries.set(key, entry);
    return { type: "written", version: entry.version };
  }

  private live(entry: FileEntry | undefined, now = this.clock.now()): FileEntry | undefined {
    return entry?.expiresAt !== undefined && entry.expiresAt <= now ? undefined : entry;
  }
}

function asState(key: string, { value, version, expiresAt }: FileEntry): StateEntry {
  return expiresAt === undefined ? { key, value, version } : { key, value, version, expiresAt };
}

/** Changes whenever the file is replaced or written to. */
async function fingerprintOf(path: string): Promise<string> {
  try {
    const { ino, mtimeNs, size } = await stat(path, { bigint: true });
    return `${ino} ${mtimeNs} ${size}`;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return ABSENT;
    throw error;
  }
}

/** Resolves symlinks so that a write replaces the target, not the link. */
async function realPath(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch {
    return path;
  }
}
