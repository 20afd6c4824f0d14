import type { SourceBacklog } from "../../contract/backlog.ts";
import type { EndpointStatus } from "../../contract/endpoint.ts";
import type { Histogram } from "../../contract/histogram.ts";
import type { Waiting } from "../../contract/retry.ts";
import type { RunSummary } from "../../contract/schedule.ts";
import type { AccountingSnapshot, DropCount } from "./accounting.ts";

export type RouteState =
  | RouteResult["outcome"]
  | "idle"
  | "connecting"
  | "standby"
  | "scheduled"
  | "running"
  | "reconnecting"
  | "stopping";

/** A `leader` reads its source or tries to. A `standby` waits for another process to release it. */
export type RouteRole = "leader" | "standby" | "paused";

/** How far a route is behind its source. The backlog is that of the whole source, so replicas report the same one. */
export interface RouteLag extends SourceBacklog {
  /**
   * The age of the oldest undelivered message, or 0 if there is none. It counts from the source's time of the message if
   * that is known, and otherwise from when this process first saw the message or the backlog.
   */
  readonly oldestAgeMs?: number | undefined;
}

export function roleOf({ paused, state }: { readonly paused: boolean; readonly state: RouteState }): RouteRole {
  if (paused) return "paused";
  return state === "standby" ? "standby" : "leader";
}

/** How a route ended. */
export interface RouteResult {
  readonly outcome: "completed" | "stopped" | "failed";
  /** Why it failed, or what ended it early. */
  readonly error?: unknown;
  /** If it failed with messages unfinished: a sentence on what became of them. */
  readonly consequence?: string;
  /** One remedy for its failure, or else for its first drop that the configuration does not ask for. */
  readonly hint?: string;
  /** The number of messages that were in flight when the grace period of a stop expired, if any. */
  readonly abandoned?: number;
  readonly accounting: AccountingSnapshot;
  readonly drops: readonly DropCount[];
}

export interface FailureLocation {
  /** The side of the route, including its middlewares. Absent if it is unknown, as when messages are dropped. */
  readonly step?: "input" | "handler" | "output";
  /** The path of the middleware that has failed, such as `output.middlewares[0].dlq`. */
  readonly middleware?: string;
}

/** Times are in Unix milliseconds. */
export interface RouteFailure extends FailureLocation {
  /** When the route became unhealthy. Failed reconnects do not change it. */
  readonly since: number;
  /** Set while the route waits to reconnect. */
  readonly nextRetryAt?: number;
}

/** An error and its repetitions during one failure. Times are in Unix milliseconds. */
export interface RecentError extends FailureLocation {
  readonly error: string;
  readonly firstAt: number;
  readonly lastAt: number;
  readonly count: number;
}

/** Why a route delivers nothing: its messages all fail, its target does not respond, or its source does not exist. */
export interface RouteAttention {
  readonly reason: "rejecting" | "waiting" | "source_missing";
  /** One sentence for an operator. It never contains data or secrets. */
  readonly message: string;
}

export interface RouteStatus {
  readonly name: string;
  readonly state: RouteState;
  readonly role: RouteRole;
  /** Set if only one process at a time can read the source, so that more replicas do not reduce the lag. */
  readonly isExclusive?: true;
  /** Present until the route ends, also while it reconnects. `Route.measureLag` updates the backlog; a standby has none. */
  readonly lag?: RouteLag;
  /** Seconds from the source's time of a message to its delivery. Present once a message with such a time was delivered. */
  readonly latency?: Histogram;
  /**
   * `false` if the route failed, is not connected, has not recovered from a failure, is stuck, drops every message, or
   * has an unhealthy endpoint.
   */
  readonly healthy: boolean;
  /** Set while the route delivers nothing although it should. It is independent of `healthy`, and a delivery clears it. */
  readonly attention?: RouteAttention;
  /** Why the route is unhealthy; otherwise the cause of the latest nack or drop. */
  readonly error?: string;
  /** The code of that error, if it has one. Unlike the text, it never contains data or secrets. */
  readonly errorCode?: string;
  /** Set while an error makes the route unhealthy. */
  readonly failure?: RouteFailure;
  /** The last five errors that made the route unhealthy, newest first. They remain after it recovers. */
  readonly recentErrors?: readonly RecentError[];
  readonly guarantee: string;
  readonly guaranteeReason: string;
  readonly accounting: AccountingSnapshot;
  readonly drops: readonly DropCount[];
  readonly reconnects: number;
  /** How often the route has retried a message after a transient failure. */
  readonly retries?: number;
  /** Set if the route has `retry`, once it has seen its store. All replicas report the stored messages, as they last saw them. */
  readonly waiting?: Waiting;
  readonly startedAt?: number;
  readonly inFlight: { readonly batches: number; readonly bytes: number };
  readonly input?: EndpointStatus;
  readonly output?: EndpointStatus;
  /** Set if the route has a `schedule`. The counters above are then the sums of the runs of this process. */
  readonly schedule?: ScheduleStatus;
}

export interface ScheduleStatus {
  readonly cron: string;
  readonly timezone: string;
  /** The next time in Unix milliseconds, unless the route has ended. */
  readonly nextAt: number | undefined;
  /** The latest run that has ended, on any replica that shares the store. The route is unhealthy while it is `failed`. */
  readonly last: RunSummary | undefined;
  /** The runs of this process. A time is skipped if it passes during a run or a pause. */
  readonly runs: { readonly completed: number; readonly failed: number; readonly skipped: number };
}

/** The states in which a route can be healthy. */
export const HEALTHY_STATES: readonly RouteState[] = ["standby", "running", "stopping", "completed", "stopped"];
