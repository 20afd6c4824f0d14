/** The `schedule` of a route. A string is short for `{ cron }`. */
export interface ScheduleConfig {
  /** Five fields, six with leading seconds, or a name such as `@daily`. */
  readonly cron: string;
  /** An IANA time zone. Default: `UTC`. */
  readonly timezone?: string | null;
  /** The URL of a state store that all replicas share, so that only one of them runs at each time. */
  readonly store?: string | null;
}

/** The result of one scheduled run. Times are in Unix milliseconds. */
export interface RunSummary {
  readonly startedAt: number;
  readonly endedAt: number;
  /** `failed` includes a run that dropped messages, unless the configuration asks for that. */
  readonly outcome: "completed" | "stopped" | "failed";
  readonly received: number;
  readonly delivered: number;
  readonly error?: string;
  readonly errorCode?: string;
}

/** Returns the first time after `after`, or `undefined` if there is none. Both are in Unix milliseconds. */
export type NextTime = (after: number) => number | undefined;

/** The service that implements a route's `schedule`, provided by `@mqb/schedule`. */
export interface Scheduler {
  /** Parses a cron expression. Returns a function for its times, or the invalid field and the reason. */
  parse(cron: string, timezone: string): NextTime | { readonly field: "cron" | "timezone"; readonly reason: string };
}
