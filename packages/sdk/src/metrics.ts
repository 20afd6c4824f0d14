import { type ErrorKind, Histogram, type Side } from "@mqb/core/plugin";

/** The key of the bridge's `MetricsRegistry` in `OpenContext.local`. */
export const METRICS = "mqb metrics";

const KINDS: readonly ErrorKind[] = ["retryable", "permanent", "connection", "config", "end"];
const PER_MESSAGE_BOUNDS_S = [0.000001, 0.00001, 0.0001, 0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10];
const PER_BATCH_BOUNDS_S = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 60];

/** The counters of a route's input or output. */
export class SideMetrics {
  readonly route: string;
  /** The side. The label is named `endpoint`, as in mq-bridge. */
  readonly endpoint: Side;
  /** `queue_messages_processed_total`: messages handled without error. */
  processed = 0;
  /** The payload bytes of the processed messages. */
  bytes = 0;
  /** `queue_message_processing_duration_seconds`: one observation per batch, divided by its number of messages. */
  readonly durations = new Histogram(PER_MESSAGE_BOUNDS_S);
  /** By error kind. Output: failed messages. Input: failed reads and commits. */
  readonly failures = new Map<ErrorKind, number>(KINDS.map((kind) => [kind, 0]));
  /** Output: messages that are sent and not confirmed. Input: messages that are received and not committed. */
  inFlight = 0;
  /** Input: seconds from receipt to commit, one observation per batch. */
  readonly commits = new Histogram(PER_BATCH_BOUNDS_S);
  /** Input: the uncommitted batches with their monotonic receive times, oldest first. */
  private readonly open = new Set<{ readonly at: number }>();

  constructor(route: string, endpoint: Side) {
    this.route = route;
    this.endpoint = endpoint;
  }

  /** Records a batch of `size` messages that took `ms`, of which `handled` succeeded. */
  count(handled: number, size: number, bytes: number, ms: number): void {
    if (handled === 0) return;
    this.processed += handled;
    this.bytes += bytes;
    this.durations.observe(ms / 1000 / size);
  }

  failed(kind: ErrorKind, count: number): void {
    this.failures.set(kind, this.failures.get(kind)! + count);
  }

  /** Tracks an uncommitted batch. Call the returned function when it is committed. */
  begin(size: number, now: number): () => void {
    const since = { at: now };
    this.open.add(since);
    this.inFlight += size;
    return () => {
      if (this.open.delete(since)) this.inFlight -= size;
    };
  }

  /** Stops tracking the uncommitted batches, which the source will redeliver. */
  abandonUncommitted(): void {
    this.open.clear();
    this.inFlight = 0;
  }

  /** The age of the oldest uncommitted batch in milliseconds, or 0 if there is none. */
  oldest(now: number): number {
    for (const { at } of this.open) return now - at;
    return 0;
  }
}

/** The counters of a bridge's middlewares, read by the exporter. Its size depends on the routes, never on the data. */
export class MetricsRegistry {
  private readonly sides = new Map<string, SideMetrics>();
  private readonly retried = new Map<string, number>();

  /**
   * Returns the counters of one side, creating them on first use. They survive reconnects and restarts of the route.
   */
  of(route: string, endpoint: Side): SideMetrics {
    const key = `${endpoint} ${route}`;
    let side = this.sides.get(key);
    if (!side) {
      side = new SideMetrics(route, endpoint);
      this.sides.set(key, side);
    }
    return side;
  }

  /** All sides, in the order in which they first opened. */
  list(): readonly SideMetrics[] {
    return [...this.sides.values()];
  }

  /** Counts messages that a route's `retry` middlewares resend. */
  retry(route: string, count: number): void {
    this.retried.set(route, this.retries(route) + count);
  }

  /** The number of resends. A message that was sent three times counts twice. */
  retries(route: string): number {
    return this.retried.get(route) ?? 0;
  }
}
