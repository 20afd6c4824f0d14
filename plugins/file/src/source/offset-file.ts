import { constants } from "node:fs";
import { access, readFile, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { type Logger, StoredFormat } from "@mqb/sdk";
import { PRIVATE_MODES, storeErrors } from "@mqb/sdk/unstable";
import { GroupCommit, replaceFile } from "@mqb/state";
import { fileErrors, reasonOf, systemCodeOf } from "../errors.ts";
import { close, open, sync, write } from "../fs-calls.ts";
import type { FileIdentity, Predecessor } from "./identity.ts";

/** Covers both files. It is stored in the second, because mq-bridge reads the first. */
const FORMAT = new StoredFormat(1);

export interface StoredPosition {
  readonly offset: number;
  /** The file that the offset refers to; undefined if another program stored the offset. */
  readonly identity: FileIdentity | undefined;
  /** The bytes before the offset are known to have changed. */
  readonly isRewritten?: boolean;
}

export interface PendingPosition {
  readonly offset: number;
  /** Undefined if the file does not exist yet. */
  readonly file: { readonly identity: FileIdentity; readonly predecessors?: readonly Predecessor[] } | undefined;
}

export function storedIdentity({ identity, predecessors }: NonNullable<PendingPosition["file"]>): FileIdentity {
  return predecessors?.length ? { ...identity, predecessors } : identity;
}

/**
 * The position of a group. `<path>.<group>.offset` contains 20 decimal digits, overwritten with one write, as in
 * mq-bridge. `<path>.<group>.offset.id` identifies the file that the offset refers to.
 */
export class OffsetFile {
  private readonly path: string;
  private readonly idPath: string;
  private readonly log: Logger | undefined;

  private fd: number | undefined;
  /** The serialized identity on disk. */
  private stored: string | undefined;
  /** The file of the last stored position. */
  private file: PendingPosition["file"];
  private readonly positions = new GroupCommit<PendingPosition>((positions) =>
    this.write(positions.at(-1)!).catch((cause: unknown) => {
      throw fileErrors.WRITE_FAILED({ path: this.path, reason: reasonOf(cause) }, { cause });
    }),
  );

  constructor(path: string, log?: Logger) {
    this.log = log;
    this.path = path;
    this.idPath = `${path}.id`;
  }

  /**
   * Checks, without writing, that positions can be stored; otherwise every reconnect would redeliver the whole file.
   * Rejects with a `config` error.
   */
  async checkUsable(): Promise<void> {
    for (const path of [this.path, this.idPath]) {
      try {
        if ((await stat(path)).isDirectory()) throw new Error("it is a directory");
        await access(path, constants.R_OK | constants.W_OK);
      } catch (cause) {
        if (systemCodeOf(cause) !== "ENOENT") throw unusable(path, cause);
      }
    }
    try {
      await access(dirname(this.path), constants.W_OK | constants.X_OK);
    } catch (cause) {
      throw unusable(this.path, cause);
    }
  }

  /** Returns the stored position, or undefined if it is missing. Rejects with one of `storeErrors`. */
  async load(): Promise<StoredPosition | undefined> {
    const text = await readIfExists(this.path);
    this.stored = await readIfExists(this.idPath);
    if (this.stored !== undefined) FORMAT.parse(`the position file ${this.idPath}`, this.stored, ["ino", "head"]);

    if (text === undefined) return undefined;
    // mq-bridge leaves an empty file until its first ack, and writes no identity.
    if (text === "" && this.stored === undefined) {
      this.log?.warn(`${this.path} is empty, so the group starts without a position`);
      return undefined;
    }
    // Fewer than 20 digits with leading zeros are the rest of a truncated file.
    if (!/^(?:\d{20}|0|[1-9]\d{0,18})$/.test(text.trim()))
      throw storeErrors.HEADER_LOST({ store: `the position file ${this.path}` });
    return { offset: Number(text), identity: parseIdentity(this.stored) };
  }

  /** Stores a position. Calls during a write are coalesced into the next one. Rejects with a coded error. */
  store(offset: number, file: PendingPosition["file"]): Promise<void> {
    return this.positions.add({ offset, file });
  }

  /** Syncs and closes the file. */
  async close(): Promise<void> {
    await this.positions.idle();
    if (this.fd === undefined) return;
    const fd = this.fd;
    this.fd = undefined;
    try {
      await sync(fd);
    } finally {
      await close(fd);
    }
  }

  private async write({ offset, file }: PendingPosition): Promise<void> {
    if (!file) return this.writeOffset(offset);

    const identity = FORMAT.stringify(storedIdentity(file));
    if (identity !== this.stored) {
      // A crash between these steps leaves offset 0, so either file is read from its start.
      if (file !== this.file) await this.writeOffset(0);
      await replaceFile(this.idPath, identity, PRIVATE_MODES.file);
      this.stored = identity;
    }
    this.file = file;
    await this.writeOffset(offset);
  }

  private async writeOffset(offset: number): Promise<void> {
    const digits = Buffer.from(offset.toString().padStart(20, "0"));
    if (this.fd === undefined) {
      const hasFullLength = (await readIfExists(this.path))?.length === digits.length;
      if (!hasFullLength) await replaceFile(this.path, digits.toString(), PRIVATE_MODES.file);
      this.fd = await open(this.path, constants.O_RDWR);
    }
    const count = await write(this.fd, [digits], 0);
    if (count < digits.length) throw new Error(`only ${count} of ${digits.length} digits were written`);
  }
}

async function readIfExists(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    if (systemCodeOf(cause) === "ENOENT") return undefined;
    throw fileErrors.NOT_READABLE({ path, reason: reasonOf(cause) }, { cause });
  }
}

function unusable(path: string, cause: unknown): Error {
  const hint =
    "the position of the group is stored next to the input file, so this user needs write permission for that directory";
  return fileErrors.NOT_WRITABLE({ path, reason: reasonOf(cause) }, { cause, hint });
}

export function parseIdentity(text: string | undefined): FileIdentity | undefined {
  if (text === undefined) return undefined;
  try {
    const value = JSON.parse(text) as Partial<FileIdentity> | null;
    const head = value?.head;
    const usable =
      typeof value?.ino === "string" && typeof head?.length === "number" && typeof head.sha256 === "string";
    return usable ? (value as FileIdentity) : undefined;
  } catch {
    return undefined;
  }
}
