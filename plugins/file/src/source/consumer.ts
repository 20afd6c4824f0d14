import { checkHeader, type FileDecoderOptions, type Losses, openDecoder, reportOversize } from "@mqb/dataset";
import type { CsvStreamHeader, DecodedBatch, RecordDecoder, Stamp } from "@mqb/formats";
import {
  type Clock,
  type Consumer,
  type Delivery,
  EMPTY_DELIVERY,
  type EndpointStatus,
  endOfInput,
  errors,
  type Logger,
  Notifier,
} from "@mqb/sdk";
import type { Accounting } from "@mqb/sdk/unstable";
import type { ByteInput, Chunk } from "./input.ts";
import type { LateBatch, LateWrites } from "./late-writes.ts";
import { type Acked, RecordQueue } from "./record-queue.ts";
import type { Generation, RegularInput } from "./regular-input.ts";

/** An open input and the position at which decoding starts. */
export interface OpenInput {
  readonly input: ByteInput;
  /** The underlying file; undefined for pipes and terminals. */
  readonly regular: RegularInput | undefined;
  readonly offset: number;
  readonly header: CsvStreamHeader | undefined;
}

export interface ConsumerOptions {
  readonly path: string;
  readonly draining: boolean;
  readonly log: Logger;
  readonly clock: Clock;
  readonly accounting: Accounting;
  readonly losses: Losses;
  readonly decoder: FileDecoderOptions;
  /** Absent for a stream. */
  readonly lateWrites?: LateWrites;
  /** Number of records read by earlier connections of this run. */
  readonly records: number;
  /** Adds position metadata, if configured. `record` is the record's index in this run. */
  readonly stamp: ((record: number, offsetAfter: number, into: Map<string, string>) => void) | undefined;
  /** Opens the input; undefined if the file does not exist yet. */
  open(): Promise<OpenInput | undefined>;
  /** Waits a moment for the file to appear. */
  waitForFile(signal: AbortSignal): Promise<void>;
  /** Creates the byte stream for a new generation, restarting decompression. */
  reopen(regular: RegularInput): Promise<ByteInput>;
  /** Called when the acked position advances. Resolves when it is stored. */
  acked(acked: Acked, header: CsvStreamHeader | undefined): Promise<void>;
  /** Called when a stream has ended, but some of its records are not settled. */
  onStreamEnd?(): void;
  /** Returns a failure that is retried without failing a commit, while it lasts. */
  problem?(): string | undefined;
  /** Releases resources other than the input. */
  closed(): Promise<void>;
}

const UNTERMINATED_MS = 10_000;

/**
 * Reads records from a file or a stream, one chunk ahead: `input` → `prefetched` → `decoder` → `queue` → the route.
 *
 * States: waiting for the file (`opened` is unset) → reading → `ended`, when a stream or a drain has no more bytes. A file
 * that was replaced passes through `replaced`, while the decoder returns the old file's last records, and a truncated one
 * restarts at once; both then have a new `generation` and decoder. `failure` is final. So is `isClosed`, except that
 * `resume` reopens a stream.
 *
 * Invariants:
 * - At most one read is pending, and the decoder is fed only after it has returned all of its records.
 * - A decoded record stays in the queue until it is acked, so a nack never moves the input back.
 * - The stored position is the end of the acked prefix, in the generation that those records came from.
 * - Late writes to renamed files are looked for after a chunk is read and before it is decoded, which keeps the order of
 *   a writer that has reopened its log in between.
 * - A chunk is recycled at most once, after the decoder and every batch have released it.
 */
export class FileConsumer implements Consumer {
  private readonly queue: RecordQueue;
  /** Ends the wait of a pending `receive`. */
  private readonly interrupted: Notifier;
  private readonly options: ConsumerOptions;
  private opened: OpenInput | undefined;
  private input: ByteInput | undefined;
  private decoder: RecordDecoder | undefined;
  private generation: Generation | undefined;
  private records: number;
  /** Whether the CSV header was checked. */
  private isHeaderChecked = false;
  /** The prefetched chunk. */
  private prefetched: Promise<Chunk | "end"> | undefined;
  /** The chunk being decoded. */
  private currentChunk: RetainedChunk | undefined;
  /** Whether the file was replaced. The new file starts after the buffered bytes of the old one. */
  private replaced = false;
  /** Whether the decoder has received all input. */
  private ended = false;
  private isClosed = false;
  private failure: unknown;
  /** Set while the file ends in an unterminated record. */
  private idle: { readonly since: number; warned: boolean } | undefined;
  private preparing = false;
  private lastMax = 0;
  /** The end of the acknowledged records in the decoded stream. */
  private ackedOffset = 0;
  /** The end of the queued records in the decoded stream. */
  private queuedOffset = 0;
  /** Whether `records` is the number of records before the decoder's position in the current file. */
  private countsFromStart = false;

  constructor(options: ConsumerOptions, opened: OpenInput | undefined) {
    this.options = options;
    this.records = options.records;
    this.interrupted = new Notifier(options.clock);
    this.queue = new RecordQueue({
      onAdvance: (acked) => {
        if (acked.generation === this.generation) this.ackedOffset = acked.offset;
        return options.acked(acked, this.header());
      },
      onSettled: () => this.settled(),
    });
    if (opened) this.begin(opened);
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    while (!this.isClosed && !signal.aborted) {
      const delivery = this.queue.next(max);
      if (delivery) {
        this.prepareNext(max);
        return delivery;
      }
      const decoded = this.take(max);
      const late = decoded ? undefined : this.takeLate(max);
      if (decoded) await this.accept(decoded);
      else if (late) await this.accept(late.decoded, late.advance);
      else if (this.replaced) await this.beginReplacement();
      else if (!(await this.fill(signal))) break;
    }
    return EMPTY_DELIVERY;
  }

  async close(): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    this.interrupted.notify();
    this.opened?.regular?.wake();
    await this.options.closed();
    const { currentChunk, input, opened } = this;
    this.currentChunk = undefined;
    currentChunk?.markConsumed();
    // A stream retains its buffered records for `resume`.
    if (opened?.regular) this.queue.releaseQueued();
    await input?.close();
    if (input?.recycle) await this.recyclePrefetched(input);
  }

  /** Reopens a closed stream consumer. Unacked records are redelivered first. */
  resume(): void {
    this.queue.requeueInFlight();
    this.isClosed = false;
  }

  status(): EndpointStatus {
    const regular = this.opened?.regular;
    const progress = this.progress();
    const error = this.options.problem?.();
    return {
      healthy:
        error === undefined && this.failure === undefined && (this.opened !== undefined || !this.options.draining),
      target: this.options.path,
      ...(error !== undefined && { error }),
      ...(progress ? { progress } : {}),
      details: {
        ...this.options.losses.counts,
        ...(this.idle ? { unterminatedBytes: this.decoder!.pending } : {}),
        ...(this.decoder ? { offset: this.decoder.offset } : {}),
        ...(regular ? { pendingBytes: regular.pending } : {}),
        ...(this.opened ? {} : { waiting: "the file does not exist yet" }),
      },
    };
  }

  /** The stream's CSV header, if known. */
  header(): CsvStreamHeader | undefined {
    return (this.decoder as { header?: CsvStreamHeader } | undefined)?.header;
  }

  /** Counts acknowledged bytes. For a compressed file, they are estimated from the compression ratio so far. */
  private progress(): EndpointStatus["progress"] {
    const { opened, decoder, ackedOffset } = this;
    const read = opened?.regular?.progress;
    if (!read || !decoder) return read;
    const position =
      this.input === opened.regular
        ? ackedOffset - opened.regular.generation.shift
        : Math.round((read.position * ackedOffset) / Math.max(1, decoder.offset + decoder.pending));
    return { position: Math.max(0, Math.min(position, read.position)), total: read.total };
  }

  private begin(opened: OpenInput): void {
    this.opened = opened;
    this.input = opened.input;
    this.generation = opened.regular?.generation;
    this.ackedOffset = opened.offset;
    this.queuedOffset = opened.offset;
    this.countsFromStart = opened.offset === 0 && this.records === 0;
    this.decoder = this.createDecoder(opened.offset, opened.header, this.records);
    void this.readAhead();
  }

  private take(max: number): DecodedBatch | undefined {
    if (this.failure) throw this.failure;
    try {
      const decoded = this.decoder?.take(max, this.stampFrom(this.records));
      return decoded && this.currentChunk && this.decoder!.keepsChunks ? this.currentChunk.retainFor(decoded) : decoded;
    } catch (error) {
      this.fail(error);
      throw error;
    }
  }

  private takeLate(max: number): LateBatch | undefined {
    try {
      return this.options.lateWrites?.take((decoder) => decoder.take(max, this.stampFrom(this.records)));
    } catch (error) {
      this.fail(error);
      throw error;
    }
  }

  /** Recycles the unused prefetched chunk. */
  private async recyclePrefetched(input: ByteInput): Promise<void> {
    const chunk = await this.prefetched?.catch(() => {});
    this.prefetched = undefined;
    if (chunk && chunk !== "end") input.recycle!(chunk.bytes);
  }

  private fail(error: unknown): void {
    this.failure ??= error;
    this.interrupted.notify();
  }

  private stampFrom(first: number): Stamp | undefined {
    const { stamp } = this.options;
    return stamp && ((index, offsetAfter, into) => stamp(first + index, offsetAfter, into));
  }

  /** Decodes the next batch while the sink writes this one, if the requested size is constant. */
  private prepareNext(max: number): void {
    const steady = max === this.lastMax;
    this.lastMax = max;
    if (!steady || this.preparing || this.queue.hasQueued) return;
    this.preparing = true;
    setImmediate(() => {
      this.preparing = false;
      if (this.isClosed || this.queue.hasQueued) return;
      try {
        const decoded = this.take(max);
        if (decoded) this.accept(decoded).catch((error: unknown) => this.fail(error));
      } catch {
        // The next receive reports the error.
      }
    });
  }

  private async accept(decoded: DecodedBatch, advance?: LateBatch["advance"]): Promise<void> {
    const late = advance && { advance, currentOffset: this.queuedOffset };
    if (late) this.countsFromStart = false;
    else this.queuedOffset = decoded.offset;

    const { oversize } = decoded;
    if (oversize) {
      reportOversize(this.options.path, oversize, this.options);
      this.records += 1;
      await this.queue.skip(decoded, this.generation, this.records, late);
      return;
    }
    if (!this.isHeaderChecked) checkHeader(this.options.path, this.header()?.columns ?? [], this.options.log);
    this.isHeaderChecked = true;
    this.addLocations(decoded);
    this.records += decoded.batch.length;
    if (this.generation && !late && decoded.batch.length > 0) this.generation.seenUntil = decoded.offset;
    this.queue.add(decoded, this.generation, this.records, late);
  }

  private addLocations({ batch, offsetAfter }: DecodedBatch): void {
    if (batch.length === 0) return;
    const { records, countsFromStart } = this;
    const { path } = this.options;
    const name = path === "/dev/stdin" ? "standard input" : path;
    // Assigned directly, the function would be allocated in the old generation and keep the batch's buffers alive.
    const locate = (index: number): string =>
      countsFromStart
        ? `record ${records + index + 1} of ${name}`
        : `the record before byte ${offsetAfter(index)} of ${name}`;
    batch.locate = locate;
  }

  /** Feeds the decoder. Returns false if no data is available. */
  private async fill(signal: AbortSignal): Promise<boolean> {
    if (this.ended) return this.afterEnd(signal);
    if (!this.opened) return this.openLater(signal);
    const chunk = await this.orInterrupted(this.readAhead(), signal);
    // A chunk that arrives during `close` stays prefetched, to be recycled or used by a resumed stream.
    if (chunk === undefined || this.isClosed) return this.shouldContinue(signal);

    const { regular } = this.opened;
    if (regular && ((await this.options.lateWrites?.fill(regular.ino)) || this.isClosed)) return true;

    this.prefetched = undefined;
    if (chunk !== "end") {
      this.feed(chunk);
      void this.readAhead();
      return true;
    }
    if (!regular) {
      if (!(await this.finishInput())) this.end();
      return true;
    }
    const followed = await regular.follow(signal, this.decoder!.pending > 0);
    // The decoder's chunk was recycled.
    if (this.isClosed) return false;
    switch (followed) {
      case "more":
        return true;
      case "replaced":
        await this.finishReplaced();
        this.decoder!.end();
        this.replaced = true;
        return true;
      case "truncated":
        await this.beginReplacement();
        return true;
      case "nothing":
        if (this.options.draining && !(await this.finishInput())) this.end();
        else this.warnIfUnterminated();
        return this.shouldContinue(signal);
    }
  }

  private feed(chunk: Chunk): void {
    this.idle = undefined;
    this.currentChunk?.markConsumed();
    this.currentChunk = new RetainedChunk(chunk.bytes, this.input!);
    this.decoder!.feed(chunk.bytes, chunk.start, chunk.end);
  }

  /** Flushes data that the input withheld until its end. Returns false if there is none. */
  private async finishInput(): Promise<boolean> {
    try {
      const rest = await this.input!.finish?.();
      if (rest === undefined || rest === "end") return false;
      this.feed(rest);
      return true;
    } catch (error) {
      this.fail(error);
      throw error;
    }
  }

  /** A replaced file will never be completed, so an incomplete end must not block the new file. */
  private async finishReplaced(): Promise<void> {
    try {
      const rest = await this.input!.finish?.();
      if (rest !== undefined && rest !== "end") this.feed(rest);
    } catch (error) {
      const { log, path } = this.options;
      log.warn(
        `${path} was replaced before it was complete: ${(error as Error).message}; continuing with the new file`,
      );
    }
  }

  private end(): void {
    this.decoder!.end();
    this.ended = true;
  }

  /** A stream ends only when all of its records are settled, because they may be nacked. */
  private async afterEnd(signal: AbortSignal): Promise<boolean> {
    if (this.options.draining) throw endOfInput();
    if (this.opened!.regular) return false;
    if (this.queue.isEmpty) throw errors.FINISHED({ target: this.options.path });
    this.options.onStreamEnd?.();
    // Any commit ends the wait.
    await this.interrupted.wait(signal);
    return this.shouldContinue(signal);
  }

  /** A record without its delimiter may still be growing, so it is withheld; the operator should know. */
  private warnIfUnterminated(): void {
    const { clock, log, path } = this.options;
    const { pending, offset } = this.decoder!;
    if (pending === 0) return;
    const idle = (this.idle ??= { since: clock.monotonic(), warned: false });
    if (idle.warned || clock.monotonic() - idle.since < UNTERMINATED_MS) return;
    idle.warned = true;
    log.warn(
      `${path}: the last ${pending} bytes, from byte ${offset}, are not delivered until a delimiter follows or the route drains`,
    );
  }

  /** Wakes a waiting receive after each commit, for redeliveries and for the end of a stream. */
  private settled(): void {
    if (!this.ended && !this.queue.hasQueued) return;
    this.interrupted.notify();
    this.opened?.regular?.wake();
  }

  private shouldContinue(signal: AbortSignal): boolean {
    return !this.isClosed && !signal.aborted;
  }

  private async openLater(signal: AbortSignal): Promise<boolean> {
    const opened = await this.options.open();
    if (opened) {
      if (this.isClosed) await opened.input.close();
      else this.begin(opened);
      return true;
    }
    await this.orInterrupted(this.options.waitForFile(signal), signal);
    return this.shouldContinue(signal);
  }

  private async beginReplacement(): Promise<void> {
    const { regular } = this.opened!;
    this.replaced = false;
    this.generation = regular!.generation;
    this.followPredecessors(regular!);
    this.ackedOffset = 0;
    this.queuedOffset = 0;
    this.countsFromStart = false;
    const previous = this.input;
    this.input = await this.options.reopen(regular!);
    previous?.releaseBuffers?.();
    this.decoder = this.createDecoder(0, undefined);
  }

  /** Call while the decoder is still that of the previous file. */
  private followPredecessors(regular: RegularInput): void {
    const { lateWrites } = this.options;
    if (!lateWrites) return;

    const left = regular.takeLeft();
    if (left) {
      const { fd, identity, seen } = left;
      const { size } = seen;
      const end = this.input === regular ? { offset: size } : { offset: this.decoder!.offset, packedSize: size };
      lateWrites.add({ fd, position: { identity, seen, ...end }, header: this.header() });
    }
    regular.generation.predecessors = lateWrites.positions;
  }

  private createDecoder(offset: number, header: CsvStreamHeader | undefined, done = 0): RecordDecoder {
    return openDecoder({ ...this.options.decoder, offset, ...(header ? { header } : {}) }, done);
  }

  /** Resolves to the value, or to undefined on abort, close, failure or a nack. */
  private async orInterrupted<T>(value: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
    try {
      return await Promise.race([value, this.interrupted.wait(signal) as Promise<undefined>]);
    } finally {
      // Removes the waiter if it lost the race.
      this.interrupted.notify();
    }
  }

  private readAhead(): Promise<Chunk | "end"> {
    if (!this.prefetched) {
      this.prefetched = this.input!.next();
      // The next caller receives the rejection.
      this.prefetched.catch(() => {});
    }
    return this.prefetched;
  }
}

/** A chunk passed to the decoder. Its buffer is recycled exactly once, when nothing references it. */
class RetainedChunk {
  private readonly bytes: Buffer;
  /** The input that recycles the buffer. */
  private readonly input: ByteInput;
  /** Whether the decoder has consumed the chunk. */
  private isConsumed = false;
  /** Number of unreleased batches that reference the chunk. */
  private references = 0;
  private isRecycled = false;

  constructor(bytes: Buffer, input: ByteInput) {
    this.bytes = bytes;
    this.input = input;
  }

  /** Retains the chunk until the batch is released. */
  retainFor(decoded: DecodedBatch): DecodedBatch {
    this.references += 1;
    let isReleased = false;
    return {
      ...decoded,
      release: () => {
        if (isReleased) return;
        isReleased = true;
        this.references -= 1;
        this.recycle();
      },
    };
  }

  markConsumed(): void {
    this.isConsumed = true;
    this.recycle();
  }

  private recycle(): void {
    if (!this.isConsumed || this.references > 0 || this.isRecycled) return;
    this.isRecycled = true;
    this.input.recycle?.(this.bytes);
  }
}
