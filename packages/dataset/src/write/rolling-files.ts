import {
  Backoff,
  errors,
  freshId,
  isMqbError,
  type MessageBatch,
  type MqbError,
  Mutex,
  type Outcome,
  sleep,
} from "@mqb/sdk";
import { bestEffort } from "@mqb/sdk/unstable";
import { ABANDONED_MS, type Staging } from "../bucket.ts";
import { CommitLog, type StagedFile } from "./commit-log.ts";
import type { DataFile } from "./data-file.ts";
import { DEFAULT_MAX_OPEN_FILES, DEFAULT_ROLL_BYTES, DEFAULT_ROLL_INTERVAL_MS, type WriteOptions } from "./options.ts";
import { type FileSet, type Group, inParallel, type Output } from "./output.ts";
import { type Positions, ReplayGuard } from "./replay-guard.ts";

/** For all open files together. */
const MAX_MEMORY_BYTES = 48 * 1024 ** 2;
/** The temporary files may have this size together, or `SPOOLED_FILES` times `roll_bytes` if that is more. */
const MAX_SPOOL_BYTES = 1024 ** 3;
const SPOOLED_FILES = 8;
/** A file exceeds `roll_bytes` by about this fraction at most, so that it does not end with many tiny row groups. */
const SIZE_TOLERANCE = 1 / 8;
const CLOSE_TIMEOUT_MS = 900;
const RETRY_BACKOFF = { initialMs: 200, maxMs: 30_000 };
const DRAIN_ATTEMPTS = 5;

/** The promise that the route waits for before it acks the messages of the open files. */
interface Durable {
  readonly promise: Promise<void>;
  resolve(): void;
  reject(error: unknown): void;
}

/**
 * Collects many batches in one file per folder, named with a UUIDv7.
 *
 * All open files are completed together, when any limit is reached, so one commit covers every message that was accepted
 * before it. Tasks run one at a time. `durable` exists while there are open files and the route defers its acks; otherwise
 * each `write` ends with a commit. A failure discards the open files. With deferred acks it is final, so that no later batch
 * overtakes the discarded ones before the route has reconnected.
 */
export class RollingFiles implements FileSet {
  private readonly output: Output;
  private readonly staging: Staging;
  private readonly log: CommitLog;
  private readonly mutex = new Mutex();
  private readonly files = new Map<string, DataFile>();
  /** The last error of each request that `persist` is retrying. */
  private readonly retried = new Map<() => Promise<void>, MqbError>();
  private readonly rollBytes: number;
  private readonly rollRows: number;
  private readonly intervalMs: number | undefined;
  private readonly maxOpenFiles: number;
  private guard: ReplayGuard | undefined;
  private durable: Durable | undefined;
  private failure: MqbError | undefined;
  private cancelTimer: (() => void) | undefined;
  private removeListener: (() => void) | undefined;
  private sweptAt = Number.NEGATIVE_INFINITY;
  private hasReachedLimit = false;

  private constructor(output: Output, options: WriteOptions) {
    const { drain, routeInput } = output.context;
    const endsByItself = drain !== undefined && routeInput?.bounded && !routeInput.isPipe;
    this.output = output;
    this.staging = output.bucket.staging(output.root);
    this.log = new CommitLog(output, this.staging);
    this.rollBytes = options.roll_bytes ?? DEFAULT_ROLL_BYTES;
    this.rollRows = options.roll_rows ?? Number.POSITIVE_INFINITY;
    this.intervalMs = options.roll_interval_ms ?? (endsByItself ? undefined : DEFAULT_ROLL_INTERVAL_MS);
    this.maxOpenFiles = options.max_open_files ?? DEFAULT_MAX_OPEN_FILES;
  }

  /** Completes the commit of a process that has crashed. */
  static async open(output: Output, options: WriteOptions, storesPositions: boolean): Promise<RollingFiles> {
    const { context, target } = output;
    const files = new RollingFiles(output, options);
    const { log } = files;
    if (storesPositions && context.acks.positionLink?.isIntact) {
      await log.refresh(context.signal);
      const reason = `the role may not read ${log.file.key}, so a replay writes records again`;
      if (!log.file.isDenied) files.guard = new ReplayGuard(output, log);
      else if (context.acks.positionLink.isRequired) throw errors.PERMISSION_DENIED({ target, reason });
      else context.log.warn(`${target}: ${reason}; grant that permission`);
    }
    await files.sweep(context.signal);
    files.removeListener = context.acks.deferredAcks?.onDemand(files.completeSoon);
    return files;
  }

  get retriedError(): MqbError | undefined {
    return this.retried.values().next().value;
  }

  write(batch: MessageBatch, outcomes: Outcome[]): Promise<void> {
    const { output } = this;
    const { acks } = output.context;
    return this.run(async () => {
      const positions = (await this.guard?.skip(batch, outcomes, () => this.complete())) ?? [];
      const groups = await output.plan(batch, outcomes, output.closing);
      // The open files come first, because a limit may complete them.
      const isOpen = ({ folder }: Group): boolean => this.files.has(folder);
      for (const group of [...groups.filter(isOpen), ...groups.filter((one) => !isOpen(one))])
        await this.append(group, batch, positions);
      await this.limitResources();
      if (!acks.deferredAcks) await this.complete();
      else if (this.files.size > 0) acks.deferredAcks.until((this.durable ??= this.defer()).promise);
    });
  }

  /** Called after `Output.closing` has aborted. */
  async close(): Promise<void> {
    const { context, target } = this.output;
    this.removeListener?.();
    this.cancelTimer?.();
    const isFinal = !this.failure && context.closing()?.reason !== "reconnect";
    this.failure ??= errors.CLOSED({ target });
    await bestEffort(context.clock, CLOSE_TIMEOUT_MS, () =>
      this.mutex.run(async () => {
        await this.endFiles(this.failure);
        if (isFinal) await this.guard?.storeSettled(AbortSignal.timeout(CLOSE_TIMEOUT_MS));
      }),
    );
  }

  /** For the age limit and the route's demand, which replaces `flush`. A failure reaches the route through `durable`. */
  private readonly completeSoon = (): void => void this.run(() => this.complete()).catch(() => {});

  private run(task: () => Promise<void>): Promise<void> {
    return this.mutex.run(async () => {
      if (this.failure) throw this.failure;
      try {
        await task();
      } catch (cause) {
        const { target, context } = this.output;
        let error = this.output.classify(cause);
        if (context.acks.deferredAcks) {
          if (error.kind !== "config" && error.kind !== "connection") error = errors.UNAVAILABLE({ target }, { cause });
          this.failure ??= error;
        }
        await this.endFiles(error);
        throw error;
      }
    });
  }

  private defer(): Durable {
    let settle!: Omit<Durable, "promise">;
    const promise = new Promise<void>((resolve, reject) => (settle = { resolve, reject }));
    promise.catch(() => {});
    if (this.intervalMs !== undefined)
      this.cancelTimer = this.output.context.clock.timer(this.intervalMs, this.completeSoon);
    return { promise, ...settle };
  }

  private async append(group: Group, batch: MessageBatch, positions: Positions): Promise<void> {
    const { rollBytes } = this;
    const tolerance = rollBytes * SIZE_TOLERANCE;
    const { prepared, indices, origins } = group;
    for (let from = 0, to = 0; from < indices.length; from = to) {
      const file = await this.fileFor(group);
      let room = Math.max(rollBytes - file.spool.size - file.pendingBytes, tolerance);
      if (batch.byteLength <= room) to = indices.length;
      for (; to < indices.length && room > 0; to++) room -= batch.payload(origins[to]!).length + 1;
      to = Math.min(to, from + this.rollRows - file.rows);
      await file.append(prepared, indices.subarray(from, to));
      this.guard?.hold(positions, origins.subarray(from, to));
      await file.trim();
      if (file.spool.size + file.pendingBytes >= rollBytes && file.pendingBytes >= tolerance) await file.drain();
      if (file.spool.size >= rollBytes || file.rows >= this.rollRows) await this.complete();
    }
  }

  private async fileFor({ folder, format, prepared }: Group): Promise<DataFile> {
    const { files, output } = this;
    const open = files.get(folder);
    if (open?.accepts(format, prepared)) return open;
    if (open) await this.complete();
    else if (files.size >= this.maxOpenFiles) {
      if (!this.hasReachedLimit)
        output.context.log.warn(
          `${output.target}: the records need more than ${files.size} folders at a time, so files are completed early and stay small; raise max_open_files, or partition by fewer values`,
        );
      this.hasReachedLimit = true;
      await this.complete();
    }
    const file = output.createFile(format);
    files.set(folder, file);
    return file;
  }

  private async limitResources(): Promise<void> {
    let [memory, spooled] = [0, 0];
    for (const file of this.files.values()) {
      memory += file.memoryBytes;
      spooled += file.spool.size;
    }
    if (spooled > Math.max(MAX_SPOOL_BYTES, SPOOLED_FILES * this.rollBytes)) return await this.complete();
    if (memory <= MAX_MEMORY_BYTES) return;
    for (const file of [...this.files.values()].sort((a, b) => b.memoryBytes - a.memoryBytes)) {
      memory -= file.memoryBytes;
      await file.drain();
      await file.spool.spill();
      if (memory <= MAX_MEMORY_BYTES / 2) return;
    }
  }

  /** Publishes all open files. */
  private async complete(): Promise<void> {
    if (this.files.size === 0) return;
    const { extension, closing } = this.output;
    const uploads: Upload[] = [];
    for (const [folder, file] of this.files) {
      await this.persist(() => file.format.save(closing));
      await file.finish(closing);
      await file.trim();
      uploads.push({ key: `${folder}${freshId()}.${extension}`, file });
    }
    if (this.guard?.isHolding) await this.commit(uploads, this.guard);
    else await inParallel(uploads, (upload) => this.persist(() => this.put(upload)));
    await this.endFiles(undefined);
    await this.sweep(closing);
  }

  /** Retries a failed request if the input would lose the messages after a reconnect, or repeat all that it has read. */
  private async persist(request: () => Promise<void>): Promise<void> {
    const { context, closing, target } = this.output;
    const { routeInput: input, acks, drain, clock, log } = context;
    const retries = acks.deferredAcks !== undefined && !(input?.redelivery === "durable" && input.advances);
    const backoff = new Backoff(RETRY_BACKOFF);
    for (let attempt = 1; ; attempt++) {
      try {
        await request();
        this.retried.delete(request);
        return;
      } catch (error) {
        this.retried.delete(request);
        if (!retries || isMqbError(error) || closing.aborted || (drain && attempt === DRAIN_ATTEMPTS)) throw error;
        const failure = this.output.classify(error);
        this.retried.set(request, failure);
        log.warn(`an upload to ${target} failed and is retried`, { error: failure });
        if (!(await sleep(clock, backoff.next(), closing))) throw error;
      }
    }
  }

  private async put({ key, file }: Upload): Promise<void> {
    const { staging } = this;
    const { closing, target } = this.output;
    if (staging.put) return await staging.put(key, file.spool, closing);
    if (!(await staging.publish(key, await staging.stage(key, file.spool, closing), closing)))
      throw errors.UNAVAILABLE({ target, reason: `the upload of ${key} has disappeared` });
  }

  private async commit(uploads: readonly Upload[], guard: ReplayGuard): Promise<void> {
    const { staging } = this;
    const { root, closing } = this.output;
    const staged: StagedFile[] = [];
    // Once the log may refer to the staged files, they must stay.
    let mayBeCommitted = false;
    const change = () => {
      mayBeCommitted = false;
      const changes = guard.changes();
      mayBeCommitted = true;
      return changes;
    };
    try {
      await inParallel(uploads, async ({ key, file }) => {
        staged.push([key.slice(root.length), await staging.stage(key, file.spool, closing)]);
      });
      await this.log.commit(staged, change, closing);
    } catch (error) {
      if (!mayBeCommitted) inParallel(staged, ([path, token]) => staging.discard(root + path, token)).catch(() => {});
      throw error;
    }
  }

  /** Forgets the open files, which are published unless there is an error, and reports that to the route. */
  private async endFiles(error: MqbError | undefined): Promise<void> {
    const { durable } = this;
    const files = [...this.files.values()];
    this.files.clear();
    this.durable = undefined;
    this.cancelTimer?.();
    this.guard?.release();
    if (error) durable?.reject(error);
    else durable?.resolve();
    for (const file of files) await file.close();
  }

  /** Removes the uploads that crashes have left behind. A role may lack the permission for that. */
  private async sweep(signal: AbortSignal): Promise<void> {
    const { bucket, context, target } = this.output;
    const now = context.clock.now();
    if (now < this.sweptAt + ABANDONED_MS) return;
    this.sweptAt = now;
    try {
      // The pending commit of another route needs its uploads.
      if (!this.guard && (await bucket.stat(this.log.file.key, signal))) await this.log.refresh(signal);
      await this.staging.sweep(now, signal);
    } catch (error) {
      context.log.debug(`${target}: abandoned uploads were not removed`, { error });
    }
  }
}

interface Upload {
  readonly key: string;
  readonly file: DataFile;
}
