import { tlsFailure } from "@mqb/net";
import { AbortScope, errors as commonErrors, type MqbError, orAborted } from "@mqb/sdk";
import {
  afterGrace,
  type ConnectContext,
  type ConnectSettings,
  endPool,
  IDLE_LEASE_SECONDS,
  IDLE_TRANSACTION_SECONDS,
  poolTimeout,
  type SessionMonitor,
} from "@mqb/sql/unstable";
import type pg from "pg";
import { classify } from "./classify.ts";
import { type Candidate, type Candidates, candidatesOf, destroyConnection, tryCandidates } from "./connect.ts";
import { poolClient } from "./pool-client.ts";
import { isBehindPooler, pipelined } from "./query.ts";
import { monitorOf, transactionSetup, watchOf } from "./session.ts";
import type { Settings } from "./settings.ts";
import { target as targetOf } from "./url.ts";

/**
 * @param idleSeconds Makes the server end the session, and so release its locks, if the transaction is idle for this long.
 * @param settings Apply to this transaction only.
 */
export function beginStatement(client: pg.ClientBase, idleSeconds?: number, settings?: Settings): string {
  const statements = ["BEGIN", ...transactionSetup(client, settings)];
  if (idleSeconds !== undefined) statements.push(`SET LOCAL idle_in_transaction_session_timeout = '${idleSeconds}s'`);
  return statements.join("; ");
}

/** A pool, or a reserved connection whose operations join its open transaction. */
export type Connections = Pick<
  PostgresPool,
  "target" | "use" | "transaction" | "overwrite" | "single" | "lockWait" | "close"
>;

type MonitorFor = (candidate: Candidate) => SessionMonitor;
type Driver = Pick<typeof pg, "Client" | "Pool">;

/**
 * The connections to one database, on top of the driver's pool. It is open until `close`, which rejects the callers that
 * wait for a connection and destroys the connections in `used` after a grace period. A client is in `used` while
 * `work` runs on it, and one that had a `connection` error is never reused.
 */
export class PostgresPool {
  readonly target: string;
  private readonly driver: Driver;
  private readonly pool: pg.Pool;
  private readonly settings: ConnectSettings;
  private readonly candidates: Candidates;
  private readonly monitorFor: MonitorFor;
  /** The candidate for new connections. */
  private current: Candidate;
  private selecting: Promise<void> | undefined;
  private readonly used = new Set<pg.PoolClient>();
  /** Aborts when the pool closes. */
  private readonly lifetime = new AbortScope();
  private closing: Promise<void> | undefined;

  private constructor(driver: Driver, settings: ConnectSettings, candidates: Candidates, monitorFor: MonitorFor) {
    this.driver = driver;
    this.monitorFor = monitorFor;
    this.target = targetOf(settings.url);
    this.settings = settings;
    this.candidates = candidates;
    this.current = candidates[0]![0]!;
    this.pool = new driver.Pool({
      Client: poolClient(driver.Client, () => this.current, monitorFor, settings.isReader === true),
      max: settings.maxConnections,
      min: Math.min(settings.minConnections, settings.maxConnections),
      // 0 would disable the timeout.
      connectionTimeoutMillis: Math.max(1, settings.acquireTimeoutMs),
      idleTimeoutMillis: settings.idleTimeoutMs,
      maxLifetimeSeconds: Math.ceil(settings.maxLifetimeMs / 1000),
    });
    // The driver removes an idle connection that fails.
    this.pool.on("error", () => {});
    this.pool.on("acquire", (client) => void (watchOf(client)!.isIdle = false));
    this.pool.on("release", (_, client) => void (watchOf(client)!.isIdle = true));
  }

  /** Opens one connection, so that invalid settings fail at startup. */
  static async connect(settings: ConnectSettings, context: ConnectContext): Promise<PostgresPool> {
    const candidates = await candidatesOf(settings, context);
    const { default: driver } = await import("pg");
    const { log, local, clock } = context;
    const setup = { target: targetOf(settings.url), timeoutMs: settings.responseTimeoutMs, log, local, clock };
    const monitors = new Map(candidates.flat().map((one) => [one, monitorOf(driver.Client, one, setup)]));
    const pool = new PostgresPool(driver, settings, candidates, (candidate) => monitors.get(candidate)!);
    try {
      await orAborted(pool.selectHost(), context.signal);
      return pool;
    } catch (error) {
      await pool.close();
      throw pool.classifyError(error);
    }
  }

  /**
   * Runs `work` on one server connection, which is discarded after a `connection` error.
   * @param idleSeconds See `beginStatement`. Behind a pooler, even one statement needs a transaction.
   */
  use<T>(work: (client: pg.PoolClient) => Promise<T>, signal?: AbortSignal, idleSeconds?: number): Promise<T> {
    return this.run(work, (client) => isBehindPooler(client) && beginStatement(client, idleSeconds), signal);
  }

  /** Commits if `work` resolves, and rolls back otherwise. */
  transaction<T>(work: (client: pg.PoolClient) => Promise<T>, signal?: AbortSignal): Promise<T> {
    const idleSeconds = this.settings.holdsLeases ? IDLE_LEASE_SECONDS : undefined;
    return this.run(work, (client) => beginStatement(client, idleSeconds), signal);
  }

  /**
   * Runs one statement that replaces rows, and commits only after its reply. With autocommit, a statement that is delayed
   * in the network could outlive this process, and overwrite what its successor has written. Now it is rolled back, and a
   * delayed COMMIT holds row locks for which the successor waits. BEGIN is sent with the statement, to save a round trip.
   */
  overwrite<T>(statement: (client: pg.PoolClient) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.run(statement, (client) => beginStatement(client, IDLE_TRANSACTION_SECONDS), signal, true);
  }

  /** Like `use`, for `work` that starts and ends a transaction itself. */
  hold<T>(work: (client: pg.PoolClient) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.run(work, () => false, signal);
  }

  /** Returns a separate pool for the same database, with one connection that it opens on first use. */
  single(): PostgresPool {
    const settings = { ...this.settings, minConnections: 0, maxConnections: 1 };
    const pool = new PostgresPool(this.driver, settings, this.candidates, this.monitorFor);
    pool.current = this.current;
    return pool;
  }

  lockWait(): string | undefined {
    return this.monitorFor(this.current).lockWait();
  }

  close(): Promise<void> {
    return (this.closing ??= this.end());
  }

  private async run<T>(
    work: (client: pg.PoolClient) => Promise<T>,
    beginFor: (client: pg.PoolClient) => string | false,
    signal?: AbortSignal,
    isPipelined = false,
  ): Promise<T> {
    if (this.closing) throw commonErrors.CLOSED({ target: this.target });
    const client = await this.acquire(signal);
    const begin = beginFor(client);
    this.used.add(client);
    let broken: Error | undefined;
    const onError = (error: Error): void => {
      broken = error;
    };
    client.on("error", onError);
    const stopWaiting = afterGrace(signal, () => destroyConnection(client));
    try {
      if (begin && !isPipelined) await client.query(begin);
      const result = await (begin && isPipelined ? pipelined(client, begin, () => work(client)) : work(client));
      if (begin) await client.query("COMMIT");
      return result;
    } catch (error) {
      const classified = classify(error, this.target);
      if (classified.kind === "connection") broken ??= classified;
      else if (begin) await client.query("ROLLBACK").catch(onError);
      throw classified;
    } finally {
      stopWaiting();
      this.used.delete(client);
      client.off("error", onError);
      client.release(broken);
    }
  }

  /** Points `current` at the first host that is usable. Concurrent callers share one search. */
  private selectHost(): Promise<void> {
    const attempt = async (candidate: Candidate): Promise<void> => {
      this.current = candidate;
      (await this.pool.connect()).release();
    };
    return (this.selecting ??= tryCandidates(this.candidates, this.target, attempt, (error) =>
      this.classifyError(error),
    ).finally(() => {
      this.selecting = undefined;
    }));
  }

  private classifyError(error: unknown): MqbError {
    return tlsFailure(error, this.target, this.settings.tls) ?? classify(error, this.target);
  }

  private isFull(error: unknown): boolean {
    return /timeout exceeded when trying to connect/.test((error as Error).message) && this.used.size > 0;
  }

  private async connectWithFailover(): Promise<pg.PoolClient> {
    try {
      return await this.pool.connect();
    } catch (error) {
      if (this.candidates.length === 1 || this.closing || this.isFull(error)) throw error;
      await this.selectHost();
      return this.pool.connect();
    }
  }

  private async acquire(signal: AbortSignal | undefined): Promise<pg.PoolClient> {
    for (;;) {
      const client = await this.connect(signal).catch((error: unknown) => {
        throw this.isFull(error) ? poolTimeout(this.target, error) : classify(error, this.target);
      });
      if (!this.settings.testBeforeAcquire) return client;
      try {
        await client.query("SELECT 1");
        return client;
      } catch (error) {
        client.release(error as Error);
        if (this.closing) throw classify(error, this.target);
      }
    }
  }

  /** An ended driver pool does not reject pending requests, which would otherwise wait until they time out. */
  private async connect(signal: AbortSignal | undefined): Promise<pg.PoolClient> {
    const scope = new AbortScope(this.lifetime.signal);
    const stopWaiting = afterGrace(signal, () => scope.abort(poolTimeout(this.target)));
    const connecting = this.connectWithFailover();
    try {
      return await orAborted(connecting, scope.signal);
    } catch (error) {
      connecting.then((late) => late.release()).catch(() => {});
      throw error;
    } finally {
      stopWaiting();
      scope.release();
    }
  }

  private end(): Promise<void> {
    const ended = this.pool.end();
    this.lifetime.abort(commonErrors.CLOSED({ target: this.target }));
    return endPool(ended, () => {
      for (const client of this.used) destroyConnection(client);
    });
  }
}
