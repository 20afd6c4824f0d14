import type { Clock } from "@mqb/core/plugin";
import { MAX_TIMER_MS } from "@mqb/sdk";
import type { Pace } from "./pace.ts";

interface Waiting {
  readonly count: number;
  readonly settle: (passes: boolean) => void;
}

/** Admits callers in arrival order at the configured rate. The slot of an aborted caller goes to the next one. */
export class Gate {
  private readonly pace: Pace;
  private readonly clock: Clock;
  private readonly line: Waiting[] = [];
  private disarm: (() => void) | undefined;

  constructor(pace: Pace, clock: Clock) {
    this.pace = pace;
    this.clock = clock;
  }

  /** Resolves to `true` when `count` messages are admitted, or to `false` on abort or close. */
  pass(count: number, signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const settle = (passes: boolean): void => {
        signal.removeEventListener("abort", giveUp);
        resolve(passes);
      };
      const waiting = { count, settle };
      const giveUp = (): void => {
        this.line.splice(this.line.indexOf(waiting), 1);
        if (this.line.length === 0) this.noTimer();
        settle(false);
      };
      signal.addEventListener("abort", giveUp, { once: true });
      this.line.push(waiting);
      this.consider();
    });
  }

  close(): void {
    this.noTimer();
    for (const { settle } of this.line.splice(0)) settle(false);
  }

  private consider(): void {
    while (this.line.length > 0 && this.pace.wait < 1) {
      const { count, settle } = this.line.shift()!;
      this.pace.take(count);
      settle(true);
    }
    if (this.line.length === 0) return;
    this.disarm ??= this.clock.timer(Math.min(this.pace.wait, MAX_TIMER_MS), () => {
      this.disarm = undefined;
      this.consider();
    });
  }

  private noTimer(): void {
    this.disarm?.();
    this.disarm = undefined;
  }
}
