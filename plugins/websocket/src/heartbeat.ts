import type { Clock } from "@mqb/sdk";

/** An upper bound for the size of our own ping, including TLS overhead. */
const PING_BYTES = 256;

/** The remote end of a connection. */
export interface Monitored {
  /** Whether a frame has arrived since the last check. The heartbeat clears it. */
  active: boolean;
  /** Bytes received and sent. They show that a slow peer is alive while its pongs are queued behind data. */
  readonly transferred: number;
  /** Whether reading is paused, so that pongs cannot arrive. */
  readonly paused: boolean;
  ping(): void;
  timedOut(): void;
}

/** Pings peers on one timer, and times out those without traffic since the previous ping. */
export class Heartbeat {
  private readonly clock: Clock;
  private readonly intervalMs: number;
  /** Each peer's `transferred` at the last check. */
  private readonly peers = new Map<Monitored, number>();
  private cancel: (() => void) | undefined;

  /** An interval of 0 disables pings. */
  constructor(clock: Clock, intervalMs: number) {
    this.clock = clock;
    this.intervalMs = intervalMs;
  }

  add(peer: Monitored): void {
    this.peers.set(peer, peer.transferred);
    if (this.intervalMs > 0) this.cancel ??= this.clock.timer(this.intervalMs, this.check);
  }

  remove(peer: Monitored): void {
    this.peers.delete(peer);
    if (this.peers.size > 0) return;
    this.cancel?.();
    this.cancel = undefined;
  }

  private readonly check = (): void => {
    this.cancel = undefined;
    for (const [peer, before] of this.peers) {
      if (peer.active || peer.paused || peer.transferred - before > PING_BYTES) {
        peer.active = false;
        peer.ping();
        this.peers.set(peer, peer.transferred);
      } else {
        peer.timedOut();
      }
    }
    if (this.peers.size > 0) this.cancel ??= this.clock.timer(this.intervalMs, this.check);
  };
}
