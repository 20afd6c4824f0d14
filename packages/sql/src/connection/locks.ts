/** Keeps a lock wait on the target visible, and keeps it from spreading to the sessions of other applications. */
import { INSPECTION_TIMEOUT_MS, transferredBytes } from "@mqb/net/unstable";
import { describeError, type Logger, sleep, systemClock } from "@mqb/sdk";
import { errors } from "../errors.ts";
import type { HeldLocks, RowQuery, SessionDriver, WatchedConnection } from "./server-session.ts";

/**
 * The longest wait of DDL for its lock, during which new queries of the table queue behind it. It exceeds PostgreSQL's
 * `deadlock_timeout`, after which autovacuum gives way.
 */
export const DDL_LOCK_TIMEOUT_SECS = 2;
const MAX_DDL_BACKOFF_MS = 8000;
const TICK_MS = 500;
/** A connection without traffic for this long is inspected. */
const SILENCE_MS = 5000;

interface LockSetup extends WatchedConnection {
  readonly driver: SessionDriver;
  readonly log: Logger;
}

/**
 * Watches the locks of one connection from a second one, which is open only while the first is silent.
 *
 * - A writer that waits for a lock has a `wait`, until it has traffic again or its DDL has ended.
 * - A reader (`held`) is silent while it waits for the route's target. If another session then needs its locks, its
 *   connection is destroyed, which releases them and fails the read.
 */
export class LockWatch {
  /** Describes the current lock wait and its blocker. */
  wait: string | undefined;
  private readonly setup: LockSetup;
  private readonly closed = new AbortController();
  private held: HeldLocks | undefined;
  /** When the running DDL began. */
  private ddlStart: number | undefined;
  private blocker: string | undefined;
  private sample = 0;
  private silentMs = 0;
  private inspector: { readonly query: RowQuery; close(): Promise<void> } | undefined;
  private destroyInspector = new AbortController();
  private isInspecting = false;
  private hasWarned = false;

  constructor(setup: LockSetup) {
    this.setup = setup;
    if (setup.socket.destroyed) return;

    const timer = setInterval(() => this.tick(), TICK_MS).unref();
    setup.socket.once("close", () => {
      clearInterval(timer);
      this.closed.abort();
      this.destroyInspector.abort();
    });
  }

  /** Marks the connection as a reader that holds locks, until the returned function is called. */
  yieldToWaiters(held: HeldLocks = { tables: () => [], inTransaction: true }): () => void {
    this.held = held;
    this.silentMs = 0;
    return () => (this.held = undefined);
  }

  /**
   * Repeats DDL until it gets its lock. The pauses let the queries run that have queued behind it.
   * @param attempt Waits for at most `DDL_LOCK_TIMEOUT_SECS`, and returns `undefined` if that was not enough.
   */
  async untilLocked<T>(attempt: () => Promise<T | undefined>): Promise<T> {
    this.ddlStart = Date.now();
    try {
      for (let backoffMs = 1000; ; backoffMs = Math.min(2 * backoffMs, MAX_DDL_BACKOFF_MS)) {
        const result = await attempt();
        if (result !== undefined) return result;

        this.report(this.blocker ?? "another session");
        // If the connection closes, the next attempt throws.
        await sleep(systemClock, backoffMs, this.closed.signal);
      }
    } finally {
      this.ddlStart = this.wait = this.blocker = undefined;
    }
  }

  private tick(): void {
    const { socket, isWriter, isWaiting } = this.setup;
    const isDdl = this.ddlStart !== undefined;
    const sample = transferredBytes(socket);
    const isSilent =
      sample === this.sample && (this.held !== undefined || ((isWriter === true || isDdl) && isWaiting()));
    this.sample = sample;
    this.silentMs = isSilent ? this.silentMs + TICK_MS : 0;
    if (!isSilent && !isDdl) this.wait = this.blocker = undefined;
    if (this.isInspecting) return;

    if (this.silentMs >= (isDdl ? TICK_MS : SILENCE_MS)) void this.inspect();
    else if (this.inspector && !isDdl) {
      void this.inspector.close();
      this.inspector = undefined;
    }
  }

  private async inspect(): Promise<void> {
    const { driver, log } = this.setup;
    if (!this.inspector) this.destroyInspector = new AbortController();
    const deadline = setTimeout(() => this.destroyInspector.abort(), INSPECTION_TIMEOUT_MS);
    this.isInspecting = true;
    try {
      const { query } = (this.inspector ??= await driver.connect(this.destroyInspector.signal));
      await (this.held ? this.releaseIfNeeded(query, this.held) : this.findBlocker(query));
    } catch (error) {
      if (this.held && !this.hasWarned && !this.closed.signal.aborted) {
        this.hasWarned = true;
        log.warn(`cannot check whether the paused read of ${driver.target} blocks others: ${describeError(error)}`);
      }
      this.destroyInspector.abort();
      this.inspector = undefined;
      this.silentMs = 0;
    } finally {
      clearTimeout(deadline);
      this.isInspecting = false;
    }
  }

  private async releaseIfNeeded(query: RowQuery, held: HeldLocks): Promise<void> {
    const { session, socket, driver, log } = this.setup;
    const waiter = await session.waiter?.(query, held);
    if (waiter === undefined || this.held !== held || transferredBytes(socket) !== this.sample) return;
    if (this.silentMs < SILENCE_MS) return;

    const error = errors.BLOCKS_SOURCE({ target: driver.target, waiter });
    log.warn(error.message);
    socket.destroy(error);
  }

  private async findBlocker(query: RowQuery): Promise<void> {
    const blocker = await this.setup.session.blocker?.(query);
    if (this.ddlStart !== undefined) this.blocker = blocker ?? this.blocker;
    else if (blocker === undefined) this.wait = undefined;
    else if (this.silentMs >= SILENCE_MS) this.report(blocker);
  }

  private report(blocker: string): void {
    const { driver, log } = this.setup;
    if (this.wait?.endsWith(blocker)) return;

    const since = new Date(this.ddlStart ?? Date.now() - this.silentMs).toISOString().replace(/\.\d+/, "");
    this.wait = `waiting since ${since} for a lock in ${driver.target}, blocked by ${blocker}`;
    log.warn(this.wait, { hint: "end that transaction; the route then continues" });
  }
}
