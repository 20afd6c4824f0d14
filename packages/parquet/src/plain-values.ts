/**
 * Reads the most common spelling of each type straight from the bytes of a payload, which is several times faster than
 * parsing the value. For any other spelling a reader returns `undefined`, and the caller takes the general path.
 */
import { plainNumber } from "@mqb/json";
import { daysOf } from "@mqb/sdk/unstable";

/** The range excludes the quotes of a string. */
export type PlainReader<T = unknown> = (bytes: Buffer, start: number, end: number) => T | undefined;

const ZERO = 0x30;
const MINUS = 0x2d;
const POINT = 0x2e;
const COLON = 0x3a;
const SPACE = 0x20;
const LETTER_T = 0x54;
const DATE_LENGTH = "2026-01-31".length;
const SECONDS_LENGTH = "2026-01-31T10:00:00".length;
const DAY_SECONDS = 86_400;

export const plainBoolean: PlainReader<boolean> = (bytes, start, end) => {
  if (isText("true", bytes, start, end)) return true;
  return isText("false", bytes, start, end) ? false : undefined;
};

/** Reads up to 15 characters, whose digits a double always preserves. */
const shortNumber: PlainReader<number> = (bytes, start, end) => {
  const first = bytes[start] === MINUS ? start + 1 : start;
  const hasLeadingZero = bytes[first] === ZERO && first + 1 < end && bytes[first + 1] !== POINT;
  const number = plainNumber(bytes, start, end);
  const isNegativeZero = number === 0 && first > start;
  return hasLeadingZero || isNegativeZero || Number.isNaN(number) ? undefined : number;
};

export const plainInteger: PlainReader<number> = (bytes, start, end) => {
  for (let at = start; at < end; at++) if (bytes[at] === POINT) return undefined;
  return shortNumber(bytes, start, end);
};

export const plainDouble: PlainReader<number> = (bytes, start, end) => {
  const short = shortNumber(bytes, start, end);
  if (short !== undefined) return short;

  const text = bytes.toString("latin1", start, end);
  const number = Number(text);
  return text.includes(".") && String(number) === text ? number : undefined;
};

/** Returns the days since 1970. */
export const plainDate: PlainReader<number> = (bytes, start, end) => {
  if (end - start !== DATE_LENGTH || bytes[start + 4] !== MINUS || bytes[start + 7] !== MINUS) return undefined;

  const year = digitsAt(bytes, start, 4);
  const days = daysOf(year, digitsAt(bytes, start + 5, 2), digitsAt(bytes, start + 8, 2));
  return year >= 1000 && !Number.isNaN(days) ? days : undefined;
};

/** Returns the microseconds since 1970, for the years in which a double represents them: 1685 to 2254. */
export function plainMicroseconds(bytes: Buffer, start: number, end: number, utc: boolean): number | undefined {
  if (end - start < SECONDS_LENGTH) return undefined;
  const days = plainDate(bytes, start, start + DATE_LENGTH);
  const separator = bytes[start + DATE_LENGTH];
  if (days === undefined || (separator !== LETTER_T && separator !== SPACE)) return undefined;

  let microseconds = (days * DAY_SECONDS + secondsAt(bytes, start + DATE_LENGTH + 1)) * 1e6;
  let at = start + SECONDS_LENGTH;
  if (bytes[at] === POINT && digitsAt(bytes, at + 1, 1) >= 0) {
    at++;
    for (let unit = 1e5; unit >= 1 && digitsAt(bytes, at, 1) >= 0; unit /= 10)
      microseconds += unit * digitsAt(bytes, at++, 1);
  }

  const isComplete = utc ? isUtcSuffix(bytes, at, end) : at === end;
  return isComplete && Math.abs(microseconds) < 9e15 ? microseconds : undefined;
}

function isUtcSuffix(bytes: Buffer, start: number, end: number): boolean {
  return isText("Z", bytes, start, end) || isText("+00", bytes, start, end) || isText("+00:00", bytes, start, end);
}

/** Reads `HH:MM:SS`, or returns NaN. */
function secondsAt(bytes: Buffer, start: number): number {
  const hours = digitsAt(bytes, start, 2);
  const minutes = digitsAt(bytes, start + 3, 2);
  const seconds = digitsAt(bytes, start + 6, 2);
  const isValid =
    bytes[start + 2] === COLON && bytes[start + 5] === COLON && hours < 24 && minutes < 60 && seconds < 60;
  return isValid ? hours * 3600 + minutes * 60 + seconds : Number.NaN;
}

/** Returns NaN unless all bytes are digits. */
function digitsAt(bytes: Buffer, start: number, count: number): number {
  let value = 0;
  for (let at = start; at < start + count; at++) {
    const digit = bytes[at]! - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    value = value * 10 + digit;
  }
  return value;
}

function isText(text: string, bytes: Buffer, start: number, end: number): boolean {
  if (end - start !== text.length) return false;
  for (let at = 0; at < text.length; at++) if (bytes[start + at] !== text.charCodeAt(at)) return false;
  return true;
}
