import { readDuration } from "@mqb/sdk/tables";
import { hostErrors } from "../errors.ts";

export const DEFAULT_SHUTDOWN_MS = 5000;
/** The time after the shutdown timeout in which the endpoints must close. A source may spend 20 seconds of it on dead letters. */
export const CLOSE_MS = 25_000;
export const DURATION_FORMAT = "a duration of up to 24 hours, such as 50s, 2m or 500ms";

const MAX_MS = 24 * 3_600_000;

/** Returns milliseconds, or `undefined` if the text is invalid. A number without a unit means seconds. */
export function parseShutdownTimeout(text: string): number | undefined {
  const ms = Math.round(readDuration(/^[\d.]+$/.test(text) ? `${text}s` : text) ?? Number.NaN);
  return ms <= MAX_MS ? ms : undefined;
}

/** @throws A `config` error if `MQB_SHUTDOWN_TIMEOUT` is invalid. */
export function shutdownTimeoutOf(environment: NodeJS.ProcessEnv): number {
  const name = "MQB_SHUTDOWN_TIMEOUT";
  const value = environment[name];
  const ms = value ? parseShutdownTimeout(value) : DEFAULT_SHUTDOWN_MS;
  if (ms === undefined) throw hostErrors.BAD_VARIABLE({ name, value: value!, expected: DURATION_FORMAT });
  return ms;
}
