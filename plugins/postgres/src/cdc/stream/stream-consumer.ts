import {
  ChangeIds,
  ChangeLog,
  type ChangeStream,
  type CommitResult,
  DecodeError,
  DeliveryQueue,
  EMPTY_DELIVERY,
  FlowControl,
  type PartialTransaction,
} from "@mqb/cdc";
import { errors as commonErrors, type Delivery, type EndpointStatus, endOfInput, isMqbError } from "@mqb/sdk";
import { quoteIdentifier } from "@mqb/sql";
import { errors } from "../../errors.ts";
import { Decoder } from "../decode/decoder.ts";
import { Spools } from "../decode/spool.ts";
import { ACKED, PARTIAL_TRANSACTION, PROCESS } from "../open/session.ts";
import { METADATA_NAMES } from "../positions.ts";
import { classifyCdcError } from "../server/classify.ts";
import { formatLsn } from "../server/lsn.ts";
import { KeepAlive, type KeepAliveHost } from "./keep-alive.ts";
import { Replication, type StreamHost } from "./replication.ts";
import type { StreamSetup } from "./setup.ts";

const DRAIN_POLL_MS = 20;
const DONE: Promise<void> = Promise.resolve();

/** Streams a slot, confirms contiguous acks to the server, and redelivers after a nack. */
export class StreamConsumer implements ChangeStream, StreamHost, KeepAliveHost {
  private readonly setup: StreamSetup;
  private readonly log: ChangeLog;
  private readonly decoder: Decoder;
  private readonly spools: Spools;
  private readonly deliveries: DeliveryQueue;
  private readonly flow: FlowControl = new FlowControl();
  private stream!: Replication;
  private keepAlive!: KeepAlive;
  private failure: { readonly error: unknown } | undefined;
  private closing: Promise<void> | undefined;
  private readonly stopped: AbortController = new AbortController();
  private isReplaying = false;
  private isDecoding = false;
  /** The last commit contained a nack. */
  private hasNacked = false;

  private constructor(setup: StreamSetup) {
    const { slot, sourceMetadata, idHash } = setup;
    this.setup = setup;
    this.log = new ChangeLog(setup.position, setup.session.get(PARTIAL_TRANSACTION) as PartialTransaction | undefined);
    const fields = {
      ids: new ChangeIds(idHash),
      names: METADATA_NAMES,
      source: slot,
      sourceMetadata,
      isSnapshot: false,
    };
    this.deliveries = new DeliveryQueue(this.log, fields, (settled) => this.settled(settled), setup.skips);
    this.spools = new Spools({
      failed: (cause) =>
        this.onError(errors.SPOOL({ folder: this.spools.folder, reason: (cause as Error).message }, { cause })),
      drained: () => this.decodeAvailable(),
    });
    this.decoder = new Decoder(this.log, this.spools, setup.splitsKeyChange, setup.types, setup.isMirror);
  }

  static async open(setup: StreamSetup): Promise<StreamConsumer> {
    const { client, command, clock, target, slot, session } = setup;
    const consumer = new StreamConsumer(setup);
    try {
      consumer.stream = await Replication.start(client, command, clock, consumer);
    } catch (error) {
      throw classifyCdcError(error, target, slot);
    }
    session.set(PROCESS, consumer.stream.processId);
    consumer.keepAlive = new KeepAlive(setup, consumer.log, consumer.stream, consumer);
    if (!consumer.isStopped) consumer.keepAlive.begin();
    consumer.decodeAvailable();
    return consumer;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    for (;;) {
      if (this.failure) throw this.failure.error;
      if (this.closing) throw commonErrors.CLOSED({ target: this.setup.target });
      const delivery = this.deliveries.next(max);
      if (delivery) {
        this.onCapacity();
        return delivery;
      }
      if (signal.aborted) return EMPTY_DELIVERY;
      if (this.isDrained) throw endOfInput();
      await this.waitForRows(signal);
    }
  }

  close(): Promise<void> {
    return (this.closing ??= this.end());
  }

  status(): EndpointStatus {
    const { target, slot, publication } = this.setup;
    const { error } = this.failure ?? {};
    const end = this.keepAlive.serverEnd;
    const { confirmed } = this.log;
    return {
      healthy: !this.failure && !this.closing,
      target: `${target} ${publication}`,
      ...(error instanceof Error ? { error: error.message } : {}),
      details: {
        mode: "stream",
        slot,
        publication,
        confirmed_lsn: formatLsn(confirmed),
        received_lsn: formatLsn(this.log.position),
        server_lsn: formatLsn(end),
        lag_bytes: end > confirmed ? Number(end - confirmed) : 0,
        unsettled: this.log.unsettled,
        ...(this.spools.written > 0 ? { spooled_bytes: this.spools.written } : {}),
      },
    };
  }

  get confirmed(): bigint {
    return this.log.confirmed;
  }

  get signal(): AbortSignal {
    return this.stopped.signal;
  }

  onData(): void {
    this.decodeAvailable();
  }

  onError(error: unknown): void {
    if (this.isStopped) return;
    const { target, slot } = this.setup;
    this.failure = { error: classifyCdcError(error, target, slot) };
    this.stopped.abort();
    this.keepAlive?.stop();
    this.flow.notifyRows();
    this.onCapacity();
  }

  /** Decodes the received messages while the log has capacity. */
  private decodeAvailable(): void {
    const { stream, decoder, keepAlive } = this;
    if (!keepAlive || this.isDecoding || this.isStopped) return;
    this.isDecoding = true;
    try {
      while (!this.isBlocked && stream.next()) {
        const { bytes, start, end } = stream.frames;
        if (bytes[start] === 119) {
          if (end - start < 25) throw new DecodeError("truncated data message");
          keepAlive.onData(bytes.readUInt32BE(start + 9), bytes.readUInt32BE(start + 13));
          decoder.message(bytes, start + 25, end);
          if (decoder.replay) void this.replay();
          else if (decoder.pendingRelation) void this.resolveRelation();
        } else if (bytes[start] === 107) {
          keepAlive.onKeepalive(bytes.readBigUInt64BE(start + 1), bytes[start + 17] === 1);
        }
      }
    } catch (error) {
      this.onError(error);
    } finally {
      this.isDecoding = false;
    }
    if (this.failure) return;
    if (this.isBlocked) stream.pause();
    else stream.resume();
    if (this.log.hasReady || this.isDrained) this.flow.notifyRows();
  }

  private get isBlocked(): boolean {
    const { decoder, log, spools } = this;
    return (
      this.isReplaying ||
      decoder.replay !== undefined ||
      decoder.pendingRelation !== undefined ||
      log.isFull ||
      spools.isBacklogged
    );
  }

  /** Delivers a spooled transaction block by block. */
  private async replay(): Promise<void> {
    const { decoder, log } = this;
    const replay = decoder.replay!;
    this.isReplaying = true;
    try {
      decoder.beginReplay(replay);
      for await (const { bytes, ranges } of replay.spool.messages()) {
        for (let i = 0; i < ranges.length; i += 2) {
          decoder.replayed(bytes, ranges[i]!, ranges[i + 1]!);
          if (decoder.pendingRelation) await this.queryCatalog();
        }
        log.release(replay.lsn);
        this.flow.notifyRows();
        while (log.isFull && !this.isStopped) await this.flow.waitForCapacity();
        if (this.isStopped) return;
      }
      decoder.endReplay(replay);
      this.flow.notifyRows();
    } catch (error) {
      const { folder } = this.spools;
      this.onError(
        error instanceof DecodeError || isMqbError(error)
          ? error
          : errors.SPOOL({ folder, reason: (error as Error).message }, { cause: error }),
      );
    } finally {
      this.isReplaying = false;
    }
    // All rows of the transaction may have been rolled back or already acked.
    this.keepAlive.confirmNew();
    this.decodeAvailable();
  }

  /** Resolves a relation that needs a catalog query. */
  private async resolveRelation(): Promise<void> {
    try {
      await this.queryCatalog();
    } catch (error) {
      this.onError(error);
    }
    this.decodeAvailable();
  }

  private async queryCatalog(): Promise<void> {
    const { decoder } = this;
    decoder.resolveRelation(await this.setup.queryCatalog(decoder.pendingRelation!));
  }

  private get isStopped(): boolean {
    return this.closing !== undefined || this.failure !== undefined;
  }

  private settled({ range, to, hasNacked, hasAdvanced }: CommitResult): Promise<void> {
    const { log } = this;
    const { session, checkpointer } = this.setup;
    if (to > range.from) session.set(PARTIAL_TRANSACTION, log.ackedPartOf(range, to));
    this.hasNacked = hasNacked;
    if (hasNacked) this.flow.notifyRows();
    if (!hasAdvanced) return DONE;
    session.set(ACKED, log.confirmed);
    // If the stream has failed, the next one resumes from the session.
    this.keepAlive.confirm();
    return checkpointer?.save(log.confirmed) ?? DONE;
  }

  private get isDrained(): boolean {
    const { end } = this.setup;
    const { log } = this;
    return end !== undefined && !log.hasReady && !log.isOpen && log.position >= end;
  }

  private async waitForRows(signal: AbortSignal): Promise<void> {
    const { end, clock } = this.setup;
    let cancelRequest: () => void = () => {};
    // An idle server reports its position only on request.
    const requestPosition = (): void => {
      if (!this.isBlocked) this.keepAlive.confirm(true);
      cancelRequest = clock.timer(DRAIN_POLL_MS, requestPosition);
    };
    if (end !== undefined) cancelRequest = clock.timer(DRAIN_POLL_MS, requestPosition);
    await this.flow.waitForRows(signal);
    cancelRequest();
  }

  private onCapacity(): void {
    if (this.flow.notifyCapacity()) return;
    if (this.stream && !this.stream.isReading && !this.isBlocked) queueMicrotask(() => this.decodeAvailable());
  }

  private async end(): Promise<void> {
    this.stopped.abort();
    this.keepAlive.stop();
    this.flow.notifyRows();
    this.onCapacity();
    const { log, setup } = this;
    // A reconnect needs the slot.
    const isLast = !this.failure && log.unsettled === 0 && !this.hasNacked;
    this.keepAlive.confirm();
    const drops = isLast && setup.isTemporary;
    const isDropped = await this.stream.close(
      drops ? `DROP_REPLICATION_SLOT ${quoteIdentifier(setup.slot)}` : undefined,
    );
    if (drops && !isDropped)
      setup.log.warn(
        `${setup.target} did not confirm that the replication slot "${setup.slot}" was dropped; if it still exists, it retains the log until you run SELECT pg_drop_replication_slot('${setup.slot}')`,
      );
    await this.spools.close();
    await setup.checkpointer?.settled();
    await setup.release();
  }
}
