import type { BigIntStats } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";
import { isMqbError } from "@mqb/core/plugin";
import { Mutex } from "@mqb/sdk";
import { stateErrors } from "../errors.ts";
import { readRange } from "../log/scan.ts";
import { type Entries, parseDocument } from "./document.ts";
import { HEADER_SIZE, type LogHeader, parseHeader } from "./log-header.ts";
import { StateLog } from "./state-log.ts";

/** The current content of a state file. A missing file is an empty document. */
export type Content =
  | { readonly type: "document"; readonly entries: Entries }
  | { readonly type: "log"; readonly log: StateLog; readonly file: FileHandle };

/**
 * Reads a state file without a lock, and caches what it has parsed. It opens the file for each call, so it notices at once
 * when the file is deleted or replaced.
 */
export class StateFileReader {
  private readonly path: string;
  private readonly mutex = new Mutex();
  private cached: StateLog | { readonly entries: Entries; readonly fingerprint: string } | undefined;

  constructor(path: string) {
    this.path = path;
  }

  /** Whether the file was a log at the last call. */
  get isLog(): boolean {
    return this.cached instanceof StateLog;
  }

  /**
   * Calls `use` with the current content. It changes at the next call, so `use` must look up its keys before it awaits anything.
   * @param flags How to open the file, which stays open until `use` has settled.
   */
  async read<T>(use: (content: Content) => T | Promise<T>, flags: "r" | "r+" = "r"): Promise<T> {
    let file: FileHandle | undefined;
    try {
      // The object keeps the mutex from waiting for the result, which may include an fsync.
      const { result } = await this.mutex.run(async () => {
        file = await openIfExists(this.path, flags);
        return { result: use(await this.refresh(file)) };
      });
      return await result;
    } finally {
      await file?.close();
    }
  }

  /** Notes the entries of a document that was just written, which saves parsing it. The caller must hold the lock. */
  async remember(entries: Entries): Promise<void> {
    await this.mutex.run(async () => {
      this.cached = { entries, fingerprint: fingerprintOf(await stat(this.path, { bigint: true })) };
    });
  }

  private async refresh(file: FileHandle | undefined): Promise<Content> {
    const { cached, path } = this;
    // After an error, the cache may be half updated.
    this.cached = undefined;
    if (!file) return { type: "document", entries: new Map() };

    const stats = await file.stat({ bigint: true });
    const fingerprint = fingerprintOf(stats);
    if (cached && "fingerprint" in cached && cached.fingerprint === fingerprint) {
      this.cached = cached;
      return { type: "document", entries: cached.entries };
    }

    const header = parseHeader(await readRange(file, { from: 0, to: HEADER_SIZE }), path);
    if (header) {
      const known = cached instanceof StateLog && cached.header.id === header.id ? cached : undefined;
      this.cached = await this.readLog(file, header, Number(stats.size), known);
      return { type: "log", log: this.cached, file };
    }

    const entries = parseDocument(await file.readFile("utf8"), path);
    this.cached = { entries, fingerprint };
    return { type: "document", entries };
  }

  private async readLog(file: FileHandle, header: LogHeader, size: number, known?: StateLog): Promise<StateLog> {
    const log = known && (await known.isPrefixOf(file, size)) ? known : new StateLog(this.path, header);
    try {
      await log.catchUp(file, size);
    } catch (error) {
      if (!isMqbError(error) || error.code !== stateErrors.CORRUPT.code) throw error;
      // Look again, because the file seems damaged to a read that overlaps the replacement of a torn write.
      await log.catchUp(file, Math.max(log.end, (await file.stat()).size));
    }
    return log;
  }
}

/** Changes whenever the file is replaced or written to. */
function fingerprintOf({ ino, mtimeNs, size }: BigIntStats): string {
  return `${ino} ${mtimeNs} ${size}`;
}

async function openIfExists(path: string, flags: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, flags);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
