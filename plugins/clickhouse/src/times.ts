/** Spells and validates dates and times. Depending on its version and settings, ClickHouse clamps, wraps or moves those that do not fit. */
import { InvalidValue, parseDate, readDateTime, readTime, readTimestamp, TimeZone } from "@mqb/sdk/tables";

/** Returns why a string cannot be stored unchanged, or `undefined` if it can. */
type TimeValidator = (text: string) => string | undefined;

/** The first and the last value, in UTC. */
export type TimeRange = readonly [first: string, last: string];

const MAX_TIME_SECONDS = 1000n * 3600n;
/** These test for the spellings that the server reads as mqb does. It would guess the meaning of others. */
const SERVER_DATE = /^\d{4}-\d\d-\d\d$/;
const SERVER_TIMESTAMP = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::[0-5]\d(?:\.\d+)?)?(?:Z|[+-]\d\d(?::?\d\d)?)?)?$/;

/** Rewrites a date that the server would not read. Other text is unchanged, for the validator to reject. */
export function toServerDate(text: string): string {
  return SERVER_DATE.test(text) ? text : (readDateTime(text)?.toString() ?? text);
}

/**
 * Rewrites a timestamp that the server would not read. Other text is unchanged, for the validator to reject.
 * @param isUtc A time without an offset is in UTC. The server would read it in the column's time zone.
 */
export function toServerTimestamp(text: string, isUtc: boolean): string {
  const isReadable = SERVER_TIMESTAMP.test(text);
  const time = isReadable && !isUtc ? undefined : readDateTime(text);
  if (!time) return text;

  if (time.offset !== undefined) return isReadable ? text : time.toUtc().toString();
  return (isUtc ? time.toUtc() : time).toString();
}

export function dateValidator([first, last]: TimeRange): TimeValidator {
  return reporting((text) => {
    if (!SERVER_DATE.test(text)) return "expected a date such as 2024-01-02";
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
  const timeZone = zone === undefined ? undefined : TimeZone.find(zone);
  const outOfRange = `expected a time from ${first} to ${last} UTC`;
  return reporting((text) => {
    if (!SERVER_TIMESTAMP.test(text)) return "expected a string such as 2024-01-02 or 2024-01-02T03:04:05Z";
    // The server replaces the year 0000 with the current year.
    if (text.startsWith("0000")) return outOfRange;

    let time = readDateTime(text);
    if (!time) return "it is not a valid timestamp";
    if (!time.fitsDigits(precision)) return `the time has more than ${precision} fractional digits`;
    if (zone !== undefined && time.offset === undefined) {
      if (!timeZone) return `the time zone ${zone} is unknown; add the time's offset`;
      time = time.inZone(timeZone);
      const isSkipped = timeZone.offsetAt(time.epochMilliseconds) !== time.offset;
      if (isSkipped) return `the time does not exist in ${zone}; add its offset`;
    }

    const instant = time.epochUnits(9);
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
