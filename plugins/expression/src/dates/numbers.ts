// Decides which time a number means, whether a payload has it as a number or as text.
import { type DateTime, readAnyTime, readDateTime } from "@mqb/sdk/tables";

/** 1973 to 2286. Outside these years, the size of a Unix time does not tell its unit: 63072000000 is 1972 or 3968. */
const PLAUSIBLE_MS = { from: 1e11, to: 1e13 };
const YEAR_10000_MS = 253_402_300_800_000;
const DATE_DIGITS = /^(?:19|20)\d{6}(?:\d{6})?$/;
const MINUTE_DIGITS = /^((?:19|20)\d{6})(\d{4})$/;

/** Reads a number without a known unit: the digits of a date, or a Unix time whose size leaves no doubt. */
export function readNumericTime(text: string): DateTime | undefined {
  const time = readAnyTime(text);
  if (time?.offset === undefined) return time;

  // 202602011200 is a minute of 2026, or Unix milliseconds in 1976.
  const [, date, minute] = MINUTE_DIGITS.exec(text) ?? [];
  if (date !== undefined && readDateTime(`${date}T${minute}00`)) return undefined;
  return time.epochMilliseconds >= PLAUSIBLE_MS.from && time.epochMilliseconds < PLAUSIBLE_MS.to ? time : undefined;
}

/**
 * Whether a number is in the unit of the function that gets it. It is not if it has the digits of a date, as 20260201 has, or
 * would then be after the year 9999.
 */
export function isInUnit(count: number, unitMs: number): boolean {
  const isDate = DATE_DIGITS.test(`${count}`) && readAnyTime(`${count}`) !== undefined;
  return !isDate && Math.abs(count) * unitMs < YEAR_10000_MS;
}
