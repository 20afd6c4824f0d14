import type { Clock, Logger } from "@mqb/core/plugin";
import type { PreparedPages } from "../contract.ts";

/**
 * Returns whether all rows whose values were assigned before the fence was created are now committed or rolled back.
 */
type Fence = (signal: AbortSignal) => Promise<boolean>;

interface Pending {
  readonly value: string;
  readonly hasPassed: Fence;
  readonly since: number;
  hasWarned: boolean;
}

interface HorizonSetup {
  readonly pages: Pick<PreparedPages, "last">;
  /** Creates a fence. Call it after reading the value that it protects. */
  readonly fence: (signal: AbortSignal) => Promise<Fence>;
  /** Stops at the first value, because a drain would otherwise never end while writers are active. */
  readonly once: boolean;
  readonly clock: Clock;
  readonly log: Logger;
  /** The table's name, for messages. */
  readonly target: string;
}

/** Logs a warning after rows have waited this long. */
const WARN_AFTER_MS = 60_000;

/**
 * The greatest cursor value that is safe to deliver. It reads the greatest value, then waits for every transaction that
 * may have been assigned a smaller one.
 */
export class Horizon {
  private readonly setup: HorizonSetup;
  private bound: string | undefined;
  private isExhausted = false;
  private pending: Pending | undefined;

  constructor(setup: HorizonSetup) {
    this.setup = setup;
  }

  /** Whether rows are waiting for the horizon to advance. */
  get isWaiting(): boolean {
    return this.pending !== undefined;
  }

  /** Returns the upper bound of the next read, or `undefined` if there is nothing to read yet. */
  async next(signal: AbortSignal): Promise<string | undefined> {
    if (this.bound === undefined || this.isExhausted) await this.advance(signal);
    return this.isExhausted ? undefined : this.bound;
  }

  /** Records that all rows up to the horizon were read. */
  markRead(): void {
    this.isExhausted = true;
  }

  /** Records that rows before the horizon must be read again. */
  reopen(): void {
    this.isExhausted = false;
  }

  private async advance(signal: AbortSignal): Promise<void> {
    const { pages, fence, once, clock } = this.setup;
    if (once && this.bound !== undefined) return;
    if (!this.pending) {
      const value = await pages.last(signal);
      if (value === undefined || value === this.bound) return;
      this.pending = { value, hasPassed: await fence(signal), since: clock.monotonic(), hasWarned: false };
    }
    const { pending } = this;
    if (!(await pending.hasPassed(signal))) return this.warnIfSlow(pending);
    this.bound = pending.value;
    this.isExhausted = false;
    this.pending = undefined;
  }

  private warnIfSlow(pending: Pending): void {
    const { clock, log, target } = this.setup;
    if (pending.hasWarned || clock.monotonic() - pending.since < WARN_AFTER_MS) return;
    pending.hasWarned = true;
    log.warn(
      `rows of ${target} have waited for ${WARN_AFTER_MS / 1000} s: an open transaction may still commit smaller cursor values`,
    );
  }
}

/** Waits for the transactions that are open when the fence is created. */
export function writersFence(pages: PreparedPages): HorizonSetup["fence"] {
  return async (signal) => {
    let remaining = await pages.writers!(signal);
    return async (later) => {
      if (remaining.size === 0) return true;
      const now = await pages.writers!(later);
      remaining = new Set([...remaining].filter((writer) => now.has(writer)));
      return remaining.size === 0;
    };
  };
}

/** Waits for a fixed time that exceeds the longest transaction. */
export function lagFence(clock: Clock, lagMs: number): HorizonSetup["fence"] {
  return async () => {
    const end = clock.monotonic() + lagMs;
    return async () => clock.monotonic() >= end;
  };
}
