import { dateOf, dayOfYear as dayOfYearOf, daysOf, isoWeekOf, weekdayOf } from "@mqb/sdk/unstable";
import { evaluationError } from "../errors.ts";
import { readTimeOfDay } from "./time-of-day.ts";

export type Unit = "second" | "minute" | "hour" | "day" | "week" | "month" | "quarter" | "year";

const DAY_MS = 86_400_000;

const NAMES: Readonly<Record<Unit, readonly string[]>> = {
  second: ["s", "sec", "second", "seconds"],
  minute: ["m", "min", "minute", "minutes"],
  hour: ["h", "hour", "hours"],
  day: ["d", "day", "days"],
  week: ["w", "week", "weeks"],
  month: ["M", "mon", "mons", "month", "months"],
  quarter: ["Q", "quarter", "quarters"],
  year: ["y", "year", "years"],
};

export const MILLISECONDS: Readonly<Partial<Record<Unit, number>>> = {
  second: 1000,
  minute: 60_000,
  hour: 3_600_000,
  day: DAY_MS,
  week: 604_800_000,
};
const MONTHS: Partial<Record<Unit, number>> = { quarter: 3, year: 12 };

export function parseUnit(name: string): Unit {
  const found = (Object.keys(NAMES) as Unit[]).find((unit) => NAMES[unit].includes(name));
  if (!found) throw evaluationError(`"${name.slice(0, 20)}" is not a unit of time`);
  return found;
}

/** Parses amounts and units, such as `1d 2h`, or an interval of PostgreSQL, such as `1 mon -3 days 04:05:06.7`. */
export function parseDuration(text: string): readonly { readonly amount: number; readonly unit: Unit }[] {
  if (text.length > 200) throw evaluationError("duration: the string is too long");
  const parts = [...text.matchAll(/\s*([+-]?\d+)\s*([A-Za-z]+)/gy)];
  const terms = parts.map(([, amount, unit]) => ({ amount: Number(amount), unit: parseUnit(unit!) }));

  const rest = text.slice(parts.reduce((sum, [part]) => sum + part.length, 0)).trim();
  if (rest === "" && terms.length > 0) return terms;
  // Without its seconds, `10:20` could be hours or minutes.
  const nanoseconds = /^[+-]?\d+:\d\d:[\d.]+$/.test(rest) ? readTimeOfDay(rest.replace(/^\+/, "")) : undefined;
  if (nanoseconds === undefined) throw evaluationError("duration: expected e.g. 1d 2h");
  return [...terms, { amount: nanoseconds / 1e9, unit: "second" }];
}

/** The functions below take wall-clock times, represented as if they were UTC. */

export function addUnits(wall: number, amount: number, unit: Unit): number {
  const fixed = MILLISECONDS[unit];
  if (fixed !== undefined) return wall + amount * fixed;
  const { year, month, day } = dateOf(daysIn(wall));
  const target = Math.trunc(month + amount * (MONTHS[unit] ?? 1));
  const lastDay = firstOfMonth(year, target + 1) - DAY_MS;
  return Math.min(firstOfMonth(year, target) + (day - 1) * DAY_MS, lastDay) + (wall - startOf(wall, "day"));
}

export function startOf(wall: number, unit: Unit): number {
  const { year, month } = dateOf(daysIn(wall));
  switch (unit) {
    case "year":
      return firstOfMonth(year, 1);
    case "quarter":
      return firstOfMonth(year, month - ((month - 1) % 3));
    case "month":
      return firstOfMonth(year, month);
    case "week":
      return startOf(wall, "day") - (weekday(wall) - 1) * DAY_MS;
    default:
      return Math.floor(wall / MILLISECONDS[unit]!) * MILLISECONDS[unit]!;
  }
}

/** The last second of the unit. */
export function endOf(wall: number, unit: Unit): number {
  return addUnits(startOf(wall, unit), 1, unit) - 1000;
}

/** Returns the number of complete units between two times. */
export function unitsBetween(from: number, to: number, unit: Unit): number {
  const fixed = MILLISECONDS[unit];
  if (fixed !== undefined) return Math.trunc((to - from) / fixed);
  if (to < from) return -unitsBetween(to, from, unit) + 0;
  const [a, b] = [new Date(from), new Date(to)];
  let months = (b.getUTCFullYear() - a.getUTCFullYear()) * 12 + b.getUTCMonth() - a.getUTCMonth();
  if (addUnits(from, months, "month") > to) months--;
  return Math.trunc(months / (MONTHS[unit] ?? 1));
}

export function dayOfYear(wall: number): number {
  return dayOfYearOf(daysIn(wall));
}

/** Monday is 1. */
export function weekday(wall: number): number {
  return weekdayOf(daysIn(wall));
}

/** The week of ISO 8601. */
export function isoWeek(wall: number): number {
  return isoWeekOf(daysIn(wall)).week;
}

export function isLeapYear(wall: number): boolean {
  return !Number.isNaN(daysOf(dateOf(daysIn(wall)).year, 2, 29));
}

function daysIn(wall: number): number {
  return Math.floor(wall / DAY_MS);
}

/** @param month January is 1. A month outside 1 to 12 is in another year. */
function firstOfMonth(year: number, month: number): number {
  const years = Math.floor((month - 1) / 12);
  return daysOf(year + years, month - years * 12, 1) * DAY_MS;
}
