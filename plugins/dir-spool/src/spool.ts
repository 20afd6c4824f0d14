import { existsSync } from "node:fs";
import { lstat, mkdir, opendir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type OpenContext, provision, StoredFormat } from "@mqb/sdk";
import { DEFAULT_MODES, PRIVATE_MODES, type ProvisionContext } from "@mqb/sdk/unstable";
import { syncDirectory as sync } from "@mqb/state";
import { type Config, suffixOf } from "./config.ts";
import { codeOf, ignoreMissing } from "./errors.ts";
import { GUARD_SUFFIX, isShardName } from "./names.ts";

const FORMAT = new StoredFormat(1);

/** The number of files that are read, written or deleted at the same time. */
const FILES_IN_FLIGHT = 32;
const WRITABLE_BY_OTHERS = 0o022;

export interface Visitor {
  /** Receives paths relative to the spool, in no particular order within a directory. */
  file(path: string): void;
  /** Shards are visited in ascending order. Return `true` to omit one. */
  skipShard?(path: string): boolean;
  /** Receives the subdirectories that do not match `shard_depth` and `shard_width`. */
  unknownDirectory?(path: string): void;
}

/** The layout of a spool directory. A chunk is identified by its relative path without the extension. */
export class Spool {
  readonly root: string;
  readonly payloadSuffix: string;
  /** Empty if the spool has no sidecars. */
  readonly sidecarSuffix: string;
  /** Private, unless the directory was prepared for other users, who need write access to consume it. */
  modes = PRIVATE_MODES;
  private readonly config: Config;

  constructor(root: string, config: Config) {
    this.root = root;
    this.config = config;
    this.payloadSuffix = suffixOf(config.payload_extension);
    this.sidecarSuffix = suffixOf(config.metadata_extension);
  }

  path(relative: string): string {
    return join(this.root, relative);
  }

  /** Throws if a newer release has changed the layout. */
  checkFormat(): void {
    FORMAT.checkMarker(`the spool ${this.root}`, existsSync(this.path(FORMAT.nextMarker)));
  }

  /** Creates the directory when the route starts. Later it may be missing because its volume is not mounted. */
  async provision(context: ProvisionContext & Pick<OpenContext, "assertWritable">): Promise<void> {
    const { done_file, producer_file, consumer_file } = this.config;
    const chunks = [this.payloadSuffix, this.sidecarSuffix].map((suffix) => `0${suffix}`);
    for (const name of [done_file, producer_file, consumer_file, ...chunks]) context.assertWritable?.(this.path(name));
    await provision(context, {
      name: "the directory",
      find: async () => (await stat(this.root).catch(ignoreMissing))?.isDirectory(),
      create: () => this.create().then(() => true),
    });
    if ((await stat(this.root)).mode & WRITABLE_BY_OTHERS) this.modes = DEFAULT_MODES;
  }

  /** Also syncs the parents of the new directories. */
  private async create(): Promise<void> {
    const first = await mkdir(this.root, { recursive: true, mode: PRIVATE_MODES.directory });
    if (first === undefined) return;
    for (let path = this.root; path.length >= first.length; path = dirname(path)) await syncDirectory(dirname(path));
  }

  async isDone(): Promise<boolean> {
    return (await lstat(this.path(this.config.done_file)).catch(ignoreMissing)) !== undefined;
  }

  async count(): Promise<number> {
    let count = 0;
    await this.walk({ file: (path) => void (path.endsWith(this.payloadSuffix) && count++) });
    return count;
  }

  /** Visits the files without holding a whole directory in memory. */
  async walk(visitor: Visitor, prefix = "", level = 0): Promise<void> {
    const { shard_depth, shard_width } = this.config;
    const shards: string[] = [];
    for await (const entry of await opendir(this.path(prefix), { bufferSize: 1024 })) {
      const { name } = entry;
      if (!entry.isDirectory()) visitor.file(prefix + name);
      else if (level < shard_depth && isShardName(name, shard_width)) shards.push(`${prefix}${name}/`);
      else if (name !== "lost+found" && !name.endsWith(GUARD_SUFFIX)) visitor.unknownDirectory?.(prefix + name);
    }
    for (const shard of shards.sort()) {
      // The consumer removes a shard when it becomes empty.
      if (!visitor.skipShard?.(shard)) await this.walk(visitor, shard, level + 1).catch(ignoreMissing);
    }
  }
}

/** Makes the entries of a directory durable, on platforms that support it. */
export async function syncDirectory(path: string): Promise<void> {
  await sync(path).catch((error: unknown) => {
    if (codeOf(error) !== "EINVAL" && codeOf(error) !== "ENOTSUP") throw error;
  });
}

/** Splits items into groups whose files may be open at the same time. */
export function* inGroups<T>(items: readonly T[]): Generator<readonly T[]> {
  for (let start = 0; start < items.length; start += FILES_IN_FLIGHT) yield items.slice(start, start + FILES_IN_FLIGHT);
}
