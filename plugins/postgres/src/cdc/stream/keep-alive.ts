import type { ChangeLog, StreamHost } from "@mqb/cdc";
import { type Clock, errors } from "@mqb/sdk";
import type { Replication } from "./replication.ts";

export interface KeepAliveSetup extends Heartbeat {
  readonly target: string;
  readonly clock: Clock;
  /** Queries the end of the server's log on another connection. */
  readonly serverEnd: () => Promise<bigint>;
  /** Returns the position in the checkpoint. If set, the slot never passes it. */
  readonly stored?: (() => bigint) | undefined;
}

/** The minimum interval between updates of an idle slot. */
const IDLE_MS = 500;
/** The minimum interval for `serverEnd`, which opens a connection. */
const SERVER_END_POLL_MS = 2000;
/** A server that keeps requesting replies is shutting down, and waits for the changes in flight. */
const SHUTDOWN = { repeatWithinMs: 60, replyDelayMs: 150, maxRequests: 20 };

/** Sends status updates, tracks the end of the server's log and detects timeouts. */
export class KeepAlive {
  private readonly setup: KeepAliveSetup;
  private readonly log: ChangeLog;
  private readonly stream: Replication;
  private readonly host: StreamHost;
  private sent = 0n;
  private sentAt = 0;
  private flushed = 0n;
  private receivedAtLastTick: number | undefined;
  private silentTicks = 0;
  private end: bigint;
  private walHigh = 0;
  private walLow = 0;
  private replyRequests = 0;
  private serverEndPolledAt = Number.NEGATIVE_INFINITY;
  private cancelTick: () => void = () => {};
  private cancelReply: (() => void) | undefined;

  constructor(setup: KeepAliveSetup, stream: Replication, host: StreamHost) {
    this.setup = setup;
    this.log = host.log;
    this.stream = stream;
    this.host = host;
    this.end = host.log.confirmed;
  }

  begin(): void {
    this.confirm(true);
    this.tick();
  }

  /** `confirm` still works afterwards. */
  stop(): void {
    this.cancelTick();
    this.cancelReply?.();
  }

  /** The last known end of the server's log. */
  get serverEnd(): bigint {
    const lastDataEnd = (BigInt(this.walHigh) << 32n) | BigInt(this.walLow);
    return lastDataEnd > this.end ? lastDataEnd : this.end;
  }

  /** Called for each data message. Two numbers avoid allocating a bigint. */
  onData(walHigh: number, walLow: number): void {
    this.walHigh = walHigh;
    this.walLow = walLow;
  }

  /** Handles a keepalive message. Replies if the server requests it, or if an idle slot can advance. */
  onKeepalive(lsn: bigint, wantsReply: boolean): void {
    const { clock, target } = this.setup;
    if (lsn > this.end) this.end = lsn;
    this.log.reached(lsn);
    const sinceMs = clock.monotonic() - this.sentAt;
    if (!wantsReply) {
      if (sinceMs >= IDLE_MS) this.confirmNew();
      return;
    }
    if (this.log.isIdle || sinceMs > SHUTDOWN.repeatWithinMs + SHUTDOWN.replyDelayMs) {
      this.replyRequests = 0;
      return void this.confirm();
    }
    // The server repeats its request after each reply, so delay the replies.
    this.replyRequests++;
    if (this.replyRequests > SHUTDOWN.maxRequests) {
      const reason = "it is shutting down and waits for the confirmation of changes that are still in flight";
      return void this.host.fail(errors.UNAVAILABLE({ target, reason }));
    }
    this.cancelReply ??= clock.timer(SHUTDOWN.replyDelayMs, () => {
      this.cancelReply = undefined;
      this.confirm();
    });
  }

  /** Sends the confirmed position if it has advanced. */
  confirmNew(): void {
    if (this.log.confirmed > this.sent) this.confirm();
  }

  confirm(wantsReply = false): void {
    this.sent = this.log.confirmed;
    this.sentAt = this.setup.clock.monotonic();
    const stored = this.setup.stored?.() ?? this.sent;
    // A server that shuts down waits for the flushed position, or for the received one if that is all it gets.
    const flushed = stored >= this.sent || stored > this.flushed ? stored : 0n;
    this.flushed = stored;
    this.stream.confirm(this.sent, wantsReply, flushed < this.sent ? flushed : this.sent);
  }

  /** Lets a slot that follows the checkpoint advance, also while only other tables change. */
  async storeAndConfirm(): Promise<void> {
    if (!this.setup.stored) return;
    await this.host.savePosition();
    if (this.setup.stored() > this.flushed) this.confirm();
  }

  private tick(): void {
    const { clock, tickMs, idleTimeoutMs, target } = this.setup;
    const { stream } = this;
    if (this.host.isStopped) return;
    const sinceMs = clock.monotonic() - stream.lastReceivedAt;
    // Time alone is no evidence: while this process is stalled, it neither requests nor reads a response.
    this.silentTicks = stream.lastReceivedAt === this.receivedAtLastTick ? this.silentTicks + 1 : 0;
    this.receivedAtLastTick = stream.lastReceivedAt;
    if (stream.isReading && sinceMs > idleTimeoutMs && this.silentTicks >= TICKS)
      return void this.host.fail(errors.TIMEOUT({ target, reason: `no data for ${Math.round(sinceMs)} ms` }));
    this.confirm(stream.isReading && sinceMs > tickMs / 2);
    void this.storeAndConfirm();
    if (!stream.isReading) void this.pollServerEnd();
    this.cancelTick = clock.timer(tickMs, () => this.tick());
  }

  /** A paused stream receives no keepalive messages, so the lag must be queried. */
  private async pollServerEnd(): Promise<void> {
    const now = this.setup.clock.monotonic();
    if (now - this.serverEndPolledAt < SERVER_END_POLL_MS) return;
    // Prevents overlapping queries.
    this.serverEndPolledAt = Number.POSITIVE_INFINITY;
    try {
      const end = await this.setup.serverEnd();
      if (end > this.end) this.end = end;
    } catch {
      // The result is used only for the reported lag.
    }
    this.serverEndPolledAt = this.setup.clock.monotonic();
  }
}

const INTERVAL_MS = 10_000;
/** The number of status updates per timeout. */
const TICKS = 3;
const MIN_IDLE_TIMEOUT_MS = 1000;
/** Used if `wal_sender_timeout` is disabled. */
const TIMEOUT_MS = 60_000;

export interface Heartbeat {
  /** The maximum interval between status updates. */
  readonly tickMs: number;
  /** The connection fails after this long without a response. */
  readonly idleTimeoutMs: number;
}

/**
 * `timeoutMs` is the server's `wal_sender_timeout`, or 0. The server may not respond while it decodes, so the default
 * idle timeout is at least that long.
 */
export function heartbeatOf(interval: number | null | undefined, timeoutMs: number): Heartbeat {
  const wanted = interval ?? INTERVAL_MS;
  const tickMs = timeoutMs > 0 ? Math.min(wanted, Math.ceil(timeoutMs / TICKS)) : wanted;
  const idleTimeoutMs = Math.max(TICKS * tickMs, MIN_IDLE_TIMEOUT_MS, interval == null ? timeoutMs || TIMEOUT_MS : 0);
  return { tickMs, idleTimeoutMs };
}
