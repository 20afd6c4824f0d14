import { constants } from "node:fs";
import { realpath } from "node:fs/promises";
import { dirname } from "node:path";
import type { Compressor } from "@mqb/codecs";
import { createEncoder, JSON_ARRAY, openPacker } from "@mqb/formats";
import {
  type Clock,
  encodeUntilFailure,
  errors,
  Mutex,
  type OpenContext,
  once,
  type Publisher,
  sessionKey,
} from "@mqb/sdk";
import { fileModes } from "@mqb/sdk/unstable";
import { type FileConfig, recordSettings } from "../config.ts";
import { fileErrors, reasonOf, settingsConflictError } from "../errors.ts";
import { close, fstat, open, readAt, truncate, write } from "../fs-calls.ts";
import { lockOutput, type OutputLock } from "../paths.ts";
import { compressChunks, outcomesOf } from "./encode.ts";
import { openStreamTarget } from "./stream-publisher.ts";
import { SharedSync, SyncPolicy } from "./sync.ts";

const IS_ARRAY_OPEN = sessionKey("JSON array is open");
const COMMA = Buffer.from(",");
/** How much of the end of an existing file is searched for the closing bracket. */
const SEARCH_BYTES = 4096;

interface ArrayTarget {
  /** Appends comma-separated items. Without items, only creates the array if it does not exist. */
  append(items: Buffer | undefined): Promise<void>;
  close(): Promise<void>;
}

/** Opens a sink that collects all payloads in one JSON array. */
export async function openJsonArrayPublisher(
  config: FileConfig,
  path: string,
  isStream: boolean,
  context: OpenContext,
): Promise<Publisher> {
  const { packing, delimiter } = recordSettings(config, context);
  const target = await (isStream ? openStream : openFile)(config, path, await openPacker(packing), context);
  const encoder = createEncoder("json_array", delimiter);
  let hasSent = false;
  let closed = false;
  return {
    async send(batch) {
      if (closed) throw errors.CLOSED({ target: config.path });
      hasSent = true;
      const { chunks, rejected } = encodeUntilFailure(batch, context, config.path, (part) => encoder.encode(part));
      if (chunks.length > 0) await target.append(chunks[1]);
      return outcomesOf(batch, rejected, context.drain !== undefined);
    },
    close: once(async () => {
      closed = true;
      try {
        if (!hasSent && context.closing()?.reason === "end") await target.append(undefined);
      } finally {
        await target.close();
      }
    }),
    status: () => ({ healthy: !closed, target: config.path }),
  };
}

/** A stream gets its closing bracket when the route ends. */
async function openStream(
  config: FileConfig,
  path: string,
  compressor: Compressor | undefined,
  context: OpenContext,
): Promise<ArrayTarget> {
  const target = await openStreamTarget(config, path, context);
  const { session } = context;
  const writeChunks = async (...chunks: Buffer[]) => target.write(await compressChunks(chunks, compressor));
  return {
    async append(items) {
      const isOpen = session.has(IS_ARRAY_OPEN);
      if (items) await writeChunks(isOpen ? COMMA : JSON_ARRAY.head, items);
      else if (!isOpen) await writeChunks(JSON_ARRAY.head);
      session.set(IS_ARRAY_OPEN, true);
    },
    async close() {
      try {
        if (session.has(IS_ARRAY_OPEN) && context.closing()?.reason !== "reconnect") await writeChunks(JSON_ARRAY.tail);
      } finally {
        await target.close();
      }
    },
  };
}

/** Outputs of one bridge that name the same file share it. */
async function openFile(
  config: FileConfig,
  configured: string,
  compressor: Compressor | undefined,
  context: OpenContext,
): Promise<ArrayTarget> {
  const path = await realpath(configured).catch(() => configured);
  const modes = fileModes(context);
  const create = async () =>
    new ArrayFile(config, path, compressor, await lockOutput(path, config.path, modes), modes.file, context.clock);
  const { value: file, release } = await context.share(`file:json:${path}`, create, (opened) => opened.close());
  if (file.compression !== config.compression) {
    await release();
    throw settingsConflictError(config.path);
  }

  const syncs = new SyncPolicy(config, context, file.syncs);
  return {
    append: (items) => file.append(items).then(() => syncs.written()),
    async close() {
      try {
        await syncs.close();
      } finally {
        await release();
      }
    },
  };
}

/**
 * Each write replaces the closing bracket with new items and another bracket, so the file is valid JSON after every
 * batch. In a compressed file, both brackets are members of their own.
 */
class ArrayFile {
  readonly syncs: SharedSync;
  readonly compression: FileConfig["compression"];
  private readonly name: string;
  private readonly path: string;
  private readonly compressor: Compressor | undefined;
  private readonly lock: OutputLock;
  private readonly mode: number;
  private readonly mutex = new Mutex();
  /** The file of the latest write, which stays open for its sync. */
  private written: { readonly fd: number; readonly ino: bigint } | undefined;

  constructor(
    config: FileConfig,
    path: string,
    compressor: Compressor | undefined,
    lock: OutputLock,
    mode: number,
    clock: Clock,
  ) {
    this.syncs = new SharedSync(config.path, clock, () => this.written!.fd);
    this.mode = mode;
    this.compression = config.compression;
    this.name = config.path;
    this.path = path;
    this.compressor = compressor;
    this.lock = lock;
  }

  /** Opens the file for each batch, which also handles a file that was moved or emptied in the meantime. */
  append(items: Buffer | undefined): Promise<void> {
    return this.mutex.run(async () => {
      const failure = (cause: unknown): never => {
        throw fileErrors.WRITE_FAILED({ path: this.name, reason: reasonOf(cause) }, { cause });
      };
      const fd = await open(this.path, constants.O_RDWR | constants.O_CREAT, this.mode).catch(failure);
      try {
        const [head, tail] = [await this.pack(JSON_ARRAY.head), await this.pack(JSON_ARRAY.tail)];
        const stats = await fstat(fd);
        const size = Number(stats.size);
        const end = size === 0 ? undefined : await this.findEnd(fd, size, head, tail);
        const chunks = end ? [] : [head];
        if (items) chunks.push(await this.pack(end?.hasItems ? Buffer.concat([COMMA, items]) : items));
        const position = end?.position ?? 0;
        const replaced = await readAt(fd, position, size - position);
        await replaceEnd(fd, position, Buffer.concat([...chunks, tail])).catch(async (cause: unknown) => {
          await replaceEnd(fd, position, replaced).catch(() => {});
          failure(cause);
        });
        this.syncs.unsyncedBytes += items?.length ?? 0;
        if (stats.ino === this.written?.ino) return;

        await this.closeWritten();
        this.written = { fd, ino: stats.ino };
        for (const directory of [dirname(this.path), ...this.lock.parents]) this.syncs.addDirectory(directory);
      } finally {
        if (fd !== this.written?.fd) await close(fd);
      }
    });
  }

  close(): Promise<void> {
    return this.mutex.run(async () => {
      try {
        await this.closeWritten();
      } finally {
        await this.lock.release();
      }
    });
  }

  private async closeWritten(): Promise<void> {
    await this.syncs.flush();
    const { written } = this;
    this.written = undefined;
    if (written) await close(written.fd);
  }

  private async pack(bytes: Buffer): Promise<Buffer> {
    return this.compressor ? Buffer.concat(await this.compressor.compress(bytes)) : bytes;
  }

  /** Finds the position after the last item, or after the opening bracket of an empty array. */
  private async findEnd(fd: number, size: number, head: Buffer, tail: Buffer) {
    const from = Math.max(0, size - SEARCH_BYTES);
    const last = await readAt(fd, from, size - from);
    if (this.compressor) {
      if (last.subarray(-tail.length).equals(tail))
        return { position: size - tail.length, hasItems: size > head.length + tail.length };
    } else {
      const text = last.toString("latin1").trimEnd();
      const items = text.slice(0, -1).trimEnd();
      if (text.endsWith("]") && items !== "") return { position: from + items.length, hasItems: !items.endsWith("[") };
    }
    throw fileErrors.CANNOT_APPEND(
      { path: this.name, reason: "it does not end with the closing bracket of a JSON array" },
      {
        hint: "write to another file; a compressed array must be one that mqb wrote",
        copyHint: "to replace the file, pass --overwrite",
      },
    );
  }
}

async function replaceEnd(fd: number, position: number, bytes: Buffer): Promise<void> {
  for (let written = 0; written < bytes.length; )
    written += await write(fd, [bytes.subarray(written)], position + written);
  await truncate(fd, position + bytes.length);
}
