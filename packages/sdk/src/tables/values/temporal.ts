// Converts between numbers of time units and the strings in mqb's payloads, which are those of PostgreSQL. `digits` is the
// number of fractional digits of the unit: 3, 6 or 9.

const DAY_MS = 86_400_000;
const DAY_SECONDS = 86_400n;
/** The Gregorian calendar repeats after 400 years, which extends the range of `Date`. */
const CYCLE_DAYS = 146_097;
const CYCLE_YEARS = 400;
const DATE = /^([+-]?\d{4,9})-(\d\d)-(\d\d)( BC)?$/;
const TIME = /^(-?)(\d{2,12}):([0-5]\d)(?::([0-5]\d)(?:\.(\d+))?)?$/;
const TIMESTAMP = /^([^ T]+)[ T]((?:[01]\d|2[0-3]):[\d:.]+)(?:Z|([+-])(\d\d)(?::?(\d\d))?(?::(\d\d))?)?( BC)?$/;

/** A value is not of the expected type. The message is a clause, such as "it is not a valid date". */
export class InvalidValue extends Error {}

/** Formats a number of days since 1970. `time` goes before the era. */
export function formatDate(days: number, time = ""): string {
  const cycles = Math.floor(days / CYCLE_DAYS);
  const date = new Date((days - cycles * CYCLE_DAYS) * DAY_MS);
  const year = date.getUTCFullYear() + cycles * CYCLE_YEARS;
  const text = `${pad(year > 0 ? year : 1 - year, 4)}${date.toISOString().slice(4, 10)}${time}`;
  return year > 0 ? text : `${text} BC`;
}

/** Returns the number of days since 1970. */
export function parseDate(text: string): number {
  const [, written, month, day, era] = DATE.exec(text) ?? [];
  const year = era ? 1 - Number(written) : Number(written);
  const cycles = Math.floor(year / CYCLE_YEARS) - 5;
  const date = new Date(Date.UTC(year - cycles * CYCLE_YEARS, Number(month) - 1, Number(day)));
  if (date.getUTCMonth() + 1 !== Number(month)) throw new InvalidValue("it is not a valid date");
  return date.getTime() / DAY_MS + cycles * CYCLE_DAYS;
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
  const [, written, monthAndDay, era] = /^(\d+)(\S+)( BC)?$/.exec(formatDate(days))!;
  const year = era ? 1 - Number(written) : Number(written);
  const positiveSign = year > 9999 ? "+" : "";
  const [clock, fraction = ""] = formatTime(time, 9).split(".");
  return `${year < 0 ? "-" : positiveSign}${pad(Math.abs(year), 4)}${monthAndDay}T${clock}.${fraction.padEnd(6, "0")}Z`;
}

/** Returns the units since 1970. A value without an offset is in UTC. */
export function parseTimestamp(text: string, digits: number): bigint {
  const [, date, time = "", sign, hours = 0, minutes = 0, seconds = 0, era = ""] = TIMESTAMP.exec(text) ?? [];
  if (date === undefined) throw new InvalidValue("it is not a valid timestamp");
  const offset = BigInt(hours) * 3600n + BigInt(minutes) * 60n + BigInt(seconds);
  const midnight = BigInt(parseDate(date + era)) * DAY_SECONDS + (sign === "-" ? offset : -offset);
  return midnight * 10n ** BigInt(digits) + parseTime(time, digits);
}

function splitDays(units: bigint, digits: number): { days: number; time: bigint } {
  const perDay = DAY_SECONDS * 10n ** BigInt(digits);
  const time = ((units % perDay) + perDay) % perDay;
  return { days: Number((units - time) / perDay), time };
}

function pad(value: number | bigint, length: number): string {
  return `${value}`.padStart(length, "0");
}
