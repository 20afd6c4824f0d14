// The proleptic Gregorian calendar, for any year. The year 0 is 1 BC.

export const DAY_SECONDS = 86_400;
export const DAY_MS = 86_400_000;

/** The calendar repeats after 400 years. */
const CYCLE_DAYS = 146_097;
const CYCLE_YEARS = 400;
/** The days from 1 March of the year 0 to 1970. Years that start in March end with their leap day. */
const DAYS_BEFORE_1970 = 719_468;
const MONTH_DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

export interface CalendarDate {
  readonly year: number;
  /** January is 1. */
  readonly month: number;
  readonly day: number;
}

/** Returns the days since 1970, or NaN if there is no such date. */
export function daysOf(year: number, month: number, day: number): number {
  const hasLeapDay = month === 2 && year % 4 === 0 && (year % 100 !== 0 || year % CYCLE_YEARS === 0);
  const length = hasLeapDay ? 29 : (MONTH_DAYS[month - 1] ?? 0);
  if (!(day >= 1 && day <= length)) return Number.NaN;

  return daysBeforeYear(month > 2 ? year : year - 1) + daysBeforeMonth((month + 9) % 12) + day - 1 - DAYS_BEFORE_1970;
}

/** The inverse of `daysOf`. */
export function dateOf(days: number): CalendarDate {
  const cycles = Math.floor((days + DAYS_BEFORE_1970) / CYCLE_DAYS);
  const ofCycle = days + DAYS_BEFORE_1970 - cycles * CYCLE_DAYS;
  // Dividing by the mean length of a year gives the right year, or the one before it.
  let years = Math.floor(ofCycle / (CYCLE_DAYS / CYCLE_YEARS));
  if (daysBeforeYear(years + 1) <= ofCycle) years += 1;

  const sinceMarch = ofCycle - daysBeforeYear(years);
  const months = Math.floor((5 * sinceMarch + 2) / 153);
  const month = ((months + 2) % 12) + 1;
  const year = cycles * CYCLE_YEARS + years + (month > 2 ? 0 : 1);
  return { year, month, day: sinceMarch - daysBeforeMonth(months) + 1 };
}

/** The days of this many years that start in March. */
function daysBeforeYear(years: number): number {
  return years * 365 + Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / CYCLE_YEARS);
}

/** The days of this many months from March. Their lengths repeat after five months, which have 153 days. */
function daysBeforeMonth(months: number): number {
  return Math.floor((153 * months + 2) / 5);
}

/** Monday is 1, and Sunday 7. */
export function weekdayOf(days: number): number {
  return ((((days + 3) % 7) + 7) % 7) + 1;
}

/** 1 January is 1. */
export function dayOfYear(days: number): number {
  return days - daysOf(dateOf(days).year, 1, 1) + 1;
}

/** The week of ISO 8601, which belongs to the year of its Thursday. */
export function isoWeekOf(days: number): { readonly year: number; readonly week: number } {
  const thursday = days + 4 - weekdayOf(days);
  return { year: dateOf(thursday).year, week: Math.floor((dayOfYear(thursday) - 1) / 7) + 1 };
}

export function pad(value: number | bigint, length: number): string {
  return `${value}`.padStart(length, "0");
}
