import { isJsonObject, JsonNumber, type JsonValue } from "@mqb/json";
import { DAY_SECONDS, daysOf, pad } from "./calendar.ts";
import { DateTime, readDateTime } from "./date-time.ts";

export type UnixTimeUnit = "s" | "ms" | "us" | "ns";

const FRACTION_DIGITS: Readonly<Record<UnixTimeUnit, number>> = { s: 0, ms: 3, us: 6, ns: 9 };
/** The limits keep a sender from causing long computations. */
const NUMBER = /^([+-]?)(\d{1,24})(?:\.(\d{1,40}))?(?:e([+-]?\d\d?))?$/i;
const SHORT_INTEGER = /^\d{1,15}$/;
const FIRST_SECOND = daysOf(1, 1, 1) * DAY_SECONDS;
const END_SECOND = daysOf(10_000, 1, 1) * DAY_SECONDS;
/** A date or a timestamp of the years 1900 to 2099 without separators. As a Unix time, it would be in 1970 or after 2500. */
const DIGITS_OF_DATE = /^((?:19|20)\d{6})(?:(\d{6})(Z|[+-][\d:]+)?)?$/;
const DIGITS_OF_MINUTE = /^((?:19|20)\d{6})(\d{4})$/;
/** The distance from 1970 to 2286. Beyond it, a smaller unit is as likely: 63072000000 is 3968 in seconds, and 1972 in milliseconds. */
const PLAUSIBLE_MS = 1e13;

/** Returns the unit of a Unix time by its size: the one that puts it between 1973 and 5138, or seconds for a smaller number. */
export function unixTimeUnit(count: number): UnixTimeUnit {
  const size = Math.abs(count);
  if (size < 1e11) return "s";
  if (size < 1e14) return "ms";
  return size < 1e17 ? "us" : "ns";
}

/**
 * Reads a number of units since 1970, with all of its fractional digits.
 *
 * @param unit Default: the result of `unixTimeUnit`.
 * @returns A time in UTC, or `undefined` if the text is not a number, or the time is not in the years 1 to 9999.
 * @example readUnixTime("1767312000123")?.toString() // "2026-01-02T00:00:00.123Z"
 */
export function readUnixTime(text: string, unit: UnixTimeUnit = unixTimeUnit(Number(text))): DateTime | undefined {
  // Whole seconds and milliseconds are the usual case, and exact as a double.
  if (SHORT_INTEGER.test(text) && (unit === "s" || unit === "ms")) {
    const [count, perSecond] = [Number(text), unit === "s" ? 1 : 1000];
    return unixTime(Math.floor(count / perSecond), count % perSecond === 0 ? "" : pad(count % perSecond, 3));
  }

  const [, sign, whole, decimals = "", exponent = 0] = NUMBER.exec(text) ?? [];
  if (whole === undefined) return undefined;

  // Move the decimal point so that it follows the seconds.
  const point = whole.length + Number(exponent) - FRACTION_DIGITS[unit];
  const digits = "0".repeat(Math.max(0, -point)) + (whole + decimals).padEnd(point, "0");
  let seconds = Number(digits.slice(0, Math.max(0, point)));
  let fraction = digits.slice(Math.max(0, point));
  if (Number(fraction) === 0) fraction = "";

  if (sign === "-") {
    // The fraction of a time before 1970 counts forward from the second before it.
    seconds = fraction === "" ? 0 - seconds : -seconds - 1;
    fraction &&= `${10n ** BigInt(fraction.length) - BigInt(fraction)}`.padStart(fraction.length, "0");
  }
  return unixTime(seconds, fraction);
}

function unixTime(seconds: number, fraction: string): DateTime | undefined {
  return seconds >= FIRST_SECOND && seconds < END_SECOND ? new DateTime(0, seconds, fraction, 0) : undefined;
}

/**
 * Reads a time whose form is not declared: a date or a timestamp, its digits alone as in `20260201`, or a Unix time in any unit.
 * @returns `undefined` for any other text, and for a number with two likely meanings.
 */
export function readAnyTime(text: string): DateTime | undefined {
  const trimmed = text.trim();
  const [, date, time = "000000", zone = ""] = DIGITS_OF_DATE.exec(trimmed) ?? [];
  if (date !== undefined) return readDateTime(`${date}T${time}${zone}`);
  return readDateTime(trimmed) ?? readUnambiguousUnixTime(trimmed);
}

function readUnambiguousUnixTime(text: string): DateTime | undefined {
  // 202602011200 is a minute of 2026, or Unix milliseconds in 1976.
  const [, date, minute] = DIGITS_OF_MINUTE.exec(text) ?? [];
  if (date !== undefined && readDateTime(`${date}T${minute}00`)) return undefined;

  const time = readUnixTime(text);
  return time && Math.abs(time.epochMilliseconds) < PLAUSIBLE_MS ? time : undefined;
}

/** Reads MongoDB's `{"$date": …}`, which has ISO 8601 or Unix milliseconds, alone or in `{"$numberLong": …}`. */
export function readExtendedJsonDate(value: JsonValue): DateTime | undefined {
  const date = isJsonObject(value) ? (value.get("$date") ?? null) : null;
  const inner = isJsonObject(date) ? date.get("$numberLong") : date;
  const text = inner instanceof JsonNumber ? inner.text : inner;
  return typeof text === "string" ? (readDateTime(text) ?? readUnixTime(text, "ms")) : undefined;
}
