/** Writes scalars as JSON straight into a buffer, because a string for each value would cost more than decoding the file. */
import { doubleText } from "@mqb/json";
import type { GrowingBuffer } from "@mqb/sdk/unstable";

/** Appends the JSON of a value. */
export type Writer<T> = (value: T, out: GrowingBuffer) => void;

const QUOTE = 0x22;
const MINUS = 0x2d;
const DOT = 0x2e;
const ZERO = 0x30;
const COLON = 0x3a;
const MAX_INT32 = 2 ** 31 - 1;
const SHORT_FRACTION_DIGITS = 6;
const SHORT_FRACTION_SCALE = 10 ** SHORT_FRACTION_DIGITS;
const SECONDS_PER_DAY = 86_400;
const DAYS_PER_ERA = 146_097;
const DAYS_FROM_MARCH_0000 = 719_468;

export function writeInteger(value: number | bigint, out: GrowingBuffer): void {
  const number = Number(value);
  if (number >= 0 && number <= MAX_INT32) writeDigits(number, 1, out);
  else out.ascii(String(value));
}

export function writeDouble(value: number, out: GrowingBuffer): void {
  // JSON has no NaN or infinity, so they become strings.
  if (!Number.isFinite(value)) out.ascii(`"${value}"`);
  else if (!tryWriteShortDouble(value, out)) out.ascii(doubleText(value));
}

/**
 * Writes a value such as a price as `doubleText` would. No two decimals of up to 15 digits are the same double, so one
 * that converts to `value` is its shortest spelling.
 */
function tryWriteShortDouble(value: number, out: GrowingBuffer): boolean {
  const size = Math.abs(value);
  const scaled = Math.round(size * SHORT_FRACTION_SCALE);
  if (size < 1e-5 || scaled >= 1e15 || scaled / SHORT_FRACTION_SCALE !== size) return false;

  const whole = size | 0;
  let fraction = (scaled - whole * SHORT_FRACTION_SCALE) | 0;
  let width = SHORT_FRACTION_DIGITS;
  for (; width > 1 && fraction % 10 === 0; width--) fraction = quotient(fraction, 10);

  if (value < 0) out.byte(MINUS);
  writeDigits(whole, 1, out);
  out.byte(DOT);
  writeDigits(fraction, width, out);
  return true;
}

export function writeDate(days: number, out: GrowingBuffer): void {
  out.byte(QUOTE);
  writeDay(days, out);
  out.byte(QUOTE);
}

/** @param digits The fractional digits of one tick: 3, 6 or 9. */
export function timeWriter(digits: number): Writer<number | bigint> {
  const perSecond = 10 ** digits;
  return (value, out) => {
    const ticks = Number(value);
    // PostgreSQL and DuckDB allow 24:00:00.
    if (ticks < 0 || ticks > SECONDS_PER_DAY * perSecond) throw new RangeError("the time is not within a day");

    out.byte(QUOTE);
    writeClock(ticks, perSecond, digits, out);
    out.byte(QUOTE);
  };
}

/** @param digits The fractional digits of one tick: 3, 6 or 9. */
export function timestampWriter(digits: number, isUtc: boolean): Writer<bigint> {
  const perSecond = 10 ** digits;
  const perDay = BigInt(SECONDS_PER_DAY * perSecond);
  const end = isUtc ? 'Z"' : '"';
  return (ticks, out) => {
    // A double holds each part exactly, but not their sum.
    let days = Number(ticks / perDay);
    let time = Number(ticks % perDay);
    if (time < 0) {
      days--;
      time += SECONDS_PER_DAY * perSecond;
    }

    out.byte(QUOTE);
    writeDay(days, out);
    out.ascii("T");
    writeClock(time, perSecond, digits, out);
    out.ascii(end);
  };
}

/** Howard Hinnant's `civil_from_days`. `Date` is several times slower, and lacks the range of Parquet. */
function writeDay(days: number, out: GrowingBuffer): void {
  // An era has 400 years, and its years start in March, so that a leap day is the last of its year.
  const era = Math.floor((days + DAYS_FROM_MARCH_0000) / DAYS_PER_ERA);
  const dayOfEra = (days + DAYS_FROM_MARCH_0000 - era * DAYS_PER_ERA) | 0;
  const leapDays = quotient(dayOfEra, 1460) - quotient(dayOfEra, 36_524) + quotient(dayOfEra, DAYS_PER_ERA - 1);
  const yearOfEra = quotient(dayOfEra - leapDays, 365);
  const dayOfYear = dayOfEra - (365 * yearOfEra + quotient(yearOfEra, 4) - quotient(yearOfEra, 100));
  const monthsSinceMarch = quotient(5 * dayOfYear + 2, 153);

  const day = dayOfYear - quotient(153 * monthsSinceMarch + 2, 5) + 1;
  const month = ((monthsSinceMarch + 2) % 12) + 1;
  const year = era * 400 + yearOfEra + (month <= 2 ? 1 : 0);

  if (year < 0 || year > 9999) out.ascii(year < 0 ? "-" : "+");
  writeDigits(Math.abs(year), 4, out);
  writePart(MINUS, month, out);
  writePart(MINUS, day, out);
}

/** The fraction has 0, 3, 6 or 9 digits, as in mq-bridge. */
function writeClock(ticks: number, perSecond: number, digits: number, out: GrowingBuffer): void {
  const seconds = quotient(ticks, perSecond);
  writeDigits(quotient(seconds, 3600), 2, out);
  writePart(COLON, quotient(seconds, 60) % 60, out);
  writePart(COLON, seconds % 60, out);

  let fraction = (ticks - seconds * perSecond) | 0;
  if (fraction === 0) return;
  let width = digits;
  for (; fraction % 1000 === 0; fraction /= 1000) width -= 3;
  out.byte(DOT);
  writeDigits(fraction, width, out);
}

/** Appends a separator and two digits. */
function writePart(separator: number, value: number, out: GrowingBuffer): void {
  const bytes = out.reserve(3);
  bytes[out.length++] = separator;
  bytes[out.length++] = ZERO + quotient(value, 10);
  bytes[out.length++] = ZERO + (value % 10);
}

function quotient(dividend: number, divisor: number): number {
  return (dividend / divisor) | 0;
}

/** Appends an integer from 0 to `MAX_INT32`, with leading zeros up to `minWidth` digits. */
function writeDigits(value: number, minWidth: number, out: GrowingBuffer): void {
  let digits = 1;
  for (let limit = 10; value >= limit; limit *= 10) digits++;
  const width = Math.max(digits, minWidth);

  const bytes = out.reserve(width);
  const start = out.length;
  for (let at = start + width - 1, rest = value | 0; at >= start; at--, rest = (rest / 10) | 0)
    bytes[at] = ZERO + (rest % 10);
  out.length = start + width;
}
