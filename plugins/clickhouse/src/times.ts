/** Validates dates and times. Depending on its version and settings, ClickHouse clamps, wraps or moves those that do not fit. */
import { InvalidValue, parseDate, readTime, readTimestamp } from "@mqb/sdk/tables";

/** Returns why a string cannot be stored unchanged, or `undefined` if it can. */
type TimeValidator = (text: string) => string | undefined;

/** The first and the last value, in UTC. */
export type TimeRange = readonly [first: string, last: string];

const DAY_MS = 86_400_000;
const MAX_CACHED_DAYS = 10_000;
const MAX_TIME_SECONDS = 1000n * 3600n;
const TIMESTAMP = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)(\.\d+)?)?(Z|[+-]\d\d(?::?\d\d)?)?)?$/;

export function dateValidator([first, last]: TimeRange): TimeValidator {
  return reporting((text) => {
    if (!/^\d{4}-\d\d-\d\d$/.test(text)) return "expected a date such as 2024-01-02";
    parseDate(text);
    return text >= first && text <= last ? undefined : `expected a date from ${first} to ${last}`;
  });
}

export function timeValidator(precision: number): TimeValidator {
  const limit = MAX_TIME_SECONDS * 10n ** BigInt(precision);
  return reporting((text) => {
    const units = readTime(text, precision);
    // The server reads two numbers as minutes and seconds.
    if (text.split(":").length < 3) return "expected a time such as 03:04:05";
    return units > -limit && units < limit ? undefined : "expected less than 1000 hours";
  });
}

/** @param zone The time zone of values without an offset, or `undefined` for UTC. */
export function timestampValidator([first, last]: TimeRange, precision: number, zone?: string): TimeValidator {
  const [min, max] = [readTimestamp(first, 9), readTimestamp(last, 9)];
  const offsetOf = zone === undefined ? () => 0 : zoneOffsets(zone);
  const outOfRange = `expected a time from ${first} to ${last} UTC`;
  return reporting((text) => {
    const [, day, minute = "00:00", second = ":00", fraction = "", offset] = TIMESTAMP.exec(text) ?? [];
    if (!day) return "expected a string such as 2024-01-02 or 2024-01-02T03:04:05Z";
    // The server replaces the year 0000 with the current year.
    if (day.startsWith("0000")) return outOfRange;
    if (/[1-9]/.test(fraction.slice(precision + 1))) return `the time has more than ${precision} fractional digits`;
    let instant = readTimestamp(`${day}T${minute}${second}${fraction}${offset ?? ""}`, 9);
    if (offset === undefined) {
      const offsetMs = offsetOf(Number(instant / 1_000_000n));
      if (offsetMs === undefined) return `the time does not exist in ${zone}; add its offset`;
      instant -= BigInt(offsetMs) * 1_000_000n;
    }
    return instant >= min && instant <= max ? undefined : outOfRange;
  });
}

function reporting(validate: TimeValidator): TimeValidator {
  return (text) => {
    try {
      return validate(text);
    } catch (error) {
      if (error instanceof InvalidValue) return error.message;
      throw error;
    }
  };
}

/** Returns a function from a local time to its offset, or to `undefined` if the clocks skipped it. Both are in milliseconds. */
function zoneOffsets(timeZone: string): (local: number) => number | undefined {
  let format: Intl.DateTimeFormat | undefined;
  const offsetAt = (instant: number): number => {
    format ??= new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
    const [, sign, hours = 0, minutes = 0, seconds = 0] =
      /GMT([+-])(\d\d):(\d\d)(?::(\d\d))?/.exec(format.format(instant)) ?? [];
    return (sign === "-" ? -1000 : 1000) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
  };
  const days = new Map<number, readonly [before: number, after: number]>();
  return (local) => {
    const day = Math.floor(local / DAY_MS);
    if (days.size >= MAX_CACHED_DAYS) days.clear();
    if (!days.has(day)) days.set(day, [offsetAt((day - 1) * DAY_MS), offsetAt((day + 2) * DAY_MS)]);
    const offsets = days.get(day)!;
    return offsets[0] === offsets[1] ? offsets[0] : offsets.find((offset) => offsetAt(local - offset) === offset);
  };
}
