import { randomInt } from "node:crypto";
import { type ChangeCheckpoint, consumeOf, LatestWriter } from "@mqb/cdc";
import { type OpenContext, silentLogger } from "@mqb/sdk";
import { type TablePatterns } from "@mqb/sql";
import { MysqlPool } from "../client/pool.ts";
import type { Session } from "../client/session.ts";
import { errors } from "../errors.ts";
import { formatPosition, parsePosition } from "./binlog-position.ts";
import { type CdcConfig, heartbeatOf, sourceName } from "./config.ts";
import { openCheckpoint } from "./positions.ts";
import { checkPosition, endOfLog, type LogEnd, type Server, withSession } from "./server.ts";
import { ACKED, PARTIAL_TRANSACTION, StreamConsumer, type StreamSetup } from "./stream/stream-consumer.ts";

/** One connection reads the log or the snapshot, and the others query the catalog. */
export function connectCdc(
  config: CdcConfig,
  { path, baseDir, signal }: Pick<OpenContext, "path" | "baseDir" | "signal">,
): Promise<MysqlPool> {
  const settings = {
    url: config.url,
    ...(config.tls == null ? {} : { tls: config.tls }),
    maxConnections: 3,
    minConnections: 0,
    acquireTimeoutMs: 30_000,
    idleTimeoutMs: 600_000,
    maxLifetimeMs: 1_800_000,
    testBeforeAcquire: false,
    create: false,
  };
  return MysqlPool.connect(settings, { path, baseDir, signal, log: silentLogger });
}

interface StreamOptions extends Pick<StreamSetup, "mirror" | "release"> {
  readonly server: Server;
  readonly patterns: TablePatterns;
  /** Runs before each write of the position. */
  readonly beforeCheckpoint?: () => Promise<void>;
}

/** The connections and the checkpoint of one opened source. */
export class Resources {
  readonly config: CdcConfig;
  readonly context: OpenContext;
  readonly pool: MysqlPool;
  readonly target: string;
  checkpoint: ChangeCheckpoint | undefined;

  constructor(config: CdcConfig, context: OpenContext, pool: MysqlPool) {
    this.config = config;
    this.context = context;
    this.pool = pool;
    this.target = pool.target;
  }

  async openCheckpoint(): Promise<void> {
    const { config, context } = this;
    const { checkpoint_store: store, cursor_id: id } = config;
    if (store != null && id != null) this.checkpoint = await openCheckpoint(config, store, context);
    else if (consumeOf(config) !== "snapshot")
      throw errors.STORE_REQUIRED({ field: id == null ? "cursor_id" : "checkpoint_store" });
  }

  async dispose(): Promise<void> {
    await this.checkpoint?.close();
    await this.pool.close();
  }

  withSession<T>(work: (session: Session) => Promise<T>): Promise<T> {
    return withSession(this.pool, work, this.context.signal);
  }

  get sourceMetadata(): boolean {
    return this.context.positions || this.config.source_metadata === true;
  }

  async hasPosition(): Promise<boolean> {
    return this.context.session.has(ACKED) || (await this.checkpoint!.readPosition(parsePosition)) !== undefined;
  }

  /** Makes the next stream start at `start`. */
  async resetPosition(start: LogEnd, server: Server): Promise<void> {
    this.context.session.delete(ACKED);
    this.context.session.delete(PARTIAL_TRANSACTION);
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

  async openStream({ server, beforeCheckpoint, ...options }: StreamOptions): Promise<StreamConsumer> {
    const { config, context, target, pool } = this;
    const checkpoint = this.checkpoint!;
    const invalid = await this.positionError(server);
    if (invalid) throw invalid;
    const end = await this.withSession(endOfLog);
    const stored = await checkpoint.readPosition(parsePosition);
    const position = (context.session.get(ACKED) as bigint | undefined) ?? stored?.value.position ?? end.position;
    const write = async (confirmed: bigint): Promise<void> => {
      await beforeCheckpoint?.();
      await checkpoint.writePosition(formatPosition(end.base, confirmed), server.identity);
    };
    // A run that ends before its first ack must continue from here too.
    if (!stored) await write(position);
    return StreamConsumer.open({
      ...options,
      pool,
      server,
      source: sourceName(config),
      target,
      base: end.base,
      position,
      end: end.position,
      isDraining: context.draining,
      // Manually assigned ids are small.
      // The server disconnects an earlier replica with the same id, which a dry run must not cause.
      serverId: (this.context.readOnly ? undefined : config.server_id) ?? randomInt(0x8000_0000, 0xffff_ffff),
      heartbeatMs: heartbeatOf(config),
      idHash: config.id_hash ?? "fnv1a",
      sourceMetadata: this.sourceMetadata,
      splitsKeyChange: config.split_key_change === true,
      clock: context.clock,
      session: context.session,
      checkpointer: new LatestWriter(write, context.log, `the position of ${config.cursor_id} in the log of ${target}`),
      log: context.log,
      signal: context.signal,
    });
  }
}
