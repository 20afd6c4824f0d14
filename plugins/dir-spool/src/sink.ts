import { createHash } from "node:crypto";
import { access, constants, mkdir, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import {
  ACCEPTED,
  batchSink,
  type ConnectorContext,
  failed,
  type Message,
  type Outcome,
  sessionKey,
  type Writer,
} from "@mqb/sdk";
import type { Config } from "./config.ts";
import { encodeSidecar } from "./convert.ts";
import { codeOf, ignoreMissing } from "./errors.ts";
import { claimRole, type RoleLock } from "./lock.ts";
import { parsePattern, renderName, sequenceOf, shardName, shardsOf, TEMP_SUFFIX } from "./names.ts";
import { inGroups, type Spool, syncDirectory } from "./spool.ts";

type Context = ConnectorContext<Config, Spool>;

interface Chunk {
  readonly name: string;
  /** The sidecar comes first, so that a visible payload always has its metadata. */
  readonly files: readonly { readonly path: string; readonly content: Uint8Array | string }[];
}

const MAX_TRACKED_FAILURES = 10_000;
const MAX_SHARD_ATTEMPTS = 5;
const PENDING_DONE = sessionKey<AsyncDisposable>("pending done file");
const OVERWRITE = constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | constants.O_NOFOLLOW;

export const sink = batchSink<Config, Spool, Message>({
  capabilities: (config) => ({
    confirms: true,
    ordered: true,
    savesMetadata: true,
    payloadOnly: config.metadata_extension === "",
  }),
  async open(context) {
    const { client: spool, config } = context;
    spool.checkFormat();
    await spool.provision(context);
    const lock = await claimRole(context, config.producer_file);
    try {
      await rm(spool.path(config.done_file), { force: true });
      const writer = new SpoolWriter(context, lock, await resume(context, lock));
      context.session.delete(PENDING_DONE);
      return writer;
    } catch (error) {
      await lock.release();
      throw error;
    }
  },
});

/** Returns the next sequence number. After a crash, also removes the previous producer's incomplete files. */
async function resume({ client: spool, config, log, target }: Context, lock: RoleLock): Promise<bigint> {
  // Sidecars count too: the consumer deletes one after its payload, and must not delete that of a new chunk.
  const suffixes = [spool.payloadSuffix, spool.sidecarSuffix].filter(Boolean);
  const incomplete: string[] = [];
  let next = 0n;
  await spool.walk({
    file(path) {
      const sequence = sequenceOf(path);
      if (sequence === undefined) return;
      if (suffixes.some((suffix) => path.endsWith(suffix + TEMP_SUFFIX))) incomplete.push(path);
      else if (sequence >= next && suffixes.some((suffix) => path.endsWith(suffix))) next = sequence + 1n;
    },
  });
  if (lock.recovered && config.claim === "exclusive" && incomplete.length > 0) {
    for (const path of incomplete) await rm(spool.path(path), { force: true });
    log.warn(`${target}: removed ${incomplete.length} unacknowledged ${TEMP_SUFFIX} files after an unclean shutdown`);
  }
  return next;
}

/**
 * Writes one chunk per message. It holds the producer lock from `open` to `close`, and runs one write at a time.
 * Sequence numbers only increase, and chunks become visible in that order; a failed write leaves a gap.
 */
class SpoolWriter implements Writer<Message> {
  private readonly context: Context;
  private readonly spool: Spool;
  private readonly lock: RoleLock;
  /** The first sequence number that exceeds the padding. */
  private readonly overflowAt: bigint;
  /** Fingerprints of the messages whose last write failed. Only tracked for `emit_done: success`. */
  private readonly unwritten = new Set<string>();
  private hasUntrackedFailure = false;
  private nextSequence: bigint;
  /** An aborted write can outlast its `send`; the next write and `close` wait for it. */
  private writing: Promise<unknown> = Promise.resolve();

  constructor(context: Context, lock: RoleLock, nextSequence: bigint) {
    this.context = context;
    this.spool = context.client;
    this.lock = lock;
    this.nextSequence = nextSequence;
    this.overflowAt = 10n ** BigInt(parsePattern(context.config.naming_pattern)!.width || 1);
  }

  readonly toRecord: Writer<Message>["toRecord"] = (batch, index) => batch.at(index);

  write(messages: readonly Message[], signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const result = this.writing.then(() => this.writeBatch(messages, signal));
    this.writing = result.catch(() => (this.hasUntrackedFailure = true));
    return result;
  }

  async close(): Promise<void> {
    const { config, session, log, target } = this.context;
    const willReconnect = this.context.closing()?.reason === "reconnect";
    await this.writing;
    const reachedEnd = this.context.closing()?.reason === "end";
    const isComplete = reachedEnd && this.unwritten.size === 0 && !this.hasUntrackedFailure;
    if (config.emit_done === "end" && willReconnect) {
      // Production continues, unless the route ends before it has reconnected.
      session.set(PENDING_DONE, { [Symbol.asyncDispose]: () => this.markDone() });
    } else if (config.emit_done === "end" || (config.emit_done === "success" && isComplete)) {
      await this.markDone();
    } else if (config.emit_done === "success" && reachedEnd) {
      log.warn(`${target}: ${config.done_file} was not created, because some messages were not written`);
    }
    await this.lock.release();
  }

  private async markDone(): Promise<void> {
    const { config, log, target } = this.context;
    try {
      await writeFile(this.spool.path(config.done_file), "", { flag: OVERWRITE, mode: this.spool.modes.file });
      if (config.fsync === "chunk") await syncDirectory(this.spool.root);
    } catch (error) {
      log.error(`${target}: failed to create ${config.done_file}; a stop_on_done consumer keeps waiting`, { error });
    }
  }

  /** Stops at the first failure, so that no message overtakes one that will be retried. */
  private async writeBatch(messages: readonly Message[], signal: AbortSignal): Promise<Outcome[] | undefined> {
    const written: string[] = [];
    let failure: Outcome | undefined;
    try {
      for (const group of inGroups(messages)) {
        signal.throwIfAborted();
        const chunks = group.map((message) => this.toChunk(message));
        await this.publish(chunks, written);
      }
    } catch (error) {
      failure = failed(error);
    }
    if (this.context.config.fsync === "chunk" && written.length > 0) {
      for (const shard of shardsOf(written)) await syncDirectory(this.spool.path(shard)).catch(ignoreMissing);
      await syncDirectory(this.spool.root);
    }
    if (this.context.config.emit_done === "success") this.trackFailures(messages, written.length);
    return failure && messages.map((_, index) => (index < written.length ? ACCEPTED : failure));
  }

  private toChunk(message: Message): Chunk {
    const { config, clock, log, target } = this.context;
    const { payloadSuffix, sidecarSuffix } = this.spool;
    const sequence = this.nextSequence++;
    if (sequence === this.overflowAt) {
      log.warn(`${target}: chunk ${sequence} exceeds the padding of naming_pattern and will be read out of order`);
    }
    const flatName = renderName(config.naming_pattern, sequence, clock.now(), message.id);
    const name = shardName(flatName, config.shard_depth, config.shard_width);
    const payload = { path: this.spool.path(name + payloadSuffix), content: message.payload };
    if (!sidecarSuffix) return { name, files: [payload] };
    const content = encodeSidecar(message.id, message.metadata);
    return { name, files: [{ path: this.spool.path(name + sidecarSuffix), content }, payload] };
  }

  /** Writes chunks concurrently, makes them visible in order, and appends the names of the visible ones to `written`. */
  private async publish(chunks: readonly Chunk[], written: string[]): Promise<void> {
    const { atomic } = this.context.config;
    const staged = atomic ? await Promise.allSettled(chunks.map((chunk) => this.writeFiles(chunk, TEMP_SUFFIX))) : [];
    for (const [index, chunk] of chunks.entries()) {
      try {
        const result = staged[index];
        if (result?.status === "rejected") throw result.reason as Error;
        if (atomic) for (const { path } of chunk.files) await rename(path + TEMP_SUFFIX, path);
        else await this.writeFiles(chunk, "");
        written.push(chunk.name);
      } catch (error) {
        const temporary = chunks.slice(index).flatMap(({ files }) => files.map(({ path }) => path + TEMP_SUFFIX));
        await Promise.allSettled([...chunk.files.map(({ path }) => path), ...temporary].map((path) => rm(path)));
        throw error;
      }
    }
  }

  private async writeFiles({ files }: Chunk, suffix: string): Promise<void> {
    const { fsync, shard_depth } = this.context.config;
    for (const { path, content } of files) {
      for (let attempt = 1; ; attempt++) {
        try {
          if (attempt > 1) await mkdir(dirname(path), { recursive: true, mode: this.spool.modes.directory });
          await writeFile(path + suffix, content, {
            flag: OVERWRITE,
            mode: this.spool.modes.file,
            flush: fsync === "chunk",
          });
          break;
        } catch (error) {
          // The shard is new, or the consumer has just pruned it.
          if (codeOf(error) !== "ENOENT" || shard_depth === 0 || attempt === MAX_SHARD_ATTEMPTS) throw error;
          // If the whole spool is gone, so is the lock: fail, and reopen.
          await access(this.spool.root);
        }
      }
    }
  }

  private trackFailures(messages: readonly Message[], writtenCount: number): void {
    if (writtenCount === messages.length && this.unwritten.size === 0) return;
    for (const [index, { id, payload }] of messages.entries()) {
      const fingerprint = createHash("sha256").update(id).update(payload).digest("base64");
      if (index < writtenCount) this.unwritten.delete(fingerprint);
      else if (this.unwritten.size < MAX_TRACKED_FAILURES) this.unwritten.add(fingerprint);
      else this.hasUntrackedFailure ||= !this.unwritten.has(fingerprint);
    }
  }
}
