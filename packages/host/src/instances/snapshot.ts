import type { ResolvedEndpoint, RouteStatus } from "@mqb/core";
import type { EndpointStatus } from "@mqb/core/plugin";
import { storedRowsOf } from "@mqb/sdk/commands";
import { waitingOf } from "../supervisor/waiting.ts";
import { type EntityRecord, type RouteRecord, type Summary, safeEndpoint, safeLabel } from "./record.ts";

type EndpointKind = Pick<ResolvedEndpoint, "type" | "scheme">;

/** The status of a route with the kinds of its endpoints. */
export interface ReportedRoute {
  readonly status: RouteStatus;
  readonly input: EndpointKind;
  readonly output: EndpointKind;
}

interface Sample {
  readonly at: number;
  readonly total: number;
  readonly rate: number;
}

/** Converts route statuses to records, and computes throughput from consecutive calls. */
export class Snapshots {
  private readonly samples = new Map<string, Sample>();
  private readonly showErrors: boolean;

  constructor(showErrors: boolean) {
    this.showErrors = showErrors;
  }

  take(routes: readonly ReportedRoute[], now: number): RouteRecord[] {
    return routes.map(({ status, input, output }) => {
      const summary = this.summary(status, now);
      const label = safeLabel(status.name);
      const end = ({ type, scheme }: EndpointKind, of: EndpointStatus | undefined): EntityRecord => ({
        id: label,
        label,
        endpoint: safeEndpoint(type),
        scheme: safeEndpoint(scheme),
        summary: {
          ...summary,
          healthy: of?.healthy ?? summary.healthy,
          pending: of?.pending ?? null,
          capacity: of?.capacity ?? null,
        },
      });
      const ends = { input: end(input, status.input), output: end(output, status.output) };
      const waiting = waitingOf(status);
      return {
        id: label,
        label,
        ...ends,
        summary,
        ...scheduleOf(status),
        ...storedOf(status),
        ...(waiting && { waiting }),
        ...(status.attention && { attention: status.attention }),
        ...(status.role === "paused" && { paused: true as const }),
      };
    });
  }

  private summary(status: RouteStatus, now: number): Summary {
    const { state, startedAt } = status;
    const total = status.accounting.received;
    const ended = state === "completed" || state === "stopped" || state === "failed";
    const rate = ended ? 0 : this.rateOf(status.name, total, now);
    this.samples.set(status.name, { at: now, total, rate });
    const { error } = status;
    const shownError = this.showErrors || error === undefined ? error : "error";
    const uptime = startedAt === undefined ? 0 : (now - startedAt) / 1000;
    return {
      running: ["running", "standby", "scheduled", "stopping"].includes(state),
      healthy: status.healthy,
      pending: status.lag?.messages ?? status.input?.pending ?? null,
      capacity: status.input?.capacity ?? null,
      error: shownError ?? null,
      throughput: rate,
      average_throughput: uptime > 0 ? total / uptime : 0,
      message_sequence: total,
      started_at_ms: startedAt ?? null,
      outcome: ended ? state : null,
    };
  }

  /** Messages per second since the previous sample of the route. */
  private rateOf(route: string, total: number, now: number): number {
    const before = this.samples.get(route);
    if (!before) return 0;
    const seconds = (now - before.at) / 1000;
    return seconds > 0 ? Math.max(0, total - before.total) / seconds : before.rate;
  }
}

function storedOf({ input }: RouteStatus): Pick<RouteRecord, "stored"> {
  const stored = storedRowsOf(input);
  return stored ? { stored: { unsent_rows: stored.unsent, read_until_ms: stored.readUntil ?? null } } : {};
}

function scheduleOf({ state, schedule }: RouteStatus): Pick<RouteRecord, "schedule"> {
  if (!schedule) return {};
  const { nextAt = null, last } = schedule;
  const result = last ? { outcome: last.outcome, ended_at_ms: last.endedAt } : null;
  return { schedule: { waiting: state === "scheduled", next_at_ms: nextAt, last: result } };
}
