import type { Clock, Logger } from "@mqb/core/plugin";
import type { Blocker, Fence, Fences, PreparedPages } from "../contract/pages.ts";
import { errors } from "../errors.ts";

interface Pending {
  readonly value: string;
  readonly fence: Fence;
  /** The blocker of the last check, and since when it has been the same. */
  blocked?: { readonly by: string; readonly since: number; hasWarned: boolean };
}

interface HorizonSetup {
  readonly pages: Pick<PreparedPages, "last">;
  /** `undefined` if no row is committed late, or if that risk is accepted. */
  readonly fences: Fences | undefined;
  /** The restored position. */
  readonly start: string | undefined;
  /** A drain stops at the first value, because it would otherwise never end while writers are active. */
  readonly draining: boolean;
  /** After one transaction has blocked rows for this long, a drain stops waiting and another route logs a warning. */
  readonly waitMs: number;
  readonly clock: Clock;
  readonly log: Logger;
  /** The table's name, for messages. */
  readonly target: string;
}

/**
 * The greatest cursor value that is safe to deliver. It reads the greatest value, then waits for every transaction that
 * may have been assigned a smaller one.
 *
 * A candidate is `pending` until its fence passes, and then becomes `bound`. Once the rows up to `bound` are read, the
 * horizon is exhausted and looks for the next candidate. In a drain, the first value that passes is final.
 */
export class Horizon {
  /** A drain has stopped waiting for a transaction that has not written yet, so its position must not be stored. */
  isProvisional = false;
  private readonly setup: HorizonSetup;
  private bound: string | undefined;
  private isExhausted = true;
  private isFinal = false;
  private pending: Pending | undefined;

  constructor(setup: HorizonSetup) {
    this.setup = setup;
    this.bound = setup.start;
  }

  /** Whether rows are waiting for the horizon to advance. */
  get isWaiting(): boolean {
    return this.pending !== undefined;
  }

  /**
   * Returns the upper bound of the next read, or `undefined` if there is nothing to read yet.
   * @throws `MQB_SQL_CURSOR_BLOCKED` in a drain.
   */
  async next(signal: AbortSignal): Promise<string | undefined> {
    if (this.bound === undefined || this.isExhausted) await this.advance(signal);
    return this.isExhausted ? undefined : this.bound;
  }

  /** Advances if possible, and returns the bound even if its rows were read. Throws like `next`. */
  async latest(signal: AbortSignal): Promise<string | undefined> {
    await this.advance(signal);
    return this.bound;
  }

  /** Records that all rows up to the horizon were read. */
  markRead(): void {
    this.isExhausted = true;
  }

  /** Records that rows before the horizon must be read again. */
  reopen(): void {
    // No rewind leads before the restored position.
    this.isExhausted = this.bound === this.setup.start;
  }

  private async advance(signal: AbortSignal): Promise<void> {
    const { pages, fences, draining } = this.setup;
    if (this.isFinal) return;
    if (!this.pending) {
      const value = await pages.last(signal);
      if (value === undefined || value === this.bound) return;
      const fence = await fences?.create({ from: this.bound, upTo: value }, signal);
      this.pending = { value, fence: fence ?? (async () => undefined) };
    }
    const { pending } = this;
    const blocker = await pending.fence(signal);
    if (blocker && this.keepsWaiting(pending, blocker)) return;
    this.bound = pending.value;
    this.isExhausted = false;
    this.isFinal = draining;
    this.pending = undefined;
  }

  private keepsWaiting(pending: Pending, { description, kind }: Blocker): boolean {
    const { clock, draining, log, target, waitMs } = this.setup;
    if (pending.blocked?.by !== description)
      pending.blocked = { by: description, since: clock.monotonic(), hasWarned: false };
    const { blocked } = pending;
    if (kind === "time" || blocked.hasWarned || clock.monotonic() - blocked.since < waitMs) return true;
    const error = errors.CURSOR_BLOCKED({ target, blocker: description, waitMs });
    if (draining && kind === "writer") throw error;
    blocked.hasWarned = true;
    this.isProvisional = draining;
    const consequence = draining ? "; they are delivered, but the position stays, so the next run repeats them" : "";
    log.warn(error.message + consequence, { hint: error.hint });
    return !draining;
  }
}

/** Waits for a fixed time that exceeds the longest transaction. */
export function lagFences(clock: Clock, lagMs: number): Fences {
  return {
    async create() {
      const end = clock.monotonic() + lagMs;
      return async () => (clock.monotonic() >= end ? undefined : { description: "cursor_lag_ms", kind: "time" });
    },
  };
}
