// Turns the values of an expression into dates.
import { parseJson } from "@mqb/json";
import { type DateTime, readAnyTime, readDateTime, readExtendedJsonDate, TimeZone } from "@mqb/sdk/tables";
import { evaluationError, unreadableValue } from "../errors.ts";
import { toDouble } from "../number/arithmetic.ts";
import { numberFromText, numberText } from "../number/text.ts";
import { isNumber, isObject, toJson, type Value } from "../value.ts";
import { MAX_EPOCH, Moment, type MomentStyle } from "./moment.ts";

/** March 1973. Unless its unit is known, a smaller number is more likely a year or a count than a Unix time. */
const MIN_UNIX_TIME_MS = 1e11;
/** The year 10000. A number that would be later in a function's own unit is in a finer one. */
export const END_OF_TIME_MS = 253_402_300_800_000;
const INFINITIES: ReadonlyMap<Value, number> = new Map([
  ["infinity", Number.POSITIVE_INFINITY],
  ["-infinity", Number.NEGATIVE_INFINITY],
]);

/**
 * `d(value)`: a time, Unix milliseconds, or a zone name for the current time there.
 * @param name The field that has the value, for the error of an unreadable date.
 */
export function createMoment(value: Value, style: MomentStyle = {}, name?: string): Moment {
  if (value instanceof Moment) return value;
  if (value === null || value === "") return new Moment(Number.NaN, 0, style);

  const milliseconds = isNumber(value) ? Math.trunc(toDouble(value)) : Number.NaN;
  if (milliseconds >= -MAX_EPOCH && milliseconds < END_OF_TIME_MS) return new Moment(milliseconds, 0, style);

  const moment = readMoment(value, style);
  if (moment) return moment;
  const zone = typeof value === "string" ? zoneOfName(value) : undefined;
  return zone ? new Moment(Date.now(), 0, { ...style, zone }) : Moment.unreadable(() => notADate(name));
}

/** Reads a time in any form that a source writes. The size of a Unix time tells its unit. */
export function readMoment(value: Value, style: MomentStyle = {}): Moment | undefined {
  if (value instanceof Moment) return value;

  const time = readTime(value);
  if (time) {
    const moment = Moment.of(time, style);
    return Math.abs(moment.epoch) <= MAX_EPOCH ? moment : undefined;
  }
  const infinity = INFINITIES.get(value);
  return infinity === undefined ? undefined : new Moment(infinity, 0, style);
}

function readTime(value: Value): DateTime | undefined {
  if (isObject(value))
    return value.has("$date") ? readExtendedJsonDate(parseJson(Buffer.from(toJson(value)))) : undefined;
  if (typeof value === "string") return readDateTime(value) ?? readNumber(value);
  return isNumber(value) ? readNumber(numberText(value)) : undefined;
}

function readNumber(text: string): DateTime | undefined {
  const time = readAnyTime(text);
  const isSmallUnixTime = time?.offset === 0 && time.epochMilliseconds < MIN_UNIX_TIME_MS;
  return isSmallUnixTime && numberFromText(text) !== undefined ? undefined : time;
}

export function notADate(name: string | undefined): Error {
  return unreadableValue(
    `${name ?? "a value"} is not a date in ISO 8601 or a Unix time`,
    `name its format, as in parseDate(${name ?? "text"}, 'DD.MM.YYYY')`,
  );
}

/** Where a date is expected, only a name such as `Asia/Tokyo` is a zone, and not an abbreviation or an offset. */
export function zoneOfName(text: string): TimeZone | undefined {
  return /^(?:UTC|[A-Z][a-z]{1,15}\/[\w/+-]{1,40})$/.test(text) ? TimeZone.find(text) : undefined;
}

export function findZone(name: string): TimeZone {
  const zone = TimeZone.find(name);
  if (!zone) throw evaluationError("unknown time zone; write a name such as Europe/Berlin");
  return zone;
}
