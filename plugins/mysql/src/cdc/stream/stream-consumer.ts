import {
  type ChangeFilter,
  ChangeIds,
  ChangeLog,
  type ChangeStream,
  type CommitResult,
  DecodeError,
  DeliveryQueue,
  EMPTY_DELIVERY,
  FlowControl,
  type IdHash,
  type LatestWriter,
  type PartialTransaction,
} from "@mqb/cdc";
import {
  type Clock,
  errors as commonErrors,
  type Delivery,
  type EndpointStatus,
  endOfInput,
  isMqbError,
  type Logger,
} from "@mqb/sdk";
import { type TablePatterns } from "@mqb/sql";
import type { MysqlPool } from "../../client/pool.ts";
import { errors } from "../../errors.ts";
import { byteOf, fileName, fileOf, formatPosition, metadataNames } from "../binlog-position.ts";
import { Columns } from "../columns.ts";
import { Decoder, type DecoderHost, type MirrorHooks } from "../decode/decoder.ts";
import type { Table } from "../decode/row-writer.ts";
import { tablesIn } from "../decode/statement.ts";
import type { TableMap } from "../decode/table-map.ts";
import { classifyCdcError, logFiles, type Server, withSession } from "../server.ts";
import { Binlog, type BinlogHost } from "./binlog.ts";

export interface StreamSetup {
  readonly pool: MysqlPool;
  readonly server: Server;
  readonly patterns: TablePatterns;
  readonly mirror?: { readonly skips: ChangeFilter; readonly hooks: MirrorHooks };
  /** The cursor id. */
  readonly source: string;
  readonly target: string;
  readonly base: string;
  readonly position: bigint;
  /** The end of the log when the stream was opened. */
  readonly end: bigint;
  readonly isDraining: boolean;
  readonly serverId: number;
  readonly heartbeatMs: number;
  readonly idHash: IdHash;
  readonly sourceMetadata: boolean;
  readonly splitsKeyChange: boolean;
  readonly clock: Clock;
  readonly session: Map<string, unknown>;
  readonly checkpointer: LatestWriter<bigint>;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly release: () => Promise<void>;
}

/** The number of missed heartbeats that is a timeout. */
const MAX_MISSED_HEARTBEATS = 3;
const DONE: Promise<void> = Promise.resolve();

/** Session key of the last acked position. */
export const ACKED = "mysql_cdc acked";
/** Session key of the acked rows of the next transaction. */
export const PARTIAL_TRANSACTION = "mysql_cdc part";

/** Streams the binary log, stores the position of contiguous acks, and redelivers after a nack. */
export class StreamConsumer implements ChangeStream, BinlogHost, DecoderHost {
  private readonly setup: StreamSetup;
  private readonly log: ChangeLog;
  private readonly decoder: Decoder;
  private readonly deliveries: DeliveryQueue;
  private readonly flow: FlowControl = new FlowControl();
  private readonly columns = new Columns();
  private tables = new Map<TableMap, Table>();
  private binlog: Binlog | undefined;
  private failure: { readonly error: unknown } | undefined;
  private closing: Promise<void> | undefined;
  private isResolving = false;
  private saved: bigint;
  private files: ReadonlyMap<number, number> = new Map();
  private cancelTick: () => void = () => {};

  private constructor(setup: StreamSetup) {
    this.setup = setup;
    this.log = new ChangeLog(setup.position, setup.session.get(PARTIAL_TRANSACTION) as PartialTransaction | undefined);
    const { base, source, sourceMetadata, idHash } = setup;
    const fields = {
      ids: new ChangeIds(idHash),
      names: metadataNames(base),
      source,
      sourceMetadata,
      isSnapshot: false,
    };
    this.deliveries = new DeliveryQueue(this.log, fields, (settled) => this.settled(settled), setup.mirror?.skips);
    this.saved = setup.position;
    this.decoder = new Decoder(this.log, this, {
      isMariaDb: setup.server.isMariaDb,
      hasChecksums: setup.server.hasChecksums,
      splitsKeyChange: setup.splitsKeyChange,
      mirror: setup.mirror?.hooks,
      file: fileOf(setup.position),
      byte: byteOf(setup.position),
    });
  }

  static async open(setup: StreamSetup): Promise<StreamConsumer> {
    const consumer = new StreamConsumer(setup);
    const { pool, serverId, heartbeatMs, clock, signal, base, position, target } = setup;
    consumer.files = await withSession(pool, logFiles, signal);
    try {
      const file = fileName(base, fileOf(position));
      consumer.binlog = new Binlog(clock, consumer);
      await consumer.binlog.start({ pool, file, byte: byteOf(position), serverId, heartbeatMs, signal });
    } catch (error) {
      signal.throwIfAborted();
      throw classifyCdcError(error, target, formatPosition(base, position));
    }
    consumer.updateFlow();
    consumer.tick();
    return consumer;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    for (;;) {
      if (this.failure) throw this.failure.error;
      if (this.closing) throw commonErrors.CLOSED({ target: this.setup.target });
      const delivery = this.deliveries.next(max);
      if (delivery) {
        this.updateFlow();
        return delivery;
      }
      if (signal.aborted) return EMPTY_DELIVERY;
      if (this.isDrained) throw endOfInput();
      await this.flow.waitForRows(signal);
    }
  }

  close(): Promise<void> {
    return (this.closing ??= this.end());
  }

  status(): EndpointStatus {
    const { target, source, base } = this.setup;
    const { error } = this.failure ?? {};
    const { confirmed, position, unsettled } = this.log;
    return {
      healthy: !this.failure && !this.closing,
      target,
      ...(error instanceof Error ? { error: error.message } : {}),
      details: {
        mode: "stream",
        source,
        confirmed_position: formatPosition(base, confirmed),
        received_position: formatPosition(base, position),
        lag_bytes: this.lag(),
        unsettled,
      },
    };
  }

  get confirmed(): bigint {
    return this.log.confirmed;
  }

  event(bytes: Buffer, at: number, end: number): void {
    if (this.isStopped) return;
    const { decoder, log } = this;
    try {
      decoder.event(bytes, at, end);
    } catch (error) {
      return void this.onError(error);
    }
    if (decoder.unknown) void this.resolve(decoder.unknown);
    if (this.isBlocked) this.binlog?.pause();
    if (log.hasReady || this.isDrained) this.flow.notifyRows();
  }

  onError(error: unknown): void {
    if (this.isStopped) return;
    const { target, base } = this.setup;
    this.failure = {
      error:
        error instanceof DecodeError
          ? errors.STREAM({ target, reason: `${error.message} at ${this.currentPosition()}` }, { cause: error })
          : isMqbError(error)
            ? error
            : classifyCdcError(error, target, formatPosition(base, this.log.position)),
    };
    this.cancelTick();
    this.binlog?.close();
    this.flow.notifyRows();
  }

  wants(schema: string, table: string): boolean {
    return this.setup.patterns.matches({ schema, table });
  }

  tableOf(map: TableMap): Table | undefined {
    return this.tables.get(map);
  }

  invalidateColumns(): void {
    this.tables = new Map();
  }

  unsupported(reason: Parameters<DecoderHost["unsupported"]>[0], text: string, defaultSchema = ""): void {
    // The statement names no selected table.
    if (reason === "statement" && !tablesIn(text, defaultSchema).some((table) => this.setup.patterns.matches(table)))
      return;
    const what =
      reason === "statement"
        ? "a statement was written instead of rows; binlog_format was not ROW in its session"
        : text;
    throw errors.NO_ROW_DATA({ position: this.currentPosition(), reason: what });
  }

  warn(message: string): void {
    this.setup.log.warn(`${message} (${this.currentPosition()} of ${this.setup.target})`);
  }

  private currentPosition(): string {
    return formatPosition(this.setup.base, this.decoder.position);
  }

  /** Resolves a table's columns before its rows are decoded. */
  private async resolve(map: TableMap): Promise<void> {
    this.isResolving = true;
    this.decoder.unknown = undefined;
    try {
      const position = this.currentPosition();
      this.tables.set(
        map,
        await withSession(this.setup.pool, (session) => this.columns.resolve(session, map, position)),
      );
    } catch (error) {
      this.onError(error);
    } finally {
      this.isResolving = false;
    }
    this.updateFlow();
  }

  private get isBlocked(): boolean {
    return this.isResolving || this.log.isFull;
  }

  private get isStopped(): boolean {
    return this.closing !== undefined || this.failure !== undefined;
  }

  /** Pauses or resumes reading. */
  private updateFlow(): void {
    if (this.isStopped || !this.binlog) return;
    if (this.isBlocked) this.binlog.pause();
    else this.binlog.resume();
  }

  /** Counts intervals instead of measuring time, because a stalled process runs this timer before it reads its socket. */
  private tick(missed = 0): void {
    const { clock, heartbeatMs, target, pool } = this.setup;
    const { lastReceivedAt } = this.binlog!;
    this.cancelTick = clock.timer(heartbeatMs, () => {
      if (this.isStopped) return;
      const sinceMs = clock.monotonic() - this.binlog!.lastReceivedAt;
      const isSilent = this.binlog!.isReading && this.binlog!.lastReceivedAt === lastReceivedAt;
      if (isSilent && missed + 1 >= MAX_MISSED_HEARTBEATS)
        return this.onError(commonErrors.TIMEOUT({ target, reason: `no data for ${Math.round(sinceMs)} ms` }));
      // Changes of other tables advance the position without an ack.
      if (this.log.confirmed > this.saved) void this.save();
      withSession(pool, logFiles).then(
        (files) => {
          this.files = files;
        },
        () => {
          // The file sizes are used only for the reported lag.
        },
      );
      this.tick(isSilent ? missed + 1 : 0);
    });
  }

  /** The unacked bytes of the log, based on the last known file sizes. */
  private lag(): number {
    const { confirmed, position } = this.log;
    let bytes = 0;
    for (const [file, size] of this.files)
      if (file > fileOf(confirmed)) bytes += size;
      else if (file === fileOf(confirmed)) bytes += Math.max(0, size - byteOf(confirmed));
    const read = fileOf(position) === fileOf(confirmed) ? byteOf(position) - byteOf(confirmed) : 0;
    return Math.max(bytes, read);
  }

  private settled({ range, to, hasNacked, hasAdvanced }: CommitResult): Promise<void> {
    const { session } = this.setup;
    if (to > range.from) session.set(PARTIAL_TRANSACTION, this.log.ackedPartOf(range, to));
    if (hasNacked) this.flow.notifyRows();
    if (!hasAdvanced) return DONE;
    // A reconnect resumes here.
    session.set(ACKED, this.log.confirmed);
    return this.save();
  }

  private save(): Promise<void> {
    this.saved = this.log.confirmed;
    return this.setup.checkpointer.save(this.saved);
  }

  private get isDrained(): boolean {
    const { log } = this;
    return this.setup.isDraining && !log.hasReady && !log.isOpen && !this.isResolving && log.position >= this.setup.end;
  }

  private async end(): Promise<void> {
    this.cancelTick();
    this.flow.notifyRows();
    this.binlog?.close();
    if (this.log.confirmed > this.saved) void this.save();
    await this.setup.checkpointer.settled();
    await this.binlog?.ended();
    await this.setup.release();
  }
}
