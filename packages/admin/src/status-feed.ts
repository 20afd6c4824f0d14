import { EventEmitter, once } from "node:events";
import type { OutputOf, operations } from "@mqb/host";

const INTERVAL_MS = 1000;
const HISTORY_LENGTH = 300;

type Routes = OutputOf<typeof operations.routesList>;

/** The cumulative counters of every route at one time. */
interface Sample {
  readonly time_ms: number;
  readonly routes: readonly {
    name: string;
    delivered: number;
    errors: number;
    lag: number | null;
    lag_bytes: number | null;
    age_ms: number | null;
    failing: boolean;
  }[];
}

interface Status {
  readonly routes: Routes;
  readonly sample: Sample;
}

/** Reads the status of the routes once per second for all viewers, and retains five minutes of counters. */
export class StatusFeed {
  readonly history: Sample[] = [];
  private readonly list: () => Promise<Routes>;
  private readonly events = new EventEmitter().setMaxListeners(0);
  private readonly timer: NodeJS.Timeout;

  constructor(list: () => Promise<Routes>, onError: (error: unknown) => void) {
    this.list = list;
    this.timer = setInterval(() => void this.publish().catch(onError), INTERVAL_MS).unref();
  }

  async current(): Promise<Status> {
    const routes = await this.list();
    return { routes, sample: { time_ms: Date.now(), routes: routes.map(toCounters) } };
  }

  /** Resolves with the next status, or with `undefined` when `signal` aborts. A slow viewer misses statuses. */
  next(signal: AbortSignal): Promise<Status | undefined> {
    return once(this.events, "status", { signal }).then(
      ([status]) => status as Status,
      () => undefined,
    );
  }

  close(): void {
    clearInterval(this.timer);
  }

  private async publish(): Promise<void> {
    const status = await this.current();
    if (this.history.push(status.sample) > HISTORY_LENGTH) this.history.shift();
    this.events.emit("status", status);
  }
}

function toCounters({ name, messages, lag, failure }: Routes[number]): Sample["routes"][number] {
  const sum = (...outcomes: string[]): number => outcomes.reduce((total, key) => total + (messages[key] ?? 0), 0);
  return {
    name,
    delivered: sum("delivered"),
    errors: sum("dead_lettered", "rejected", "dropped", "nacked"),
    lag: lag?.messages ?? null,
    lag_bytes: lag?.bytes ?? null,
    age_ms: lag?.oldest_age_ms ?? null,
    failing: failure !== undefined,
  };
}
