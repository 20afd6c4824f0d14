import { constants } from "node:fs";
import { access, readFile, stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { Logger } from "@mqb/sdk";
import { PRIVATE_MODES, storeErrors } from "@mqb/sdk/unstable";
import { replaceFile } from "@mqb/state";
import { fileErrors, reasonOf, systemCodeOf } from "../errors.ts";
import { close, open, sync, write } from "../fs-calls.ts";
import { currentFile, POSITION_FORMAT, type Position, parsePosition } from "./follow/position.ts";
import { type Identity, parseIdentity } from "./migrate/identity.ts";
import type { PositionStore, StartPosition } from "./position-store.ts";

/**
 * The position of a group. `<path>.<group>.offset` has the offset in the current file as 20 decimal digits, overwritten with
 * one write, as in mq-bridge. `<path>.<group>.offset.id` lists the files. Replacing that takes longer, so it is not written
 * while only the current offset advances, and the digits take precedence. The list has the version of both files, because
 * mq-bridge reads the digits.
 */
export class OffsetFile implements PositionStore {
  private readonly path: string;
  private readonly idPath: string;
  private readonly log: Logger | undefined;

  private fd: number | undefined;
  /** The list on disk, and the latest one if that differs only in the progress of the current file. */
  private written: Position | undefined;
  private unwritten: Position | undefined;

  constructor(path: string, log?: Logger) {
    this.log = log;
    this.path = path;
    this.idPath = `${path}.id`;
  }

  /**
   * Checks, without writing, that positions can be stored; otherwise every reconnect would redeliver the whole file.
   * Rejects with a `config` error.
   */
  private async checkUsable(): Promise<void> {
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

  async load(): Promise<StartPosition | undefined> {
    await this.checkUsable();
    return await this.read();
  }

  /** Returns the stored position, or undefined if it is missing. Rejects with one of `storeErrors`. */
  async read(): Promise<StartPosition | undefined> {
    const text = await readIfExists(this.path);
    const position = await this.readList();

    if (text === undefined) return undefined;
    // mq-bridge leaves an empty file until its first ack, and writes no list.
    if (text === "" && !position) {
      this.log?.warn(`${this.path} is empty, so the group starts without a position`);
      return undefined;
    }
    // Fewer than 20 digits with leading zeros are the rest of a truncated file.
    if (!/^(?:\d{20}|0|[1-9]\d{0,18})$/.test(text.trim()))
      throw storeErrors.HEADER_LOST({ store: `the position file ${this.path}` });

    const offset = Number(text);
    if (position && "ino" in position) return { offset, identity: position };

    const current = position && currentFile(position);
    if (!current) return position && offset === 0 ? position : { offset };
    if (current.offset !== offset)
      Object.assign(current, { offset, records: undefined, version: undefined, lastRecordAt: undefined });
    return position;
  }

  async save(position: Position): Promise<void> {
    try {
      const isOtherFile = this.written && currentFile(this.written)?.inode !== currentFile(position)?.inode;
      const hasOtherList = !this.written || outlineOf(this.written) !== outlineOf(position);
      // A crash between these steps leaves offset 0, so either file is read from its start.
      if (isOtherFile || (currentFile(position)?.offset ?? 0) === 0) await this.writeOffset(0);
      if (hasOtherList) await this.writeList(position);
      else this.unwritten = position;
      await this.writeOffset(currentFile(position)?.offset ?? 0);
    } catch (cause) {
      throw fileErrors.WRITE_FAILED({ path: this.path, reason: reasonOf(cause) }, { cause });
    }
  }

  /** Syncs and closes the files. */
  async close(): Promise<void> {
    if (this.fd === undefined) return;
    const fd = this.fd;
    this.fd = undefined;
    try {
      await sync(fd);
      if (this.unwritten) await this.writeList(this.unwritten);
    } finally {
      await close(fd);
    }
  }

  private async readList(): Promise<Position | Identity | undefined> {
    const store = `the position file ${this.idPath}`;
    const text = await readIfExists(this.idPath);
    if (text === undefined) return undefined;

    POSITION_FORMAT.parse(store, text);
    const position = parsePosition(text);
    const list = position ?? parseIdentity(text);
    if (!list) throw storeErrors.HEADER_LOST({ store });

    this.written = structuredClone(position);
    return list;
  }

  private async writeList(position: Position): Promise<void> {
    await replaceFile(this.idPath, POSITION_FORMAT.stringify(position), PRIVATE_MODES.file);
    this.written = position;
    this.unwritten = undefined;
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

/** Serializes a position without the progress of its current file, except for the checksum of that file's first bytes. */
function outlineOf(position: Position): string {
  const current = currentFile(position);
  const others = position.files.filter((file) => file !== current);
  return JSON.stringify([others, current?.inode, current?.checksum.head, current?.lastRecordAt]);
}
