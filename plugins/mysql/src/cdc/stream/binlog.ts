import { type Clock, onAbort } from "@mqb/sdk";
import type { Dump } from "../../client/dump.ts";
import type { MysqlPool } from "../../client/pool.ts";
import type { Session } from "../../client/session.ts";

const COM_BINLOG_DUMP = 0x12;
/** The default of one minute would disconnect a reader with a slow sink. */
const WRITE_TIMEOUT_S = 31_536_000;

interface BinlogHost {
  /** `bytes[at .. end)` is valid only during the call. */
  event(bytes: Buffer, at: number, end: number): void;
  /** The stream has failed. */
  onError(error: unknown): void;
}

export interface BinlogSetup {
  readonly pool: MysqlPool;
  readonly file: string;
  readonly byte: number;
  readonly serverId: number;
  readonly heartbeatMs: number;
  readonly signal: AbortSignal;
}

/** A binary log dump on a dedicated connection. */
export class Binlog {
  /** The monotonic time of the last packet. */
  lastReceivedAt: number;
  private readonly clock: Clock;
  private readonly host: BinlogHost;
  private session: Session | undefined;
  private dump: Dump | undefined;
  private isPaused = false;
  private isStopped = false;
  private started: { resolve(): void; reject(error: unknown): void } | undefined;
  private starting: Promise<void> = Promise.resolve();
  private done: () => void = () => {};
  private running: Promise<void> = Promise.resolve();

  constructor(clock: Clock, host: BinlogHost) {
    this.clock = clock;
    this.host = host;
    this.lastReceivedAt = clock.monotonic();
  }

  /** Resolves on the first packet. Call it once. */
  async start(setup: BinlogSetup): Promise<void> {
    this.starting = new Promise<void>((resolve, reject) => {
      this.started = { resolve, reject };
    });
    this.running = setup.pool.use((session) => this.run(session, setup)).catch((error) => this.fail(error));
    const removeListener = onAbort(setup.signal, () => this.close());
    try {
      await this.starting;
    } finally {
      removeListener();
      this.started = undefined;
    }
  }

  pause(): void {
    if (this.isPaused || this.isStopped) return;
    this.isPaused = true;
    this.dump?.pause();
  }

  resume(): void {
    if (!this.isPaused || this.isStopped) return;
    this.isPaused = false;
    // The idle timeout does not count the time that reading was paused.
    this.lastReceivedAt = this.clock.monotonic();
    this.dump?.resume();
  }

  get isReading(): boolean {
    return !this.isPaused;
  }

  close(): void {
    this.isStopped = true;
    this.started?.reject(new Error("the stream was closed"));
    this.session?.destroy();
    this.done();
  }

  /** Resolves when the connection is released. */
  ended(): Promise<void> {
    return this.running;
  }

  private async run(session: Session, setup: BinlogSetup): Promise<void> {
    this.session = session;
    const { heartbeatMs } = setup;
    await session.query(
      `SET @master_binlog_checksum = @@GLOBAL.binlog_checksum, @source_binlog_checksum = @@GLOBAL.binlog_checksum, @mariadb_slave_capability = 4, @master_heartbeat_period = ${heartbeatMs}000000, @source_heartbeat_period = ${heartbeatMs}000000, @@SESSION.net_write_timeout = ${WRITE_TIMEOUT_S}`,
    );
    if (this.isStopped) return;
    const stopped = new Promise<void>((resolve) => {
      this.done = resolve;
    });
    const dump = session.dump(commandOf(setup), {
      // Each event is prefixed with an OK byte.
      packet: (bytes, at, end) => this.packet(bytes, at + 1, end),
      ended: (error) => this.fail(error),
    });
    this.dump = dump;
    // After the first packet, the reader expects heartbeats.
    await session.request((resolve) => void this.starting.then(resolve, resolve));
    await stopped;
    // The connection cannot be reused.
    session.lost ??= new Error("its stream has ended");
  }

  private packet(bytes: Buffer, at: number, end: number): void {
    this.lastReceivedAt = this.clock.monotonic();
    if (this.isStopped) return;
    this.started?.resolve();
    this.host.event(bytes, at, end);
  }

  private fail(error: unknown): void {
    this.done();
    if (this.isStopped) return;
    this.isStopped = true;
    if (this.started) this.started.reject(error);
    else this.host.onError(error);
  }
}

function commandOf({ file, byte, serverId }: BinlogSetup): Buffer {
  const name = Buffer.from(file);
  const command = Buffer.alloc(11 + name.length);
  command[0] = COM_BINLOG_DUMP;
  command.writeUInt32LE(byte, 1);
  command.writeUInt32LE(serverId, 7);
  name.copy(command, 11);
  return command;
}
