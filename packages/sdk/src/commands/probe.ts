import { describeError, isMqbError, type OpenContext } from "@mqb/core/plugin";

/** Passed to `probe`. `signal` aborts on timeout or cancellation. */
export type ProbeContext = Pick<
  OpenContext,
  "route" | "routeInput" | "path" | "side" | "signal" | "log" | "clock" | "baseDir" | "service"
>;

/** The result of one `mqb doctor` check. Must not contain secrets. */
export interface ProbeResult {
  /** A one-word name, such as `reachable`, `credentials`, `exists` or `writable`. */
  readonly check: string;
  readonly ok: boolean;
  /** The observation, such as `topic orders has 12 partitions`. */
  readonly detail: string;
  /** The remedy for a failed check. */
  readonly hint?: string;
  /** The server's time in Unix milliseconds, used to detect clock skew. */
  readonly serverTime?: number;
  /** A canonical identifier of the file, topic or table, used to detect a route that reads its own output. */
  readonly identity?: string;
}

/** Converts an error that was caught in a `probe` to a failed check, with the error's hint. */
export function failedProbe(check: string, error: unknown): ProbeResult {
  const hint = isMqbError(error) ? error.hint : undefined;
  return { check, ok: false, detail: describeError(error), ...(hint && { hint }) };
}

/** The `doctor` result for a destination that is known only when a message arrives. */
export function templateProbe(field: string): ProbeResult {
  return { check: "exists", ok: true, detail: `not checked, because ${field} depends on the message` };
}
