import type { Clock } from "@mqb/core/plugin";
import type { ChangeLog } from "@mqb/sql";
import { errors } from "../../errors.ts";
import type { Heartbeat } from "./heartbeat.ts";
import type { Replication } from "./replication.ts";

export interface KeepAliveSetup extends Heartbeat {
  readonly target: string;
  readonly clock: Clock;
  /** Queries the end of the server's log on another connection. */
  readonly serverEnd: () => Promise<bigint>;
}

export interface KeepAliveHost {
  /** Aborts when the stream ends. */
  readonly signal: AbortSignal;
  /** Fails the stream. */
  lost(error: unknown): void;
}

/** The minimum interval between updates of an idle slot. */
const IDLE_MS = 500;
/** The minimum interval for `serverEnd`, which opens a connection. */
const SERVER_END_POLL_MS = 2000;
/** A server that keeps requesting replies is shutting down, and waits for the changes in flight. */
const STOPPING = { soonMs: 60, pauseMs: 150, times: 20 };

/** Sends status updates, tracks the end of the server's log and detects timeouts. */
export class KeepAlive {
  private readonly setup: KeepAliveSetup;
  private readonly log: ChangeLog;
  private readonly stream: Replication;
  private readonly host: KeepAliveHost;
  private sent = 0n;
  private sentAt = 0;
  private end: bigint;
  private walHigh = 0;
  private walLow = 0;
  private replyRequests = 0;
  private serverEndPolledAt = Number.NEGATIVE_INFINITY;
  private cancelTick: () => void = () => {};
  private cancelReply: (() => void) | undefined;

  constructor(setup: KeepAliveSetup, log: ChangeLog, stream: Replication, host: KeepAliveHost) {
    this.setup = setup;
    this.log = log;
    this.stream = stream;
    this.host = host;
    this.end = log.confirmed;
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
    const seen = (BigInt(this.walHigh) << 32n) | BigInt(this.walLow);
    return seen > this.end ? seen : this.end;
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
    if (this.log.isIdle || sinceMs > STOPPING.soonMs + STOPPING.pauseMs) {
      this.replyRequests = 0;
      return void this.confirm();
    }
    // The server repeats its request after each reply, so delay the replies.
    this.replyRequests++;
    if (this.replyRequests > STOPPING.times) return void this.host.lost(errors.STOPPING({ target }));
    this.cancelReply ??= clock.timer(STOPPING.pauseMs, () => {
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
    this.stream.confirm(this.sent, wantsReply);
  }

  private tick(): void {
    const { clock, tickMs, idleTimeoutMs, target } = this.setup;
    const { stream } = this;
    if (this.host.signal.aborted) return;
    const sinceMs = clock.monotonic() - stream.lastReceivedAt;
    if (stream.isReading && sinceMs > idleTimeoutMs)
      return void this.host.lost(errors.SILENT({ target, ms: Math.round(sinceMs) }));
    this.confirm(stream.isReading && sinceMs > tickMs / 2);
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
