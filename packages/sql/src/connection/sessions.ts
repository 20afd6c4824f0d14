import type { Socket } from "node:net";
import { INSPECTION_TIMEOUT_MS, type RequestState, transferredBytes, Watchdog } from "@mqb/net/unstable";
import { type Clock, describeError, sleep, systemClock } from "@mqb/sdk";
import type { ConnectContext } from "../contract/driver.ts";
import { LockWatch } from "./locks.ts";
import type { RowQuery, ServerSession, SessionDriver, WatchedConnection } from "./server-session.ts";

/** How long a connection may take to close gracefully. */
const CLOSE_TIMEOUT_MS = 1000;
const MAX_ABANDONED = 100;
/** A terminated session releases its locks asynchronously. */
const TERMINATION = { attempts: 10, intervalMs: 50 };

/** What a connection's owner reports to its monitor. */
export interface ConnectionWatch {
  /** Whether the connection is idle in a pool. Initially false. */
  isIdle: boolean;
  readonly locks: LockWatch;
  /** Call it before closing the connection gracefully. The socket is destroyed if that takes more than a second. */
  closing(): void;
}

/** The state that all pools of a bridge share for one server and user, and that outlives a reconnect. */
interface Server {
  readonly open: Map<ConnectionWatch, Socket>;
  /** The sessions whose connection did not close gracefully. Behind a proxy they may live on, and hold locks. */
  readonly abandoned: Set<ServerSession>;
}

/**
 * Gives every wait on the connections to one server a deadline (see `Watchdog`). A timeout also closes the idle
 * connections to that server, which probably went silent too. Abandoned sessions are terminated from the next connection
 * that opens, including that of an inspection, so a statement that waits for their locks continues.
 */
export class SessionMonitor {
  private readonly driver: SessionDriver;
  private readonly timeoutMs: number;
  private readonly log: ConnectContext["log"];
  private readonly clock: Clock;
  private readonly server: Server;
  private readonly locks = new Set<LockWatch>();

  /** @param login Identifies the server and the user. */
  constructor(
    driver: SessionDriver,
    login: string,
    timeoutMs: number,
    context: Pick<ConnectContext, "log" | "local" | "clock">,
  ) {
    const create = (): Server => ({ open: new Map(), abandoned: new Set() });
    this.driver = driver;
    this.timeoutMs = timeoutMs;
    this.log = context.log;
    this.clock = context.clock ?? systemClock;
    this.server = context.local?.(`@mqb/sql sessions of ${login}`, create) ?? create();
  }

  /** Implements `SqlDatabase.lockWait`. */
  lockWait(): string | undefined {
    return [...this.locks].find(({ wait }) => wait !== undefined)?.wait;
  }

  /** Watches a connection until its socket closes. */
  watch(connection: WatchedConnection): ConnectionWatch {
    const { socket, session } = connection;
    const { open, abandoned } = this.server;
    let isGraceful = false;
    let closeTimer: NodeJS.Timeout | undefined;
    const abandon = (): void => {
      abandoned.add(session);
      if (abandoned.size > MAX_ABANDONED) abandoned.delete(abandoned.values().next().value!);
    };
    const watch: ConnectionWatch = {
      isIdle: false,
      locks: new LockWatch({ ...connection, driver: this.driver, log: this.log }),
      closing() {
        if (socket.destroyed || closeTimer) return;
        isGraceful = !connection.isWaiting();
        closeTimer = setTimeout(() => {
          isGraceful = false;
          socket.destroy();
        }, CLOSE_TIMEOUT_MS);
      },
    };
    if (socket.destroyed) return watch;
    const watchdog = new Watchdog({
      target: this.driver.target,
      timeoutMs: this.timeoutMs,
      clock: systemClock,
      log: this.log,
      // Unread data means that the client applies backpressure.
      progress: () => (connection.isWaiting() && socket.readableLength === 0 ? transferredBytes(socket) : undefined),
      inspect: () => this.inspect((query) => session.state(query), socket),
      onTimeout: async (error, isReachable) => {
        abandon();
        // The process may exit after the error, without opening another connection.
        if (isReachable) await this.inspect(async () => "stalled", socket).catch(() => {});
        for (const [other, idle] of open) if (other.isIdle) idle.destroy(error);
        socket.destroy(error);
      },
    });
    open.set(watch, socket);
    this.locks.add(watch.locks);
    socket.once("close", () => {
      watchdog.stop();
      clearTimeout(closeTimer);
      open.delete(watch);
      this.locks.delete(watch.locks);
      if (!isGraceful) abandon();
    });
    return watch;
  }

  /** Call it on each new connection, within its connect timeout. Rejects only if that connection is lost. */
  async terminateAbandoned(query: RowQuery): Promise<void> {
    const { abandoned } = this.server;
    for (const session of abandoned) {
      try {
        for (let n = 0; n < TERMINATION.attempts && (await session.terminate(query)); n++)
          await sleep(systemClock, TERMINATION.intervalMs);
      } catch (error) {
        if (!this.driver.isServerError(error)) throw error;
        this.log.warn(
          `cannot terminate an abandoned session of ${this.driver.target}, which may still hold locks: ${describeError(error)}`,
        );
      }
      abandoned.delete(session);
    }
  }

  /** Runs `check` on a new connection, which does not outlive `watched`. */
  private async inspect(check: (query: RowQuery) => Promise<RequestState>, watched: Socket): Promise<RequestState> {
    const deadline = new AbortController();
    const abort = (): void => deadline.abort(new Error(`no response within ${INSPECTION_TIMEOUT_MS} ms`));
    const cancelTimer = this.clock.timer(INSPECTION_TIMEOUT_MS, abort);
    watched.once("close", abort);
    let connection: Awaited<ReturnType<SessionDriver["connect"]>> | undefined;
    try {
      connection = await this.driver.connect(deadline.signal);
      await this.terminateAbandoned(connection.query);
      return await check(connection.query);
    } catch (thrown) {
      const error: unknown = deadline.signal.aborted ? deadline.signal.reason : thrown;
      // A pooler without a free server connection accepts the login, and queues the query.
      if (connection || this.driver.isServerError(error)) return { unknown: describeError(error) };
      throw error;
    } finally {
      await connection?.close();
      cancelTimer();
      watched.off("close", abort);
      abort();
    }
  }
}
