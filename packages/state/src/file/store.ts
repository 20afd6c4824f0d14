import { randomBytes } from "node:crypto";
import { type FileHandle, mkdir, open, realpath, stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { Clock, Logger, StateEntry, StateStore, StateWrite, StoreDefinition, WriteResult } from "@mqb/core/plugin";
import { describeError, isMqbError } from "@mqb/core/plugin";
import { stateErrors } from "../errors.ts";
import { GroupCommit } from "../group-commit.ts";
import { acquireFileLock } from "../lock.ts";
import { appendFrames } from "../log/write.ts";
import { type Entries, formatDocument } from "./document.ts";
import { asState, Draft, type DraftBase } from "./draft.ts";
import { createEntry, type FileEntry, isLive, nextRevision } from "./entry.ts";
import { locateStateFile } from "./location.ts";
import { probeStore } from "./probe.ts";
import { type Content, StateFileReader } from "./reader.ts";
import { encodeRecord, frameOf } from "./record.ts";
import { removeTemporaryFiles, replaceFile, syncDirectory } from "./replace.ts";
import { createLog, type StateLog } from "./state-log.ts";

export const LOCK_WAIT_MS = 10_000;
/** A file with more bytes of keys and values becomes a log. This bounds the cost of rewriting a document. */
const MAX_DOCUMENT_BYTES = 32 * 1024;

/** `file:///path/state.json` or a plain path. A small file is compatible with the checkpoint files of mq-bridge. */
export const fileStore: StoreDefinition = {
  description: "Stores entries in one file, which is JSON up to 32 KiB of entries and an append-only log beyond that",
  durable: true,
  readOnly: true,
  async open(url, { clock, log, baseDir, assertWritable }) {
    const path = locateStateFile(url, baseDir);
    assertWritable?.(path);
    // Every write creates the lock, so even an existing file needs a writable folder.
    assertWritable?.(`${path}.lock`);
    return openFile(path, clock, LOCK_WAIT_MS, log);
  },
  commands: { probe: (url, { baseDir }) => probeStore(locateStateFile(url, baseDir)) },
};

/** Opens a file store. Nothing is created on disk before the first write. */
export async function openFile(
  configuredPath: string,
  clock: Clock,
  lockWaitMs: number = LOCK_WAIT_MS,
  logger?: Logger,
): Promise<StateStore> {
  const store = new FileStore(await realPath(configuredPath), clock, lockWaitMs, logger);
  // Reject an unusable file now.
  await store.getMany([]);
  return store;
}

/** Adds updates to a commit; called with the lock held. */
type Change = (draft: Draft) => void;

/**
 * One file that is shared between handles and processes. Each write catches up with the file under a lock. Calls that
 * arrive during a write are combined into the next one.
 *
 * A small file is a JSON document, which each write replaces. A large one is a log, to which each write appends one frame.
 * The log takes the document's place instead of lying next to it, so copying or deleting the file covers all of the state.
 */
class FileStore implements StateStore {
  readonly hasAtomicWrites = true;
  private readonly path: string;
  private readonly clock: Clock;
  private readonly lockWaitMs: number;
  private readonly logger: Logger | undefined;
  private readonly reader: StateFileReader;
  private readonly changes = new GroupCommit<Change>((changes) => this.withLock(() => this.write(changes)));
  /** The versions that this handle writes to a log are this prefix and a counter. */
  private readonly versionPrefix = randomBytes(6).toString("base64url");
  private versions = 0;
  /** The id of the log whose directory entry is known to be on disk. */
  private syncedLogId: string | undefined;
  private failedCompaction: { readonly log: StateLog; readonly end: number } | undefined;
  private cleaned = false;
  private closed = false;

  constructor(path: string, clock: Clock, lockWaitMs: number, logger: Logger | undefined) {
    this.path = path;
    this.clock = clock;
    this.lockWaitMs = lockWaitMs;
    this.logger = logger;
    this.reader = new StateFileReader(path);
  }

  async getMany(keys: readonly string[]): Promise<readonly (StateEntry | undefined)[]> {
    if (this.closed) throw stateErrors.CLOSED({});
    try {
      return await this.reader.read((content) => {
        const now = this.clock.now();
        return keys.map((key) => {
          const entry = content.type === "log" ? content.log.get(content.file, key) : content.entries.get(key);
          return entry && isLive(entry, now) ? asState(key, entry) : undefined;
        });
      });
    } catch (error) {
      throw isMqbError(error) ? error : stateErrors.IO({ path: this.path, action: "read" }, { cause: error });
    }
  }

  async putMany(
    writes: readonly StateWrite[],
    options?: { readonly atomic?: boolean },
  ): Promise<readonly WriteResult[]> {
    // Copy now: the caller may reuse its buffers.
    const copies = writes.map((write) => ({ ...write, value: Buffer.from(write.value) }));
    let results: readonly WriteResult[] = [];
    await this.change((draft) => {
      results = options?.atomic ? draft.putAll(copies) : copies.map((write) => draft.put(write));
    });
    return results;
  }

  async deleteMany(keys: readonly string[]): Promise<void> {
    await this.change((draft) => {
      for (const key of keys) draft.delete(key);
    });
  }

  async close(): Promise<void> {
    this.closed = true;
    await this.changes.idle();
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

    // Only a log is opened for writing. Replacing a document needs no permission on the file itself.
    const known = this.reader.isLog ? undefined : await this.reader.read((content) => content);
    if (known?.type === "document") return await this.rewrite(known.entries, changes);

    const appendIfLog = async (content: Content): Promise<Content> => {
      if (content.type === "log") await this.append(content.log, content.file, changes);
      return content;
    };
    const content = await this.reader.read(appendIfLog, "r+");
    await (content.type === "log" ? this.compactIfDue() : this.rewrite(content.entries, changes));
  }

  private draft(base: DraftBase, changes: readonly Change[]): Draft["updates"] {
    const draft = new Draft(base, this.clock.now());
    for (const apply of changes) apply(draft);
    return draft.updates;
  }

  /** Replaces a document. Its entries keep their versions if it becomes a log, so that no caller sees a conflict. */
  private async rewrite(stored: Entries, changes: readonly Change[]): Promise<void> {
    const base: DraftBase = {
      get: (key) => stored.get(key),
      createEntry: ({ value, expiresAt }, current) => nextRevision(createEntry(value, expiresAt), current),
    };
    const updates = this.draft(base, changes);
    if (updates.size === 0) return;

    const now = this.clock.now();
    const entries = new Map<string, FileEntry>();
    for (const [key, entry] of new Map([...stored, ...updates]))
      if (entry && isLive(entry, now)) entries.set(key, entry);

    const bytes = entries.entries().reduce((sum, [key, { value }]) => sum + Buffer.byteLength(key) + value.length, 0);
    if (bytes > MAX_DOCUMENT_BYTES) return await createLog(this.path, [Array.from(entries, encodeRecord)]);

    await replaceFile(this.path, formatDocument(entries));
    await this.reader.remember(entries);
  }

  private async append(log: StateLog, file: FileHandle, changes: readonly Change[]): Promise<void> {
    const base: DraftBase = {
      get: (key) => log.get(file, key),
      createEntry: ({ value, expiresAt }) => {
        const version = this.versionPrefix + (this.versions++).toString(36);
        return expiresAt === undefined ? { value, version } : { value, version, expiresAt };
      },
    };
    const updates = this.draft(base, changes);
    if (updates.size === 0) return;

    const { end, hasTornTail, header, salt } = log;
    // The process that created the log may have been killed before it synced the directory.
    if (this.syncedLogId !== header.id) await syncDirectory(dirname(this.path));
    this.syncedLogId = header.id;
    if (hasTornTail) await file.truncate(end);
    await appendFrames(file, [frameOf(Array.from(updates, encodeRecord), salt)], end, true);
  }

  /** The write before it is already on disk, so a failure only postpones the compaction until the log has grown by half. */
  private async compactIfDue(): Promise<void> {
    let log: StateLog | undefined;
    try {
      log = await this.reader.read((content) => (content.type === "log" ? content.log : undefined));
      const failed = this.failedCompaction;
      if (!log || (failed?.log === log && log.end < 1.5 * failed.end)) return;

      if (log.size === 0) await replaceFile(this.path, formatDocument(new Map()));
      else if (log.needsCompaction) await createLog(this.path, this.liveRecords(log));
    } catch (error) {
      this.failedCompaction = log && { log, end: log.end };
      this.logger?.warn(`the state file ${this.path} could not be compacted: ${describeError(error)}`);
    }
  }

  /** Closes the old file before it is replaced, as Windows requires. */
  private async *liveRecords(log: StateLog): AsyncGenerator<Buffer[]> {
    const file = await open(this.path, "r");
    try {
      yield* log.liveRecords(file, this.clock.now());

      // Do not bring back a file that a user has deleted or replaced in the meantime.
      const [read, current] = await Promise.all([file.stat({ bigint: true }), stat(this.path, { bigint: true })]);
      if (read.ino !== current.ino) throw new Error("it was replaced by another file");
    } finally {
      await file.close();
    }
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
