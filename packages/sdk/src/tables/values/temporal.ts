// Converts between numbers of time units and the strings in mqb's payloads, which are those of PostgreSQL. `digits` is the
// number of fractional digits of the unit: 3, 6 or 9.

import { DAY_SECONDS, dateOf, pad } from "./calendar.ts";
import { DateTime, readDateTime } from "./date-time.ts";

const TIME = /^(-?)(\d{2,12}):([0-5]\d)(?::([0-5]\d)(?:\.(\d+))?)?$/;

/** A value is not of the expected type. The message is a clause, such as "it is not a valid date". */
export class InvalidValue extends Error {}

/** Formats a number of days since 1970. `time` goes before the era. */
export function formatDate(days: number, time = ""): string {
  const { year, month, day } = dateOf(days);
  const text = `${pad(year > 0 ? year : 1 - year, 4)}-${pad(month, 2)}-${pad(day, 2)}${time}`;
  return year > 0 ? text : `${text} BC`;
}

/** Returns the number of days since 1970. */
export function parseDate(text: string): number {
  const date = readDateTime(text);
  if (!date || date.hasTime || date.offset !== undefined) throw new InvalidValue("it is not a valid date");
  return date.days;
}

/** Formats a time of day or a duration. */
export function formatTime(units: bigint, digits: number): string {
  if (units < 0n) return `-${formatTime(-units, digits)}`;
  const perSecond = 10n ** BigInt(digits);
  const seconds = units / perSecond;
  const fraction = `.${pad(units % perSecond, digits)}`.replace(/\.?0*$/, "");
  return `${pad(seconds / 3600n, 2)}:${pad((seconds / 60n) % 60n, 2)}:${pad(seconds % 60n, 2)}${fraction}`;
}

export function parseTime(text: string, digits: number): bigint {
  const [, sign, hours, minutes = "", seconds = "0", fraction = ""] = TIME.exec(text) ?? [];
  if (hours === undefined) throw new InvalidValue("it is not a valid time");
  if (/[^0]/.test(fraction.slice(digits))) throw new InvalidValue(`it has more than ${digits} fractional digits`);
  const whole = BigInt(hours) * 3600n + BigInt(minutes) * 60n + BigInt(seconds);
  const units = whole * 10n ** BigInt(digits) + BigInt(fraction.slice(0, digits).padEnd(digits, "0"));
  return sign ? -units : units;
}

export function formatTimestamp(units: bigint, digits: number, zone = ""): string {
  const { days, time } = splitDays(units, digits);
  return formatDate(days, ` ${formatTime(time, digits)}${zone}`);
}

/** Formats an instant as `java.time` does, with at least six fractional digits. */
export function formatIsoInstant(nanoseconds: bigint): string {
  const { days, time } = splitDays(nanoseconds, 9);
  const fraction = pad(time % 1_000_000_000n, 9).replace(/0{1,3}$/, "");
  return new DateTime(days, Number(time / 1_000_000_000n), fraction, 0).toString();
}

/** Returns the units since 1970 of any text that `readDateTime` accepts. A value without an offset is in UTC. */
export function parseTimestamp(text: string, digits: number): bigint {
  const time = readDateTime(text);
  if (!time) throw new InvalidValue("it is not a valid timestamp");
  if (!time.fitsDigits(digits)) throw new InvalidValue(`it has more than ${digits} fractional digits`);
  return time.epochUnits(digits);
}

function splitDays(units: bigint, digits: number): { days: number; time: bigint } {
  const perDay = BigInt(DAY_SECONDS) * 10n ** BigInt(digits);
  const time = ((units % perDay) + perDay) % perDay;
  return { days: Number((units - time) / perDay), time };
}
