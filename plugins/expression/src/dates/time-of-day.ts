import { InvalidValue, parseTime, readDateTime } from "@mqb/sdk/tables";

const CLOCK = /^-?\d+:\d\d/;

/**
 * Returns the nanoseconds since midnight of a time such as `9:30` or `03:04:05.678+02`. One with an offset is converted to UTC.
 * PostgreSQL's `24:00:00` and MySQL's `-838:59:59` are outside the day.
 */
export function readTimeOfDay(text: string): number | undefined {
  const trimmed = text.trim();
  if (!CLOCK.test(trimmed)) return undefined;

  const time = readDateTime(`1970-01-01T${trimmed}`)?.toUtc();
  if (time) return time.seconds * 1e9 + time.nanoseconds;
  try {
    return Number(parseTime(trimmed, 9));
  } catch (error) {
    if (error instanceof InvalidValue) return undefined;
    throw error;
  }
}
