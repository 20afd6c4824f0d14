// Decides which time a number means, whether a payload has it as a number or as text.
import { type DateTime, readAnyTime } from "@mqb/sdk/tables";

/** A number that would be a time before 1973 is more likely a count. */
const YEAR_1973_MS = 1e11;
const YEAR_10000_MS = 253_402_300_800_000;
const DATE_DIGITS = /^(?:19|20)\d{6}(?:\d{6})?$/;

/** Reads a number without a known unit: the digits of a date, or a Unix time whose size leaves no doubt. */
export function readNumericTime(text: string): DateTime | undefined {
  const time = readAnyTime(text);
  return time?.offset === undefined || time.epochMilliseconds >= YEAR_1973_MS ? time : undefined;
}

/**
 * Whether a number is in the unit of the function that gets it. It is not if it has the digits of a date, as 20260201 has, or
 * would then be after the year 9999.
 */
export function isInUnit(count: number, unitMs: number): boolean {
  const isDate = DATE_DIGITS.test(`${count}`) && readAnyTime(`${count}`) !== undefined;
  return !isDate && Math.abs(count) * unitMs < YEAR_10000_MS;
}
