import type { MaybePromise, OpenContext } from "@mqb/core/plugin";

const CHECK_MS = 1000;

/** What a source knows about its server's limits on unacked messages. See `AckHandlers`. */
interface AckLimits {
  readonly capacity?: number | undefined;
  readonly ackTimeoutMs?: number | undefined;
  isBlocked?(unacked: number, idleMs: number): MaybePromise<boolean>;
}

/**
 * Demands the deferred acks of one consumer before the server's prefetch window or ack timeout stalls it. The check timer runs
 * while the source is idle with unacked messages, and the timeout from the first delivery after a demand.
 */
export class AckWindow {
  private readonly limits: AckLimits;
  private readonly context: OpenContext;
  private readonly target: string;
  private unacked = 0;
  private hasReported = false;
  private cancelCheck: (() => void) | undefined;
  private cancelTimeout: (() => void) | undefined;

  constructor(limits: AckLimits, context: OpenContext, target: string) {
    this.limits = limits;
    this.context = context;
    this.target = target;
  }

  onDelivery(count: number): void {
    const { ackTimeoutMs } = this.limits;
    this.unacked += count;
    this.cancelCheck?.();
    if (ackTimeoutMs === undefined) return;
    this.cancelTimeout ??= this.context.clock.timer(ackTimeoutMs / 2, () => {
      this.cancelTimeout = undefined;
      this.context.acks.deferredAcks!.demand();
    });
  }

  onCommit(count: number): void {
    this.unacked -= count;
    if (this.unacked === 0) this.close();
  }

  /** Called when the route asks for messages and there are none. */
  onIdle(idleMs = 0): void {
    this.cancelCheck?.();
    if (this.unacked === 0) return;
    this.cancelCheck = this.context.clock.timer(CHECK_MS, () => this.onIdle(idleMs + CHECK_MS));
    void this.check(idleMs);
  }

  close(): void {
    this.cancelCheck?.();
    this.cancelTimeout?.();
    this.cancelCheck = this.cancelTimeout = undefined;
  }

  private async check(idleMs: number): Promise<void> {
    const { limits, unacked, context } = this;
    // An early ack is always safe.
    const isBlocked = await (async () => await limits.isBlocked?.(unacked, idleMs))().catch(() => true);
    if (!(isBlocked ?? unacked >= (limits.capacity ?? Infinity))) return;
    context.acks.deferredAcks!.demand();
    if (this.hasReported) return;
    this.hasReported = true;
    context.log.info(
      `the target completes its files early, because ${this.target} delivers no more while ${unacked} messages are unacknowledged; raise that limit for larger files, in the broker and in the options of the source`,
    );
  }
}
