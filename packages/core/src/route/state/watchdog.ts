import type { RoutePlan } from "../../config/check-route.ts";
import type { Logger } from "../../contract/log.ts";
import type { TimerGroup } from "../../util/async.ts";
import type { InFlight } from "./in-flight.ts";

const OVERDUE_MS = 60_000;
const PROBLEMS = {
  handler: `the handler has not returned for more than ${OVERDUE_MS / 1000} s; give it a timeout`,
  output: `send pending for more than ${OVERDUE_MS / 1000} s`,
};

export interface WatchdogSettings {
  readonly plan: RoutePlan;
  readonly log: Logger;
  readonly timers: TimerGroup;
  readonly inFlight: InFlight;
}

/** Reports the batches that have spent a minute in the handler or the sink without finishing a message. It aborts nothing. */
export class Watchdog {
  private readonly settings: WatchdogSettings;
  private overdueBatches = 0;

  constructor(settings: WatchdogSettings) {
    this.settings = settings;
  }

  /** Set while a batch is overdue: the step for which it waits, and why the route is unhealthy. */
  get overdue(): { readonly step: "handler" | "output"; readonly problem: string } | undefined {
    if (this.overdueBatches === 0) return undefined;

    const { plan, inFlight } = this.settings;
    const step = plan.handler && inFlight.sends === 0 ? "handler" : "output";
    return { step, problem: PROBLEMS[step] };
  }

  /** Counts a batch as overdue unless the returned function is called in time. That function is idempotent. */
  watch(): () => void {
    const { log, timers } = this.settings;
    let isOverdue = false;

    const cancel = timers.start(OVERDUE_MS, () => {
      isOverdue = true;
      this.overdueBatches += 1;
      if (this.overdueBatches === 1) log.warn(`${this.overdue?.problem}`);
    });

    return () => {
      cancel();
      if (isOverdue) this.overdueBatches -= 1;
      isOverdue = false;
    };
  }
}
