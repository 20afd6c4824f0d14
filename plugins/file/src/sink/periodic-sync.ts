import type { Clock } from "@mqb/sdk";

/** Syncs at an interval after writes. A failed sync is reported to the next writer. */
export class PeriodicSync {
  private readonly clock: Clock;
  private readonly intervalMs: number;
  private readonly sync: () => Promise<void>;
  private cancel: (() => void) | undefined;
  private running: Promise<void> | undefined;
  private failure: unknown;

  constructor(clock: Clock, intervalMs: number, sync: () => Promise<void>) {
    this.clock = clock;
    this.intervalMs = intervalMs;
    this.sync = sync;
  }

  /** Schedules a sync. Throws the error of the last sync, once. */
  written(): void {
    this.cancel ??= this.clock.timer(this.intervalMs, () => {
      this.cancel = undefined;
      this.running = this.sync().catch((error: unknown) => {
        this.failure = error;
      });
    });
    this.throwFailure();
  }

  /** Syncs pending writes immediately. */
  async flush(): Promise<void> {
    await this.running;
    const due = this.cancel !== undefined;
    this.stop();
    if (due) await this.sync();
    this.throwFailure();
  }

  stop(): void {
    this.cancel?.();
    this.cancel = undefined;
  }

  private throwFailure(): void {
    const { failure } = this;
    this.failure = undefined;
    if (failure !== undefined) throw failure;
  }
}
