import { randomInt } from "node:crypto";
import { ACKED, CaptureSource, ChangeCheckpoint, type StreamConsumer, type StreamOptions } from "@mqb/cdc";
import { type CheckpointContext, type OpenContext, silentLogger } from "@mqb/sdk";
import {
  type ConnectContext,
  databaseLocation,
  settingsOf,
  type TablePatterns,
  valueOptionsOf,
} from "@mqb/sql/unstable";
import { MysqlPool } from "../client/pool.ts";
import type { Session } from "../client/session.ts";
import { dialect } from "../dialect/dialect.ts";
import { errors } from "../errors.ts";
import { formatPosition, metadataNames, parsePosition } from "./binlog-position.ts";
import { type CdcConfig, sourceName } from "./config.ts";
import type { MirrorHooks } from "./decode/decoder.ts";
import { checkPosition, endOfLog, type LogEnd, type Server, withSession } from "./server.ts";
import { BinlogReader } from "./stream/binlog-reader.ts";

const DEFAULT_HEARTBEAT_MS = 10_000;

/** One connection reads the log or the snapshot, and the others query the catalog. */
export function connectCdc(
  config: CdcConfig,
  { path, baseDir, signal, local, log = silentLogger }: Omit<ConnectContext, "log"> & Partial<ConnectContext>,
): Promise<MysqlPool> {
  const { url, tls, response_timeout_ms } = config;
  const settings = settingsOf({ url, tls, response_timeout_ms, max_connections: 3 }, "input");
  return MysqlPool.connect(settings, { path, baseDir, signal, local, log });
}

export function sourceOf(config: CdcConfig): string {
  return `mysql_cdc:${sourceName(config)}`;
}

export function openCheckpoint(
  config: CdcConfig,
  store: string,
  context: Pick<CheckpointContext, "baseDir" | "clock" | "openStore">,
): Promise<ChangeCheckpoint> {
  const source = sourceOf(config);
  const location = databaseLocation(config.url, dialect, context.baseDir);
  return ChangeCheckpoint.open({ store, location, id: sourceName(config), key: source, source }, context);
}

interface MirrorOptions extends Pick<StreamOptions, "skips" | "beforeCheckpoint"> {
  readonly hooks?: MirrorHooks;
}

/** The connections and the checkpoint of one opened source. */
export class Resources extends CaptureSource<CdcConfig> {
  private readonly pool: MysqlPool;

  constructor(config: CdcConfig, context: OpenContext, pool: MysqlPool) {
    super(config, context, pool.target, sourceName(config));
    this.pool = pool;
  }

  async openCheckpoint(): Promise<void> {
    const { config, context } = this;
    const { checkpoint_store: store, cursor_id: id } = config;
    if (store != null && id != null) this.checkpoint = await openCheckpoint(config, store, context);
    else if (this.consume !== "snapshot")
      throw errors.STORE_REQUIRED({ field: id == null ? "cursor_id" : "checkpoint_store" });
  }

  async dispose(): Promise<void> {
    await this.checkpoint?.close();
    await this.pool.close();
  }

  withSession<T>(work: (session: Session) => Promise<T>): Promise<T> {
    return withSession(this.pool, work, this.context.signal);
  }

  async hasPosition(): Promise<boolean> {
    return this.context.session.has(ACKED) || (await this.checkpoint!.readPosition(parsePosition)) !== undefined;
  }

  /** Makes the next stream start at `start`. */
  async resetPosition(start: LogEnd, server: Server): Promise<void> {
    this.forgetAcks();
    await this.beginIncarnation();
    await this.checkpoint!.writePosition(formatPosition(start.base, start.position), server.identity);
  }

  /** Returns an error if the server's log does not contain the stored position. */
  async positionError(server: Server): Promise<Error | undefined> {
    const stored = await this.checkpoint!.readPosition(parsePosition);
    if (!stored) return undefined;
    const where = { target: this.target, position: stored.text };
    if (stored.server !== undefined && stored.server !== server.identity)
      return errors.FOREIGN_POSITION({ ...where, reason: "it was written for another server" });
    const { base, position } = stored.value;
    const problem = await this.withSession((session) => checkPosition(session, base, position));
    return (
      problem && (problem.isPurged ? errors.PURGED : errors.FOREIGN_POSITION)({ ...where, reason: problem.reason })
    );
  }

  async openStream(server: Server, patterns: TablePatterns, mirror: MirrorOptions = {}): Promise<StreamConsumer> {
    const { config, context, pool } = this;
    const { skips, beforeCheckpoint, hooks } = mirror;
    const checkpoint = this.checkpoint!;
    const invalid = await this.positionError(server);
    if (invalid) throw invalid;
    const { base, position: end } = await this.withSession(endOfLog);
    const stored = await checkpoint.readPosition(parsePosition);
    const acked = context.session.get(ACKED);
    // Changes of other tables advance only the stored position.
    const isStoredLater = stored !== undefined && stored.value.position > (acked ?? 0n);
    const position = isStoredLater ? stored.value.position : (acked ?? end);
    // A run that ends before its first ack must continue from here too.
    if (!stored) {
      await beforeCheckpoint?.(position);
      await checkpoint.writePosition(formatPosition(base, position), server.identity);
    }
    const setup = {
      pool,
      server,
      patterns,
      mirror: hooks,
      source: sourceName(config),
      base,
      position,
      // Manually assigned ids are small.
      // The server disconnects an earlier replica with the same id, which a dry run must not cause.
      serverId: (context.readOnly ? undefined : config.server_id) ?? randomInt(0x8000_0000, 0xffff_ffff),
      heartbeatMs: config.heartbeat_ms ?? DEFAULT_HEARTBEAT_MS,
      values: valueOptionsOf(config),
      splitsKeyChange: config.split_key_change === true,
      context,
    };
    const names = metadataNames(base);
    return this.stream(
      { position, end: context.drain ? end : undefined, names, server: server.identity, skips, beforeCheckpoint },
      (host) => new BinlogReader(setup, host),
    );
  }
}
