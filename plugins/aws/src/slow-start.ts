import { type Clock, Notifier } from "@mqb/sdk";

/** A second receive is normal after a restart. A third suggests that the route fails at this message in every run. */
const SUSPECT_RECEIVES = 3;
/** The longest time for which messages are taken one by one, because a middleware may wait for several. */
const MAX_DURATION_MS = 30_000;

/**
 * Makes a new reader take one message at a time, until it meets one that was not received repeatedly. Each receive counts
 * toward the redrive policy, so a restart loop at one message would otherwise move its whole batch to the dead-letter queue.
 */
export class SlowStart {
  private readonly clock: Clock;
  private readonly suspectReceives: number;
  private readonly settled: Notifier;
  private endsAt: number;
  private hasUnsettled = false;

  constructor(maxReceiveCount: number, clock: Clock) {
    this.clock = clock;
    this.suspectReceives = Math.max(2, Math.min(SUSPECT_RECEIVES, maxReceiveCount));
    this.settled = new Notifier(clock);
    this.endsAt = clock.monotonic() + MAX_DURATION_MS;
  }

  get isActive(): boolean {
    return this.clock.monotonic() < this.endsAt;
  }

  /** Waits until the previous message is settled, or the slow start is over. */
  async waitForPrevious(signal: AbortSignal): Promise<void> {
    await this.settled.until(() => !this.hasUnsettled, signal, this.endsAt - this.clock.monotonic());
  }

  /** @param receiveCount That of the received message, or 0 if the queue was empty. */
  onReceive(receiveCount: number): void {
    if (receiveCount >= this.suspectReceives) this.hasUnsettled = true;
    else this.end();
  }

  onSettled(): void {
    this.hasUnsettled = false;
    this.settled.notify();
  }

  end(): void {
    this.endsAt = -Infinity;
    this.onSettled();
  }
}
