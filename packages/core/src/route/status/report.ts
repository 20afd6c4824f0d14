import type { RoutePlan } from "../../config/check-route.ts";
import { describeGuarantee } from "../../config/guarantee.ts";
import type { SourceBacklog } from "../../contract/backlog.ts";
import type { EndpointStatus } from "../../contract/endpoint.ts";
import { classify } from "../../errors/classify.ts";
import { codeOf, describeError, outageOf } from "../../errors/mqb-error.ts";
import type { Attempts } from "../failure/attempts.ts";
import type { Accounting, Drops } from "./accounting.ts";
import type { AttentionMonitor } from "./attention.ts";
import type { HealthMonitor } from "./health.ts";
import type { LagTracker } from "./lag.ts";
import {
  type FailureLocation,
  HEALTHY_STATES,
  roleOf,
  type RouteLag,
  type RouteState,
  type RouteStatus,
} from "./status.ts";

/** What an open connection adds to the status. */
export interface ConnectionReport extends Pick<RouteStatus, "inFlight"> {
  readonly input: EndpointStatus | undefined;
  readonly output: EndpointStatus | undefined;
  /** Set while a batch is overdue. */
  readonly overdue: { readonly step: "handler" | "output"; readonly problem: string } | undefined;
  /** The cause of the latest nack, until a batch is fully acked. */
  readonly nackError: unknown;
}

/** The parts of a route from which its status is built. */
export interface StatusSources {
  readonly plan: RoutePlan;
  readonly state: RouteState;
  readonly paused: boolean;
  readonly hasEnded: boolean;
  readonly startedAt: number | undefined;
  readonly reconnects: number;
  /** Why the route has failed, or is connecting again. */
  readonly lastError: unknown;
  readonly connection: ConnectionReport | undefined;
  readonly closed: ConnectionReport | undefined;
  /** The latest result of the backlog probe. */
  readonly backlog: SourceBacklog | undefined;
  readonly accounting: Accounting;
  readonly drops: Drops;
  readonly attempts: Pick<Attempts, "problem" | "retries" | "waiting">;
  readonly health: HealthMonitor;
  readonly attention: AttentionMonitor;
  readonly lag: LagTracker;
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** Builds the status of a route. Members without a value are omitted. */
export function buildStatus(route: StatusSources, redact: (text: string) => string): RouteStatus {
  const { plan, connection, lag } = route;
  const status: Mutable<RouteStatus> = {
    name: plan.name,
    role: roleOf(route),
    ...healthOf(route),
    guarantee: plan.guarantee.level,
    guaranteeReason: describeGuarantee(plan.guarantee),
    accounting: route.accounting.snapshot(),
    drops: route.drops.list(),
    reconnects: route.reconnects,
    retries: route.attempts.retries,
    inFlight: connection?.inFlight ?? { batches: 0, bytes: 0 },
  };

  if (plan.input.hints.scaling === "standby") status.isExclusive = true;
  const stored = connection?.input?.waiting ?? route.closed?.input?.waiting;
  if (plan.retry && (stored || !plan.retry.store)) status.waiting = route.attempts.waiting(stored);
  if (!route.hasEnded) status.lag = lagOf(route);
  if (lag.latency.count > 0) status.latency = lag.latency;
  if (route.startedAt !== undefined) status.startedAt = route.startedAt;
  if (connection?.input) status.input = connection.input;
  if (connection?.output) status.output = connection.output;

  const attention = route.attention.report(status, route.closed !== undefined, isUnresponsive(route));
  if (attention) status.attention = attention;

  return redactStatus(status, redact);
}

type HealthReport = Pick<RouteStatus, "state" | "healthy" | "error" | "errorCode" | "failure" | "recentErrors">;

/** Reports the most important error. A healthy route still shows the cause of its latest nack or drop. */
function healthOf(route: StatusSources): HealthReport {
  const { connection, health, lastError } = route;
  const retried = route.attempts.problem;
  const problem = route.hasEnded ? undefined : (retried?.error ?? overdueProblem(connection) ?? health.problem);
  const unhealthyEndpoint = [connection?.input, connection?.output].find((endpoint) => endpoint?.healthy === false);

  const hasProblem = problem !== undefined || unhealthyEndpoint !== undefined;
  const error = lastError ?? problem ?? connection?.nackError ?? unhealthyEndpoint?.error ?? route.drops.lastCause;
  const failure = hasProblem || lastError !== undefined ? error : undefined;

  // A target that connects for each request, like an HTTP server, stays open while it refuses connections.
  const isRefused = (retried ?? unhealthyEndpoint) !== undefined && outageOf(failure) === "unreachable";

  const report: Mutable<HealthReport> = {
    state: route.state === "running" && isRefused ? "reconnecting" : route.state,
    healthy: HEALTHY_STATES.includes(route.state) && !hasProblem,
    ...health.report(failure, retried ? { step: retried.step } : unhealthyPart(connection)),
  };
  const errorCode = codeOf(error);
  if (error !== undefined) report.error = describeError(error);
  if (errorCode !== undefined) report.errorCode = errorCode;
  return report;
}

/** Describes an overdue batch, and adds the sink's own error, which may explain why its send is pending. */
function overdueProblem(connection: ConnectionReport | undefined): string | undefined {
  if (!connection?.overdue) return undefined;

  const { overdue, output } = connection;
  return output?.healthy === false && output.error ? `${overdue.problem}: ${output.error}` : overdue.problem;
}

/** Returns the part that is stuck or reports itself as unhealthy. */
function unhealthyPart(connection: ConnectionReport | undefined): FailureLocation {
  if (connection?.overdue) return { step: connection.overdue.step };

  for (const step of ["output", "input"] as const) {
    const { healthy, middleware } = connection?.[step] ?? {};
    if (healthy === false) return middleware === undefined ? { step } : { step, middleware };
  }
  return {};
}

/** Whether the route waits for a server, as opposed to having its messages rejected. */
function isUnresponsive({ connection, attempts, health }: StatusSources): boolean {
  const error = attempts.problem?.error ?? health.problem ?? connection?.nackError;
  return connection?.overdue !== undefined || classify(error) === "outage";
}

/** The backlog is that of the probe. If the source has none, it is what the open consumer reports. */
function lagOf({ state, backlog, connection, lag }: StatusSources): RouteLag {
  if (state === "standby") return { oldestAgeMs: 0 };

  const pending = connection?.input?.pending;
  const known = backlog ?? (pending === undefined ? {} : { messages: pending });
  return { ...known, oldestAgeMs: lag.oldestAgeMs };
}

/** Masks every error text of a status, which applications serve from their health endpoints. */
function redactStatus(status: RouteStatus, redact: (text: string) => string): RouteStatus {
  const redactError = <Part extends { readonly error?: string | undefined }>(part: Part): Part =>
    typeof part.error === "string" ? { ...part, error: redact(part.error) } : part;

  const { input, output, recentErrors, drops } = status;
  const redacted = { ...redactError(status), drops: drops.map((drop) => ({ ...drop, cause: redact(drop.cause) })) };
  if (input) redacted.input = redactError(input);
  if (output) redacted.output = redactError(output);
  if (recentErrors) redacted.recentErrors = recentErrors.map(redactError);
  return redacted;
}
