import { connect, isIP, type Socket } from "node:net";
import { tlsFailure } from "@mqb/net";
import { errors as commonErrors, Notifier, orAborted, systemClock } from "@mqb/sdk";
import {
  afterGrace,
  type ConnectContext,
  type ConnectSettings,
  endPool,
  IDLE_LEASE_SECONDS,
  IDLE_TRANSACTION_SECONDS,
  invalidConfig,
  poolTimeout,
  SessionMonitor,
} from "@mqb/sql/unstable";
import type { ConnectionOptions } from "mysql2";
import { classify } from "./classify.ts";
import { isServerError } from "./server-session.ts";
import { Session } from "./session.ts";
import { type Transport, transportsTo, withTlsCode } from "./tls.ts";
import { type Address, parseAddress, target as targetOf } from "./url.ts";

export type Isolation = "READ COMMITTED" | "READ UNCOMMITTED";

/** Reports an unreachable server before the acquire timeout expires. */
const CONNECT_MS = 10_000;
/** The server's timeout also applies outside a transaction, so the pool closes an idle connection before it does. */
const LEASE_IDLE_MS = (IDLE_LEASE_SECONDS - 2) * 1000;
/** Restores the usual timeout of an idle connection before the one of `Session.setAutocommit` expires. */
const RESTORE_AUTOCOMMIT_MS = (IDLE_TRANSACTION_SECONDS * 1000) / 3;

type Limits = Pick<
  ConnectSettings,
  "maxConnections" | "minConnections" | "acquireTimeoutMs" | "idleTimeoutMs" | "maxLifetimeMs" | "testBeforeAcquire"
>;

/** A pool, or a reserved connection whose operations join its open transaction. */
export type Connections = Pick<
  MysqlPool,
  "target" | "use" | "transaction" | "inTransaction" | "overwrite" | "define" | "single" | "lockWait" | "close"
>;

/**
 * The connections to one database. Each is opening, in `idle` or in `used`, and `size` counts all three and never
 * exceeds `maxConnections`. A connection that is lost or too old is closed when it is released. After `close`, no
 * connection becomes idle, and callers that wait for one are rejected.
 */
export class MysqlPool {
  readonly target: string;
  private readonly limits: Limits;
  private readonly open: () => Promise<Session>;
  private readonly monitor: SessionMonitor;
  private readonly idle = new Map<Session, NodeJS.Timeout>();
  private readonly used = new Set<Session>();
  /** Notified when a connection or its capacity becomes free. Callers wake in the order in which they began to wait. */
  private readonly released = new Notifier(systemClock);
  private size = 0;
  private closing: Promise<void> | undefined;

  private constructor(open: () => Promise<Session>, monitor: SessionMonitor, target: string, limits: Limits) {
    this.open = open;
    this.monitor = monitor;
    this.target = target;
    this.limits = limits;
  }

  /** Opens one connection, so that invalid settings fail at startup. */
  static async connect(settings: ConnectSettings, context: ConnectContext): Promise<MysqlPool> {
    const target = targetOf(settings.url);
    const address = parseAddress(settings.url);
    if (typeof address === "string") throw invalidConfig(`url: ${address}`);
    const transports = await transportsTo(address, settings, context);
    for (const [n, transport] of transports.entries()) {
      const options = optionsOf(address, settings, transport);
      const driver = { target, isServerError, connect: (signal: AbortSignal) => Session.inspector(options, signal) };
      const login = JSON.stringify([target, options.user]);
      const monitor = new SessionMonitor(driver, login, settings.responseTimeoutMs, context);
      const pool = settings.holdsLeases
        ? new MysqlPool(() => Session.open(options, monitor, { idleSeconds: IDLE_LEASE_SECONDS }), monitor, target, {
            ...settings,
            idleTimeoutMs: LEASE_IDLE_MS,
          })
        : new MysqlPool(() => Session.open(options, monitor, settings), monitor, target, settings);
      try {
        await pool.openInitial(context.signal);
        return pool;
      } catch (thrown) {
        await pool.close();
        const error = withTlsCode(thrown);
        if (n === transports.length - 1 || !needsOtherTransport(error))
          throw tlsFailure(error, target, settings.tls) ?? classify(error, target);
      }
    }
    throw commonErrors.UNAVAILABLE({ target, reason: "no transport is available" });
  }

  /** Runs `work` on one connection, which is discarded if it breaks. */
  use<T>(work: (session: Session) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.lend(work, true, signal);
  }

  /**
   * Runs statements that replace rows, and commits only after their replies. With autocommit, a statement that is delayed
   * in the network could outlive this process, and overwrite what its successor has written. Now it is rolled back, and a
   * delayed COMMIT holds row locks for which the successor waits.
   */
  overwrite<T>(work: (session: Session) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.lend((session) => this.commitAfter(session, work), false, signal);
  }

  /**
   * Commits if `work` resolves, and rolls back otherwise.
   * @param isolation The default avoids gap locks, which would block unrelated writers.
   */
  transaction<T>(
    work: (session: Session) => Promise<T>,
    signal?: AbortSignal,
    isolation: Isolation = "READ COMMITTED",
  ): Promise<T> {
    return this.use(async (session) => {
      await session.query(`SET TRANSACTION ISOLATION LEVEL ${isolation}`);
      return await this.inTransaction(session, work);
    }, signal);
  }

  /** Like `transaction`, for a session of `use`, and with the session's isolation level. */
  async inTransaction<T>(session: Session, work: (session: Session) => Promise<T>): Promise<T> {
    await session.query("START TRANSACTION");
    return await this.commitAfter(session, work);
  }

  /** Like `use`, for a statement that commits implicitly, such as DDL. */
  define<T>(work: (session: Session) => Promise<T>): Promise<T> {
    return this.use(work);
  }

  /**
   * Returns a separate pool for the same database, with one connection that it opens on first use. It closes an idle
   * connection before the timeout for idle transactions would.
   */
  single(): MysqlPool {
    const idleTimeoutMs = Math.min(this.limits.idleTimeoutMs, (IDLE_TRANSACTION_SECONDS * 1000) / 2);
    return new MysqlPool(this.open, this.monitor, this.target, {
      ...this.limits,
      minConnections: 0,
      maxConnections: 1,
      idleTimeoutMs,
    });
  }

  lockWait(): string | undefined {
    return this.monitor.lockWait();
  }

  close(): Promise<void> {
    return (this.closing ??= this.end());
  }

  private async lend<T>(work: (session: Session) => Promise<T>, autocommit: boolean, signal?: AbortSignal): Promise<T> {
    const session = await this.acquire(signal);
    const stopWaiting = afterGrace(signal, () => session.destroy());
    try {
      if (session.hasAutocommit !== autocommit) await session.setAutocommit(autocommit);
      return await work(session);
    } catch (error) {
      const classified = classify(error, this.target);
      if (classified.kind === "connection") session.lost ??= classified;
      throw classified;
    } finally {
      stopWaiting();
      this.release(session);
    }
  }

  private async commitAfter<T>(session: Session, work: (session: Session) => Promise<T>): Promise<T> {
    try {
      const result = await work(session);
      await session.query("COMMIT");
      return result;
    } catch (error) {
      const classified = classify(error, this.target);
      // After a `connection` error, `use` closes the connection, which also rolls back.
      if (classified.kind !== "connection") {
        await session.query("ROLLBACK").catch((lost: Error) => {
          session.lost ??= lost;
        });
      }
      throw classified;
    }
  }

  private async acquire(signal: AbortSignal | undefined): Promise<Session> {
    let deadline = performance.now() + this.limits.acquireTimeoutMs;
    const stopWaiting = afterGrace(signal, () => {
      deadline = 0;
      this.released.notify();
    });
    try {
      while (!this.closing) {
        if (this.idle.size > 0 || this.size < this.limits.maxConnections) {
          const session = this.takeIdle() ?? (await this.openAnother());
          if (session && (await this.isUsable(session))) return session;
          continue;
        }
        const remainingMs = deadline - performance.now();
        if (remainingMs <= 0) throw poolTimeout(this.target);
        // Not `until`: its later continuation would let the releasing caller take the connection again.
        await this.released.wait(undefined, remainingMs);
      }
    } finally {
      stopWaiting();
    }
    throw commonErrors.CLOSED({ target: this.target });
  }

  private takeIdle(): Session | undefined {
    // The most recently used one.
    const session = [...this.idle.keys()].at(-1);
    if (!session) return undefined;
    clearTimeout(this.idle.get(session));
    this.idle.delete(session);
    session.setIdle(false);
    this.used.add(session);
    return session;
  }

  /** Returns `undefined` if the pool has closed in the meantime. */
  private async openAnother(): Promise<Session | undefined> {
    this.size++;
    try {
      const session = await this.open();
      this.used.add(session);
      if (!this.closing) return session;
      this.release(session);
      return undefined;
    } catch (error) {
      this.freeSlot();
      throw classify(error, this.target);
    }
  }

  private async isUsable(session: Session): Promise<boolean> {
    if (!session.lost && this.limits.testBeforeAcquire) {
      await session.ping().catch((error: Error) => {
        session.lost ??= error;
      });
    }
    if (!session.lost) return true;
    this.release(session);
    return false;
  }

  private release(session: Session): void {
    this.used.delete(session);
    const tooOld = performance.now() - session.openedAt > this.limits.maxLifetimeMs;
    if (session.lost || tooOld || this.closing) {
      if (session.lost) session.destroy();
      else void session.end();
      this.freeSlot();
      return;
    }
    this.addIdle(session);
    this.released.notify();
  }

  private addIdle(session: Session): void {
    const { idleTimeoutMs } = this.limits;
    const restoresAutocommit = !session.hasAutocommit && idleTimeoutMs > RESTORE_AUTOCOMMIT_MS;
    const timer = setTimeout(
      () => {
        const isKept = restoresAutocommit || this.size <= this.limits.minConnections;
        if (isKept && !session.hasAutocommit) session.setAutocommit(true).catch(() => {});
        if (isKept) return this.addIdle(session);
        this.idle.delete(session);
        this.freeSlot();
        void session.end();
      },
      restoresAutocommit ? RESTORE_AUTOCOMMIT_MS : idleTimeoutMs,
    );
    timer.unref();
    this.idle.delete(session);
    this.idle.set(session, timer);
    session.setIdle(true);
  }

  /** Frees the capacity of a closed connection. */
  private freeSlot(): void {
    this.size--;
    this.released.notify();
  }

  private async openInitial(signal: AbortSignal): Promise<void> {
    this.size++;
    const connected = this.open();
    try {
      this.addIdle(await orAborted(connected, signal));
    } catch (error) {
      this.size--;
      connected.then((late) => late.destroy()).catch(() => {});
      throw error;
    }
    const more = Math.min(this.limits.minConnections, this.limits.maxConnections) - 1;
    for (let n = 0; n < more; n++) {
      this.size++;
      this.addIdle(await this.open());
    }
  }

  private end(): Promise<void> {
    this.released.notify();
    const idle = [...this.idle];
    this.idle.clear();
    for (const [, timer] of idle) clearTimeout(timer);
    const ended = Promise.all([
      ...idle.map(([session]) => session.end()),
      this.released.until(() => this.used.size === 0),
    ]);
    return endPool(ended, () => {
      for (const session of this.used) session.destroy();
      for (const [session] of idle) session.destroy();
    });
  }
}

function optionsOf(address: Address, settings: ConnectSettings, ssl: Transport): ConnectionOptions {
  const { host, port, socket, database } = address;
  const user = settings.username ?? address.username;
  const password = settings.password ?? address.password;
  return {
    ...(socket === undefined ? { host, port } : { socketPath: socket }),
    ...(database === undefined ? {} : { database }),
    ...(user === undefined ? {} : { user }),
    ...(password === undefined ? {} : { password }),
    // Without TLS, MySQL 8 accepts a first login only with a password that is encrypted for its RSA key. Plaintext is tried only
    // in modes that do not verify the server, so trusting that key gives an impostor nothing that unverified TLS would not.
    ...(ssl === undefined ? { allowPublicKeyRetrieval: true } : { ssl }),
    // Otherwise mysql2 3.24 verifies the certificate of an IP address against the name localhost.
    ...(ssl?.verifyIdentity && isIP(host) > 0 ? { stream: () => connectTo(host, port) } : {}),
    charset: "utf8mb4_unicode_ci",
    connectTimeout: Math.max(1, Math.min(settings.acquireTimeoutMs, CONNECT_MS)),
    enableKeepAlive: true,
    // The server must not be able to request local files.
    flags: ["-LOCAL_FILES"],
  };
}

/** Creates a socket that exposes its address to TLS verification. */
function connectTo(host: string, port: number): Socket {
  const socket = connect({ host, port, noDelay: true, keepAlive: true });
  return Object.assign(socket, { _host: host });
}

/** Whether the server requires the other transport: TLS or plaintext. */
function needsOtherTransport(error: unknown): boolean {
  const { code, errno } = error as { readonly code?: unknown; readonly errno?: unknown };
  return code === "HANDSHAKE_NO_SSL_SUPPORT" || errno === 3159 || errno === 1045;
}
