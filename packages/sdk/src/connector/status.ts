import { type Clock, describeError, type EndpointStatus, type MqbError } from "@mqb/core/plugin";
import type { StatusHandlers } from "./types.ts";

const BACKLOG_INTERVAL_MS = 1000;

/** Builds an endpoint's status. `status` is synchronous, so it reports the last known backlog and requests a new one. */
export class StatusReporter {
  private readonly handlers: StatusHandlers;
  private readonly target: string;
  private readonly clock: Clock;
  private backlog: number | undefined;
  private nextQueryAt = -Infinity;

  constructor(handlers: StatusHandlers, target: string, clock: Clock) {
    this.handlers = handlers;
    this.target = target;
    this.clock = clock;
  }

  status(failure: MqbError | undefined): EndpointStatus {
    if (!failure && this.handlers.backlog && this.clock.monotonic() >= this.nextQueryAt) void this.queryBacklog();
    const { capacity } = this.handlers;
    const details = this.handlers.details?.();
    const progress = this.handlers.progress?.();
    return {
      healthy: !failure,
      target: this.target,
      ...(this.backlog !== undefined && { pending: this.backlog }),
      ...(capacity !== undefined && { capacity }),
      ...(failure && { error: describeError(failure) }),
      ...(progress && { progress }),
      ...(details && { details }),
    };
  }

  private async queryBacklog(): Promise<void> {
    this.nextQueryAt = Infinity;
    try {
      this.backlog = await this.handlers.backlog?.();
    } catch {
      this.backlog = undefined;
    }
    this.nextQueryAt = this.clock.monotonic() + BACKLOG_INTERVAL_MS;
  }
}
