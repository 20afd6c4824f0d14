import type { Histogram, RouteAttention, RouteRole, RouteStatus, ScheduleStatus } from "@mqb/core";
import { storedRowsOf } from "@mqb/sdk/commands";
import type { SideMetrics } from "@mqb/sdk/unstable";

/** The counters of the routes and of their `metrics` middlewares. */
export interface Measurements {
  /** The version of the CLI. An application has none. */
  readonly version?: string;
  readonly routes: readonly RouteStatus[];
  readonly sides: readonly SideMetrics[];
  /** The number of messages that a route's `retry` middlewares have resent. */
  readonly retries: (route: string) => number;
  /** The pending dead letters by route, where they are known. */
  readonly deadLetters?: ReadonlyMap<string, number | undefined>;
  /** Monotonic time in milliseconds. */
  readonly now: number;
  /** Unix time in milliseconds. Default: the system's. */
  readonly unixNow?: number;
}

const ROLES: readonly RouteRole[] = ["leader", "standby", "paused"];
const REASONS: readonly RouteAttention["reason"][] = ["rejecting", "waiting", "source_missing"];

/** Values of the `outcome` label, with their keys in the accounting. */
const OUTCOMES = [
  // A target that responds, such as an HTTP server, has received the message too.
  ["delivered", "delivered", "replied"],
  ["filtered", "filtered"],
  ["deduplicated", "deduplicated"],
  ["dead_lettered", "deadLettered"],
  ["rejected", "rejected"],
  ["dropped", "dropped"],
  ["nacked", "nacked"],
] as const;

/**
 * Returns every metric, also those without samples, in a fixed order. The first three are those of mq-bridge. Labels never
 * depend on message content.
 */
export function familiesOf(measurements: Measurements): Family[] {
  const { version, routes, sides, retries, deadLetters, now, unixNow = Date.now() } = measurements;
  const inputs = sides.filter(({ endpoint }) => endpoint === "input");
  const families: Family[] = [];
  const family = (name: string, type: Family["type"], help: string, samples: readonly Sample[]): void => {
    families.push({ name, type, help, samples });
  };

  family("mq_bridge_app_info", "gauge", "Application version", version ? [{ labels: { version }, value: 1 }] : []);
  family(
    "queue_messages_processed_total",
    "counter",
    "Messages processed successfully by an endpoint with the metrics middleware",
    perSide(sides, (side) => side.processed),
  );
  family(
    "queue_message_processing_duration_seconds",
    "histogram",
    "Seconds per message; for an input, this includes waiting for messages",
    sides.flatMap((side) => buckets(labelsOf(side), side.durations)),
  );
  family(
    "mqb_endpoint_bytes_total",
    "counter",
    "Payload bytes processed successfully",
    perSide(sides, (one) => one.bytes),
  );
  family(
    "mqb_endpoint_failures_total",
    "counter",
    "Failed messages of an output, or failed reads and commits of an input, by error kind",
    sides.flatMap((one) => [...one.failures].map(([kind, value]) => ({ labels: { ...labelsOf(one), kind }, value }))),
  );
  family(
    "mqb_endpoint_in_flight_messages",
    "gauge",
    "Messages awaiting the response of an output or the commit of an input",
    perSide(sides, (one) => one.inFlight),
  );
  family(
    "mqb_commit_duration_seconds",
    "histogram",
    "Seconds from the receipt of a batch to its commit",
    inputs.flatMap((side) => buckets(labelsOf(side), side.commits)),
  );
  family(
    "mqb_oldest_uncommitted_seconds",
    "gauge",
    "Age of the oldest uncommitted batch",
    perSide(inputs, (one) => one.oldest(now) / 1000),
  );
  family(
    "mqb_route_up",
    "gauge",
    "1 while the route is connected and healthy",
    perRoute(routes, (one) => Number(one.healthy)),
  );
  family(
    "mqb_route_attention",
    "gauge",
    "1 for the reason why the route delivers nothing although it should",
    routes.flatMap(({ name, attention }) =>
      REASONS.map((reason) => ({ labels: { route: name, reason }, value: Number(attention?.reason === reason) })),
    ),
  );
  family(
    "mqb_route_received_total",
    "counter",
    "Messages received from the source",
    perRoute(routes, (one) => one.accounting.received),
  );
  family("mqb_route_messages_total", "counter", "Received messages by outcome", routes.flatMap(outcomes));
  family(
    "mqb_route_drops_total",
    "counter",
    "Messages that failed permanently and were dropped, by error code",
    routes.flatMap((one) =>
      one.drops.flatMap(({ code, count, saved }) => (saved ? [] : { labels: { route: one.name, code }, value: count })),
    ),
  );
  family(
    "mqb_dead_letters_pending",
    "gauge",
    "Stored dead letters that were neither replayed nor discarded",
    [...(deadLetters ?? [])].flatMap(([route, value]) => (value === undefined ? [] : { labels: { route }, value })),
  );
  family(
    "mqb_route_retries_total",
    "counter",
    "Messages retried by the route or by a retry middleware",
    perRoute(routes, (route) => (route.retries ?? 0) + retries(route.name)),
  );
  family(
    "mqb_route_waiting_messages",
    "gauge",
    "Messages that wait for an attempt of retry, or behind one that does; the stored ones for all replicas together",
    perRoute(routes, (one) => one.waiting?.messages),
  );
  family(
    "mqb_route_oldest_waiting_age_seconds",
    "gauge",
    "How long the oldest of the waiting messages has waited; 0 if there is none",
    perRoute(routes, (one) => {
      const { waiting } = one;
      return waiting && Math.max(0, unixNow - (waiting.since ?? unixNow)) / 1000;
    }),
  );
  family(
    "mqb_route_in_flight_messages",
    "gauge",
    "Messages received and not settled yet",
    perRoute(routes, (one) => one.accounting.inFlight),
  );
  family(
    "mqb_route_in_flight_bytes",
    "gauge",
    "Payload bytes received and not settled yet",
    perRoute(routes, (one) => one.inFlight.bytes),
  );
  family(
    "mqb_route_reconnects_total",
    "counter",
    "Reconnections",
    perRoute(routes, (one) => one.reconnects),
  );
  family(
    "mqb_endpoint_pending_messages",
    "gauge",
    "Lag, backlog or depth of an endpoint, if known",
    routes.flatMap(pending),
  );
  family(
    "mqb_route_lag_bytes",
    "gauge",
    "Bytes of a file or a change log after the acknowledged position",
    perRoute(routes, ({ lag }) => lag?.bytes),
  );
  family(
    "mqb_route_retained_bytes",
    "gauge",
    "Bytes that the source's server cannot remove because of this route",
    perRoute(routes, ({ lag }) => lag?.retainedBytes),
  );
  family(
    "mqb_route_oldest_undelivered_age_seconds",
    "gauge",
    "Age of the oldest undelivered message; 0 if there is none",
    perRoute(routes, ({ lag }) => lag?.oldestAgeMs && lag.oldestAgeMs / 1000),
  );
  family(
    "mqb_route_delivery_latency_seconds",
    "histogram",
    "Seconds from the source's time of a message to its delivery",
    routes.flatMap(({ name, latency }) => (latency ? buckets({ route: name }, latency) : [])),
  );
  family(
    "mqb_route_unsent_rows",
    "gauge",
    "Rows that a step such as window has stored and not sent yet, for all replicas together",
    perRoute(routes, ({ input }) => storedRowsOf(input)?.unsent),
  );
  family(
    "mqb_route_read_until_timestamp_seconds",
    "gauge",
    "The time before which every message of the source is in the stored rows",
    perRoute(routes, ({ input }) => {
      const readUntil = storedRowsOf(input)?.readUntil;
      return readUntil && readUntil / 1000;
    }),
  );
  family(
    "mqb_route_exclusive",
    "gauge",
    "1 if only one process at a time can read the source",
    perRoute(routes, (one) => Number(one.isExclusive === true)),
  );
  family(
    "mqb_route_role",
    "gauge",
    "1 for the current role of this process in the route",
    routes.flatMap((one) =>
      ROLES.map((role) => ({ labels: { route: one.name, role }, value: Number(one.role === role) })),
    ),
  );
  const scheduled = routes.flatMap(({ name, schedule }) => (schedule ? [{ route: name, ...schedule }] : []));
  const perSchedule = (value: (schedule: ScheduleStatus) => number | undefined): Sample[] =>
    scheduled.flatMap((one) => {
      const sample = value(one);
      return sample === undefined ? [] : [{ labels: { route: one.route }, value: sample }];
    });
  family(
    "mqb_schedule_runs_total",
    "counter",
    "Scheduled runs of this process by outcome",
    scheduled.flatMap(({ route, runs }) =>
      Object.entries(runs).map(([outcome, value]) => ({ labels: { route, outcome }, value })),
    ),
  );
  family(
    "mqb_schedule_next_run_timestamp_seconds",
    "gauge",
    "The next time of a schedule",
    perSchedule(({ nextAt }) => nextAt && nextAt / 1000),
  );
  family(
    "mqb_schedule_last_run_timestamp_seconds",
    "gauge",
    "The end of the latest run of any replica",
    perSchedule(({ last }) => last && last.endedAt / 1000),
  );
  family(
    "mqb_schedule_last_run_success",
    "gauge",
    "1 if the latest run of any replica completed",
    perSchedule(({ last }) => last && Number(last.outcome === "completed")),
  );
  return families;
}

type Labels = Readonly<Record<string, string>>;

export interface Sample {
  /** Set for the samples of a histogram. */
  readonly suffix?: "_bucket" | "_sum" | "_count";
  readonly labels: Labels;
  readonly value: number;
}

/** A metric with its current samples. */
export interface Family {
  readonly name: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly help: string;
  readonly samples: readonly Sample[];
}

function labelsOf({ route, endpoint }: SideMetrics): Labels {
  return { route, endpoint };
}

function buckets(labels: Labels, { bounds, counts, sum, count }: Histogram): Sample[] {
  let cumulative = 0;
  return [
    ...counts.map((inBucket, index): Sample => {
      cumulative += inBucket;
      return { suffix: "_bucket", labels: { ...labels, le: String(bounds[index] ?? "+Inf") }, value: cumulative };
    }),
    { suffix: "_sum", labels, value: sum },
    { suffix: "_count", labels, value: count },
  ];
}

function perSide(sides: readonly SideMetrics[], value: (side: SideMetrics) => number): Sample[] {
  return sides.map((side) => ({ labels: labelsOf(side), value: value(side) }));
}

/** Omits the routes without a value. */
function perRoute(routes: readonly RouteStatus[], of: (route: RouteStatus) => number | undefined): Sample[] {
  return routes.flatMap((route) => {
    const value = of(route);
    return value === undefined ? [] : [{ labels: { route: route.name }, value }];
  });
}

function outcomes({ name: route, accounting, waiting }: RouteStatus): Sample[] {
  const samples: Sample[] = OUTCOMES.map(([outcome, ...keys]) => ({
    labels: { route, outcome },
    value: keys.reduce((sum, key) => sum + accounting[key], 0),
  }));

  // Only a route with `retry` has this outcome. It starts at 0, so that `increase` sees the first message.
  const postponed = accounting.postponed ?? (waiting && 0);
  if (postponed !== undefined) samples.push({ labels: { route, outcome: "postponed" }, value: postponed });
  return samples;
}

function pending({ name, lag, output }: RouteStatus): Sample[] {
  return [["input", lag?.messages] as const, ["output", output?.pending] as const].flatMap(([side, value]) =>
    value === undefined ? [] : [{ labels: { route: name, side }, value }],
  );
}
