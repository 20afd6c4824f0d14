import { setTimeout as sleep } from "node:timers/promises";
import { tlsFailure } from "@mqb/net";
import { errors as commonErrors, type MqbError, orAborted } from "@mqb/sdk";
import { afterGrace, type ConnectContext, type ConnectSettings, sqlErrors } from "@mqb/sql";
import type pg from "pg";
import { classify } from "./classify.ts";
import {
  type Candidate,
  type Candidates,
  candidatesOf,
  destroyConnection,
  setStatements,
  tryCandidates,
} from "./connect.ts";
import { poolClient } from "./pool-client.ts";
import { isBehindPooler } from "./query.ts";
import { target as targetOf } from "./url.ts";

/** Grace period for queries in flight when the pool closes. */
const CLOSE_MS = 1000;
/** A pooler may run each transaction on another server connection, so each one carries its settings. */
const BEGIN_BEHIND_POOLER = `BEGIN; ${setStatements("LOCAL")}`;

/** The connections to one database. */
export class PostgresPool {
  readonly target: string;
  private readonly pool: pg.Pool;
  private readonly settings: ConnectSettings;
  private readonly candidates: Candidates;
  /** The candidate for new connections. */
  private current: Candidate;
  private selecting: Promise<void> | undefined;
  private readonly used = new Set<pg.PoolClient>();
  private readonly waiting = new Set<(error: Error) => void>();
  private closing: Promise<void> | undefined;

  private constructor(driver: Pick<typeof pg, "Client" | "Pool">, settings: ConnectSettings, candidates: Candidates) {
    this.target = targetOf(settings.url);
    this.settings = settings;
    this.candidates = candidates;
    this.current = candidates[0]![0]!;
    this.pool = new driver.Pool({
      Client: poolClient(driver.Client, () => this.current),
      max: settings.maxConnections,
      min: Math.min(settings.minConnections, settings.maxConnections),
      // 0 would disable the timeout.
      connectionTimeoutMillis: Math.max(1, settings.acquireTimeoutMs),
      idleTimeoutMillis: settings.idleTimeoutMs,
      maxLifetimeSeconds: Math.ceil(settings.maxLifetimeMs / 1000),
    });
    // The driver removes an idle connection that fails.
    this.pool.on("error", () => {});
  }

  /** Opens one connection, so that invalid settings fail at startup. */
  static async connect(settings: ConnectSettings, context: ConnectContext): Promise<PostgresPool> {
    const candidates = await candidatesOf(settings, context);
    const { default: driver } = await import("pg");
    const pool = new PostgresPool(driver, settings, candidates);
    try {
      await orAborted(pool.selectHost(), context.signal);
      return pool;
    } catch (error) {
      await pool.close();
      throw pool.classifyError(error);
    }
  }

  /** Runs `work` on one server connection, which is discarded after a `connection` error. */
  use<T>(work: (client: pg.PoolClient) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.run(work, false, signal);
  }

  /** Commits if `work` resolves, and rolls back otherwise. */
  transaction<T>(work: (client: pg.PoolClient) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.run(work, true, signal);
  }

  close(): Promise<void> {
    return (this.closing ??= this.end());
  }

  private async run<T>(
    work: (client: pg.PoolClient) => Promise<T>,
    isAtomic: boolean,
    signal?: AbortSignal,
  ): Promise<T> {
    if (this.closing) throw commonErrors.CLOSED({ target: this.target });
    const client = await this.acquire(signal);
    const begin = isBehindPooler(client) ? BEGIN_BEHIND_POOLER : isAtomic && "BEGIN";
    this.used.add(client);
    let broken: Error | undefined;
    const onError = (error: Error): void => {
      broken = error;
    };
    client.on("error", onError);
    const stopWaiting = afterGrace(signal, () => destroyConnection(client));
    try {
      if (begin) await client.query(begin);
      const result = await work(client);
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
        throw this.isFull(error) ? this.busy(error) : classify(error, this.target);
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
  private connect(signal: AbortSignal | undefined): Promise<pg.PoolClient> {
    let stopWaiting: () => void;
    return new Promise<pg.PoolClient>((resolve, reject) => {
      this.waiting.add(reject);
      stopWaiting = afterGrace(signal, () => {
        this.waiting.delete(reject);
        reject(this.busy());
      });
      this.connectWithFailover().then(
        (client) => {
          if (this.waiting.delete(reject)) resolve(client);
          else client.release();
        },
        (error) => {
          this.waiting.delete(reject);
          reject(error);
        },
      );
    }).finally(() => stopWaiting());
  }

  private busy(cause?: unknown): Error {
    return sqlErrors.BUSY({ target: this.target, reason: "timed out waiting for a pooled connection" }, { cause });
  }

  private async end(): Promise<void> {
    const ended = this.pool.end();
    for (const onTimeout of this.waiting) onTimeout(commonErrors.CLOSED({ target: this.target }));
    this.waiting.clear();
    const timer = new AbortController();
    const timedOut = sleep(CLOSE_MS, undefined, { signal: timer.signal }).then(
      () => {
        for (const client of this.used) destroyConnection(client);
      },
      () => {},
    );
    await ended;
    timer.abort();
    await timedOut;
  }
}
