import { cdcErrors, DecodeError, type LogReader, type StreamHost } from "@mqb/cdc";
import { errors as commonErrors, type EndpointStatus, isMqbError, type OpenContext } from "@mqb/sdk";
import type { TablePatterns, ValueOptions } from "@mqb/sql/unstable";
import type { MysqlPool } from "../../client/pool.ts";
import { errors } from "../../errors.ts";
import { byteOf, bytesAfter, fileName, fileOf, formatPosition } from "../binlog-position.ts";
import { Columns } from "../columns.ts";
import { Decoder, type DecoderHost, type MirrorHooks } from "../decode/decoder.ts";
import type { Table } from "../decode/rows.ts";
import type { TableMap } from "../decode/table-map.ts";
import { classifyCdcError, logFiles, type Server, withSession } from "../server.ts";
import { Binlog } from "./binlog.ts";

export interface BinlogReaderSetup {
  readonly pool: MysqlPool;
  readonly server: Server;
  readonly patterns: TablePatterns;
  readonly mirror: MirrorHooks | undefined;
  /** The cursor id. */
  readonly source: string;
  /** The log file name without its number. */
  readonly base: string;
  readonly position: bigint;
  readonly serverId: number;
  readonly heartbeatMs: number;
  readonly splitsKeyChange: boolean;
  readonly values: ValueOptions;
  readonly context: Pick<OpenContext, "clock" | "log" | "signal" | "reportDropped">;
}

/** The number of missed heartbeats that is a timeout. */
const MAX_MISSED_HEARTBEATS = 3;
const UNDECODABLE = new Set<string>(["MQB_MYSQL_COLUMN", "MQB_MYSQL_INCOMPLETE_CHANGE"]);

/** Decodes the binary log. Reading pauses while the change log is full or the catalog is queried. */
export class BinlogReader implements LogReader, DecoderHost {
  isResolving = false;
  private readonly setup: BinlogReaderSetup;
  private readonly host: StreamHost;
  private readonly decoder: Decoder;
  private readonly binlog: Binlog;
  private readonly columns: Columns;
  private tables = new Map<TableMap, Table | string>();
  private files: ReadonlyMap<number, number> = new Map();
  private cancelTick: () => void = () => {};

  constructor(setup: BinlogReaderSetup, host: StreamHost) {
    const { server, splitsKeyChange, mirror, position, context } = setup;
    this.setup = setup;
    this.host = host;
    this.columns = new Columns(setup.values);
    this.decoder = new Decoder(host.log, this, {
      isMariaDb: server.isMariaDb,
      hasChecksums: server.hasChecksums,
      lowerCaseNames: server.lowerCaseNames,
      splitsKeyChange,
      mirror,
      file: fileOf(position),
      byte: byteOf(position),
    });
    this.binlog = new Binlog(context.clock, {
      event: (bytes, at, end) => this.event(bytes, at, end),
      onError: (error) => host.fail(error),
    });
  }

  async start(): Promise<void> {
    const { pool, serverId, heartbeatMs, base, position } = this.setup;
    const { signal } = this.setup.context;
    this.files = await withSession(pool, logFiles, signal);
    await withSession(pool, (session) => this.columns.loadCollations(session), signal);
    try {
      const file = fileName(base, fileOf(position));
      await this.binlog.start({ pool, file, byte: byteOf(position), serverId, heartbeatMs, signal });
    } catch (error) {
      signal.throwIfAborted();
      throw classifyCdcError(error, pool.target, formatPosition(base, position));
    }
    this.resume();
    this.tick();
  }

  resume(): void {
    if (this.host.isStopped) return;
    if (this.isBlocked) this.binlog.pause();
    else this.binlog.resume();
  }

  classify(error: unknown): Error {
    const { target } = this.setup.pool;
    if (isMqbError(error)) return error;
    if (error instanceof DecodeError)
      return cdcErrors.STREAM({ target, reason: `${error.message} at ${this.currentPosition()}` }, { cause: error });
    return classifyCdcError(error, target, formatPosition(this.setup.base, this.host.log.position));
  }

  status(): Pick<EndpointStatus, "target" | "details"> {
    const { pool, source, base } = this.setup;
    const { confirmed, position } = this.host.log;
    return {
      target: pool.target,
      details: {
        source,
        confirmed_position: formatPosition(base, confirmed),
        received_position: formatPosition(base, position),
        lag_bytes: this.lag(),
      },
    };
  }

  stop(): void {
    this.cancelTick();
    this.binlog.close();
  }

  async close(): Promise<void> {
    this.stop();
    await this.host.savePosition();
    await this.binlog.ended();
  }

  wants(schema: string, table: string): boolean {
    return this.setup.patterns.matches({ schema, table });
  }

  tableOf(map: TableMap): Table | string | undefined {
    return this.tables.get(map);
  }

  invalidateColumns(): void {
    this.tables = new Map();
  }

  charsetOf(collation: number): string | undefined {
    return this.columns.charsetOf(collation);
  }

  unsupported(reason: string): void {
    throw errors.INCOMPLETE_CHANGE({ position: this.currentPosition(), reason });
  }

  waitFor(work: Promise<void>): void {
    this.isResolving = true;
    void work
      .catch((error: unknown) => this.host.fail(error))
      .then(() => {
        this.isResolving = false;
        this.host.decoded();
        this.resume();
      });
  }

  diverged(reason: string): void {
    const { context, pool } = this.setup;
    const position = this.currentPosition();
    const hint = "copy the table again; consume: mirror does that by itself";
    const subject = `the change at ${position}`;
    context.reportDropped(position, cdcErrors.NOT_CAPTURED({ subject, target: pool.target, reason }, { hint }));
  }

  private event(bytes: Buffer, at: number, end: number): void {
    const { decoder, host } = this;
    if (host.isStopped) return;
    try {
      decoder.event(bytes, at, end);
    } catch (error) {
      return void host.fail(error);
    }
    if (decoder.unknown) this.waitFor(this.resolve(decoder.unknown));
    if (this.isBlocked) this.binlog.pause();
    host.decoded();
  }

  private currentPosition(): string {
    return formatPosition(this.setup.base, this.decoder.position);
  }

  /** Resolves a table's columns before its rows are decoded. */
  private async resolve(map: TableMap): Promise<void> {
    this.decoder.unknown = undefined;
    const position = this.currentPosition();
    try {
      this.tables.set(
        map,
        await withSession(this.setup.pool, (session) => this.columns.resolve(session, map, position)),
      );
    } catch (error) {
      // A snapshot can read what the log cannot describe.
      if (!this.setup.mirror || !isMqbError(error) || !UNDECODABLE.has(error.code)) throw error;
      this.tables.set(map, error.message);
    }
  }

  private get isBlocked(): boolean {
    return this.isResolving || this.host.log.isFull;
  }

  /** Counts intervals instead of measuring time, because a stalled process runs this timer before it reads its socket. */
  private tick(missed = 0): void {
    const { heartbeatMs, pool } = this.setup;
    const { clock } = this.setup.context;
    const { target } = pool;
    const { lastReceivedAt } = this.binlog;
    this.cancelTick = clock.timer(heartbeatMs, () => {
      if (this.host.isStopped) return;
      const sinceMs = clock.monotonic() - this.binlog.lastReceivedAt;
      const isSilent = this.binlog.isReading && this.binlog.lastReceivedAt === lastReceivedAt;
      if (isSilent && missed + 1 >= MAX_MISSED_HEARTBEATS)
        return this.host.fail(commonErrors.TIMEOUT({ target, reason: `no data for ${Math.round(sinceMs)} ms` }));
      // Changes of other tables advance the position without an ack.
      void this.host.savePosition();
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
    const { confirmed, position } = this.host.log;
    const read = fileOf(position) === fileOf(confirmed) ? byteOf(position) - byteOf(confirmed) : 0;
    return Math.max(bytesAfter(this.files, confirmed), read);
  }
}
