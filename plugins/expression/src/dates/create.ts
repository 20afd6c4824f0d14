// Turns the values of an expression into dates.
import { parseJson } from "@mqb/json";
import { type DateTime, InvalidValue, readDateTime, readExtendedJsonDate, TimeZone } from "@mqb/sdk/tables";
import { evaluationError, unreadableValue } from "../errors.ts";
import { toDouble } from "../number/arithmetic.ts";
import { numberText } from "../number/text.ts";
import { isNumber, isObject, toJson, type Value } from "../value.ts";
import { MAX_EPOCH, Moment, type MomentStyle } from "./moment.ts";
import { isInUnit, readNumericTime } from "./numbers.ts";

const INFINITIES: ReadonlyMap<Value, number> = new Map([
  ["infinity", Number.POSITIVE_INFINITY],
  ["-infinity", Number.NEGATIVE_INFINITY],
]);

/**
 * `d(value)`: a time, Unix milliseconds, or the name of a zone for the current time there. A field never names a zone.
 * @param name The field that has the value, for the error of an unreadable date.
 */
export function createMoment(value: Value, style: MomentStyle = {}, name?: string): Moment {
  if (value instanceof Moment) return value;
  if (value === null || value === "") return new Moment(Number.NaN, 0, style);

  if (isNumber(value) && isInUnit(toDouble(value), 1)) return new Moment(Math.trunc(toDouble(value)), 0, style);

  const moment = readMoment(value, style);
  if (moment) return moment;
  const zone = typeof value === "string" && name === undefined ? zoneOfName(value) : undefined;
  return zone ? new Moment(Date.now(), 0, { ...style, zone }) : Moment.unreadable(() => notADate(name, value));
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
  if (typeof value === "string") return readDateTime(value) ?? readNumericTime(value.trim());
  return isNumber(value) ? readNumericTime(numberText(value)) : undefined;
}

export function notADate(name: string | undefined, value: Value): Error {
  const [subject, argument] = name === undefined ? ["a value", "…"] : [name, name];
  // No format reads MySQL's zero date.
  const hint =
    typeof value === "string" && value.startsWith("0000-")
      ? `test it first with d(${argument}).isValid()`
      : `name its format, as in parseDate(${argument}, 'DD.MM.YYYY')`;
  if (!isNumber(value) && !(typeof value === "string" && /^-?\d+$/.test(value)))
    return unreadableValue(`${subject} is not a date in ISO 8601 or a Unix time`, hint);
  return unreadableValue(
    `${subject} is a number that could mean several times`,
    `name its unit with the option epoch of edit, or its format, as in parseDate(${argument}, 'YYYYMMDDHHmm')`,
  );
}

/** Where a date is expected, only a name such as `Asia/Tokyo` is a zone, and not an abbreviation or an offset. */
export function zoneOfName(text: string): TimeZone | undefined {
  return /^(?:UTC|[A-Z][a-z]{1,15}\/[\w/+-]{1,40})$/.test(text) ? TimeZone.find(text) : undefined;
}

/** Compiles a date format, and turns its problem into an error of the expression. */
export function compileFormat<T>(compile: (format: string) => T, format: string): T {
  try {
    return compile(format);
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    throw evaluationError(`invalid date format: ${error.message}`);
  }
}

export function findZone(name: string): TimeZone {
  const zone = TimeZone.find(name);
  if (!zone) throw evaluationError("unknown time zone; write a name such as Europe/Berlin");
  return zone;
}
