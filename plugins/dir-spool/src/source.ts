import { constants, lstat, readFile, rmdir, unlink } from "node:fs/promises";
import {
  type BacklogContext,
  type ConnectorContext,
  describeError,
  errors,
  Message,
  type Poller,
  pollSource,
  type SourceBacklog,
  sessionKey,
} from "@mqb/sdk";
import type { CopyDefinition } from "@mqb/sdk/commands";
import type { Config } from "./config.ts";
import { decodeSidecar, type Sidecar } from "./convert.ts";
import { codeOf, ignoreMissing, spoolErrors } from "./errors.ts";
import { claimRole, type RoleLock, readHolder } from "./lock.ts";
import { shardsOf } from "./names.ts";
import { inGroups, type Spool } from "./spool.ts";

type Context = ConnectorContext<Config, Spool>;

interface Chunk {
  readonly name: string;
  readonly message: Message;
}

const MAX_LISTING = 65_536;
/** A poll stops adding chunks when their payloads reach this size. */
const POLL_BYTES = 16 * 1024 * 1024;
const MAX_READ_ATTEMPTS = 3;
const WAIT_WARNING_MS = 30_000;
/** Errors that are not specific to one chunk. */
const ENVIRONMENT_FAULTS = new Set(["EMFILE", "ENFILE", "ENOMEM", "ENOTDIR", "ESTALE"]);
const READ = { flag: constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK };
const RETAINED = sessionKey<Set<string>>("retained chunks");

export const copy: CopyDefinition = {
  source: (written, { peek }) => ({
    config: peek ? { ...written, drain_on_read: false } : written,
    starts: "the first chunk",
    ends: "the last chunk that existed at the start",
    effect: "deletes the chunks that it reads",
    deletes: true,
    honorsLast: "scan",
  }),
};

export const source = pollSource<Config, Spool, Chunk>({
  capabilities: (config) => ({
    redelivery: "durable",
    orderedCommit: false,
    order: config.claim === "exclusive" || !config.drain_on_read ? "kept" : "single-reader",
    // Names repeat after the spool was empty.
    positions: "transient",
    originKeys: ["mqb.src.spool_path", "mqb.src.spool_chunk"],
    metadataKeys: ["*"],
    // A chunk without a sidecar file gets a new id.
    volatile: ["id"],
    stableIds: config.metadata_extension !== "",
    bounded: true,
    advances: config.drain_on_read,
  }),
  readOnly: true,
  toMessage: ({ message }) => message,
  async open(context) {
    const { client: spool, config, log, target } = context;
    spool.checkFormat();
    if (context.readOnly) return new SpoolReader(context, undefined);
    await spool.provision(context);
    // `stop_on_done` asks to wait for the producer.
    const size = context.drain?.endsAtBacklog && !config.stop_on_done ? await spool.count() : undefined;
    if (config.drain_on_read) return new SpoolReader(context, await claimRole(context, config.consumer_file), size);
    const holder = await readHolder(spool.path(config.consumer_file));
    if (holder?.isAlive) log.warn(`${target} is being drained by ${holder.description}; this reader will miss chunks`);
    return new SpoolReader(context, undefined, size);
  },
});

/** Counts the chunks on disk, except those that are acknowledged and retained. */
export async function backlog({ connect, session }: BacklogContext<Config, Spool>): Promise<SourceBacklog> {
  const { client: spool } = await connect();
  return { messages: Math.max(0, (await spool.count()) - (session.get(RETAINED)?.size ?? 0)) };
}

/**
 * Reads chunks in name order. A chunk on disk is undelivered, in flight, retained or unreadable; a scan lists only the
 * undelivered ones, and runs only when the previous listing is used up. An ack deletes a chunk or retains it.
 */
class SpoolReader implements Poller<Chunk> {
  readonly intervalMs: number;
  readonly backlogEnd: number | undefined;
  private readonly context: Context;
  private readonly spool: Spool;
  private readonly lock: RoleLock | undefined;
  /** Delivered and not yet acknowledged. */
  private readonly inFlight = new Set<string>();
  /** Acknowledged but still on disk. */
  private readonly retained: Set<string>;
  /** Set aside after repeated read errors. */
  private readonly unreadable = new Set<string>();
  private readonly attempts = new Map<string, number>();
  /** The chunks to read next, in order. */
  private listing: string[] = [];
  private scanWasEmpty = false;
  private warnedAboutShards = false;
  private nextWaitWarningAt: number | undefined;

  constructor(context: Context, lock: RoleLock | undefined, size?: number) {
    this.backlogEnd = size;
    this.context = context;
    this.spool = context.client;
    this.lock = lock;
    this.intervalMs = context.config.poll_interval_ms;
    this.retained = context.session.get(RETAINED) ?? new Set();
    if (!context.config.drain_on_read) context.session.set(RETAINED, this.retained);
  }

  async poll(max: number): Promise<Chunk[]> {
    if (this.listing.length === 0) {
      // Checked first: the producer may write its last chunks and the done file during the scan.
      const isDone = this.context.config.stop_on_done && (await this.spool.isDone());
      const wasSettled = this.inFlight.size === 0;
      await this.scan();
      if (isDone && this.scanWasEmpty) this.finish(wasSettled);
    }
    const chunks = await this.readNext(max);
    // The drain may end with this poll, and must not do so over a chunk that it has skipped.
    if (this.backlogEnd !== undefined) this.assertAllRead();
    for (const { name } of chunks) this.inFlight.add(name);
    return chunks;
  }

  isDrained(): boolean {
    if (!this.scanWasEmpty) return false;
    if (this.inFlight.size === 0) this.assertAllRead();
    return true;
  }

  locate({ name }: Chunk): string {
    return `chunk ${name}`;
  }

  async ack(chunks: readonly Chunk[]): Promise<void> {
    const names = chunks.map(({ name }) => name);
    if (this.context.config.drain_on_read) {
      // Only a file that another program wrote can have the name of a configuration.
      for (const name of names.filter((one) => !/^\d/.test(one)))
        this.context.assertWritable?.(this.spool.path(name + this.spool.payloadSuffix));
      for (const group of inGroups(names)) await Promise.all(group.map((name) => this.delete(name)));
      // Fails unless the shard is empty.
      for (const shard of shardsOf(names)) await rmdir(this.spool.path(shard)).catch(() => {});
    } else {
      for (const name of names) {
        this.retained.add(name);
        this.inFlight.delete(name);
      }
    }
  }

  details(): Record<string, number> {
    return { inflight: this.inFlight.size, unreadable: this.unreadable.size };
  }

  async close(): Promise<void> {
    await this.lock?.release();
  }

  private async scan(): Promise<void> {
    // A directory that changes while it is read can show a new file and omit an older one. Every chunk up to the last
    // one of the first pass existed before the second pass began, so that part of the second pass has no gaps.
    const last = (await this.list()).at(-1);
    this.scanWasEmpty = last === undefined;
    if (last !== undefined) this.listing = (await this.list()).filter((name) => name <= last);
  }

  /** Returns the smallest names that were not delivered yet. */
  private async list(): Promise<string[]> {
    const { payloadSuffix } = this.spool;
    const { config, log, target } = this.context;
    let names: string[] = [];
    let limit: string | undefined;
    const truncate = (): void => {
      names = names.sort().slice(0, MAX_LISTING);
      limit = names[MAX_LISTING - 1];
    };
    await this.spool.walk({
      file: (path) => {
        if (!path.endsWith(payloadSuffix)) return;
        const name = path.slice(0, -payloadSuffix.length);
        if (limit !== undefined && name > limit) return;
        if (this.inFlight.has(name) || this.retained.has(name) || this.unreadable.has(name)) return;
        if (names.push(name) >= (limit === undefined ? 1 : 2) * MAX_LISTING) truncate();
      },
      skipShard: (path) => limit !== undefined && path > limit,
      unknownDirectory: (path) => {
        if (this.warnedAboutShards) return;
        this.warnedAboutShards = true;
        const settings = `shard_depth ${config.shard_depth} and shard_width ${config.shard_width}`;
        log.warn(`${target}: the subdirectory ${path} is not read with ${settings}; use the values of the producer`);
      },
    });
    truncate();
    return names;
  }

  /** Reads from the front of the listing. Stops before a chunk that will be retried, to preserve the order. */
  private async readNext(max: number): Promise<Chunk[]> {
    const chunks: Chunk[] = [];
    const budget = { bytes: POLL_BYTES };
    for (const candidates of inGroups(this.listing.slice(0, max))) {
      const names = await this.fitting(candidates, budget);
      const results = await Promise.allSettled(names.map((name) => this.read(name)));
      for (const [index, result] of results.entries()) {
        const name = names[index]!;
        if (result.status === "fulfilled") {
          if (result.value) chunks.push({ name, message: result.value });
        } else if (this.willRetry(name, result.reason)) {
          this.listing.splice(0, index);
          return chunks;
        }
        this.attempts.delete(name);
      }
      this.listing.splice(0, names.length);
      if (budget.bytes <= 0) break;
    }
    return chunks;
  }

  /** Returns the leading chunks that use up the budget, at least one, and deducts their size. */
  private async fitting(names: readonly string[], budget: { bytes: number }): Promise<string[]> {
    const { spool } = this;
    const stats = await Promise.allSettled(names.map((name) => lstat(spool.path(name + spool.payloadSuffix))));
    return names.filter((_, index) => {
      if (budget.bytes <= 0) return false;
      const result = stats[index]!;
      if (result.status === "fulfilled") budget.bytes -= result.value.size;
      return true;
    });
  }

  /** Returns `undefined` if the chunk no longer exists. */
  private async read(name: string): Promise<Message | undefined> {
    const { config, positions, log, target } = this.context;
    const { payloadSuffix, sidecarSuffix } = this.spool;
    const payload = await readFile(this.spool.path(name + payloadSuffix), READ).catch(ignoreMissing);
    if (!payload && name.includes("\uFFFD")) throw new TypeError("the file name is not valid UTF-8");
    if (!payload) return undefined;
    const bytes = sidecarSuffix && (await readFile(this.spool.path(name + sidecarSuffix), READ).catch(ignoreMissing));
    const { id, hasInvalidId, metadata }: Sidecar = bytes ? decodeSidecar(bytes) : { metadata: new Map() };
    if (hasInvalidId) log.warn(`${target}: chunk ${name} has an invalid message_id and gets a new one`);
    if (config.source_metadata || positions) {
      metadata.set("mqb.src.spool_path", config.path).set("mqb.src.spool_chunk", name);
    }
    return new Message(payload, metadata, id);
  }

  /** Counts a failed read, and sets the chunk aside after the last attempt. */
  private willRetry(name: string, error: unknown): boolean {
    if (ENVIRONMENT_FAULTS.has(codeOf(error))) throw error as Error;
    const attempts = (this.attempts.get(name) ?? 0) + 1;
    this.attempts.set(name, attempts);
    if (attempts < MAX_READ_ATTEMPTS) return true;
    this.unreadable.add(name);
    const { log, target } = this.context;
    log.error(`${target}: chunk ${name} is unreadable and is skipped until a restart: ${describeError(error)}`);
    return false;
  }

  private async delete(name: string): Promise<void> {
    const { payloadSuffix, sidecarSuffix } = this.spool;
    try {
      await unlink(this.spool.path(name + payloadSuffix)).catch(ignoreMissing);
      if (sidecarSuffix) await unlink(this.spool.path(name + sidecarSuffix)).catch(ignoreMissing);
    } catch (error) {
      this.retained.add(name);
      const { log, target } = this.context;
      log.warn(`${target}: failed to delete chunk ${name}; it may be delivered again after a restart`, { error });
    }
    this.inFlight.delete(name);
  }

  /** Ends the stream, unless chunks were in flight during the scan. They may be nacked, or their names reused. */
  private finish(wasSettled: boolean): void {
    const { clock, log, target } = this.context;
    if (wasSettled) {
      this.assertAllRead();
      throw errors.FINISHED({ target });
    }
    this.context.acks.deferredAcks?.demand();
    this.nextWaitWarningAt ??= clock.monotonic() + WAIT_WARNING_MS;
    if (clock.monotonic() < this.nextWaitWarningAt) return;
    this.nextWaitWarningAt = undefined;
    log.warn(`${target} is done; waiting for ${this.inFlight.size} messages to be acknowledged`);
  }

  private assertAllRead(): void {
    const [first] = this.unreadable;
    if (first === undefined) return;
    throw spoolErrors.UNREADABLE({ target: this.context.target, count: this.unreadable.size, first });
  }
}
