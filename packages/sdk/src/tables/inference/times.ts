/** Recognizes the ISO 8601 dates and times that every typed sink can store: from the year 1000 to 9999, with up to microseconds. */
import type { ColumnType } from "@mqb/core/plugin";
import { readDateTime } from "../values/date-time.ts";
import { formatTimestamp, parseTimestamp } from "../values/temporal.ts";

const DATE: ColumnType = { kind: "date" };
const TIME: ColumnType = { kind: "time", precision: 6 };
const LOCAL_TIME: ColumnType = { kind: "timestamp", precision: 6, utc: false };
const INSTANT: ColumnType = { kind: "timestamp", precision: 6, utc: true };

export const TIME_TYPES = { DATE, TIME, LOCAL_TIME, INSTANT } as const;

const DAY = /[1-9]\d{3}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])/.source;
const MINUTE = /(?:[01]\d|2[0-3]):[0-5]\d/.source;
const SECOND = /:[0-5]\d(?:\.\d{1,6})?/.source;
const ZONE = /Z|[+-](?:0\d|1[0-4])(?::?[0-5]\d)?/.source;

/** A time without seconds could as well be a duration or a score. */
const TIME_OF_DAY = new RegExp(`^${MINUTE}${SECOND}$`);
const DATE_ONLY = new RegExp(`^${DAY}$`);
const PLAIN_TIMESTAMP = new RegExp(`^${DAY}[T ]${MINUTE}${SECOND}(?:Z|\\+00(?::00)?)?$`);
const TIMESTAMP = new RegExp(`^${DAY}[T ]${MINUTE}(?:${SECOND}|:[0-5]\\d\\.\\d{6}0{1,3})?(${ZONE})?$`);
/** An offset can move these days out of the range. */
const FIRST_OR_LAST_DAY = /^(?:1000-01-01|9999-12-31)/;

const DATE_LENGTH = "YYYY-MM-DD".length;
const MAX_LENGTH = "YYYY-MM-DDThh:mm:ss.123456000+hh:mm".length;
const HYPHEN = 0x2d;
const COLON = 0x3a;

export interface TimeValue {
  readonly kind: "scalar";
  readonly type: ColumnType;
  /** It has seconds, at most six fractional digits, and no offset other than UTC. */
  readonly isPlain: boolean;
}

/** Returns `undefined` if the text is neither a date nor a time. */
export function readTimeValue(bytes: Buffer, start: number, end: number): TimeValue | undefined {
  const isTimeOfDay = bytes[start + 2] === COLON;
  if (end - start > MAX_LENGTH || (bytes[start + 4] !== HYPHEN && !isTimeOfDay)) return undefined;

  const text = bytes.toString("latin1", start, end);
  if (isTimeOfDay) return TIME_OF_DAY.test(text) ? { kind: "scalar", type: TIME, isPlain: true } : undefined;
  if (!isCalendarDay(text)) return undefined;
  if (text.length === DATE_LENGTH)
    return DATE_ONLY.test(text) ? { kind: "scalar", type: DATE, isPlain: true } : undefined;

  if (PLAIN_TIMESTAMP.test(text)) {
    const hasZone = text.endsWith("Z") || text.includes("+");
    return { kind: "scalar", type: hasZone ? INSTANT : LOCAL_TIME, isPlain: true };
  }

  const [match, zone] = TIMESTAMP.exec(text) ?? [];
  if (match === undefined || FIRST_OR_LAST_DAY.test(text)) return undefined;
  return { kind: "scalar", type: zone === undefined ? LOCAL_TIME : INSTANT, isPlain: false };
}

/** Gives a timestamp its seconds, and converts an instant to UTC. */
export function toPlainTimestamp(text: string, isInstant: boolean): string {
  if (PLAIN_TIMESTAMP.test(text)) return text;

  const formatted = formatTimestamp(parseTimestamp(text, 6), 6, isInstant ? "Z" : "");
  return formatted.replace(" ", text.charAt(DATE_LENGTH));
}

function isCalendarDay(text: string): boolean {
  const day = Number(text.slice(DATE_LENGTH - 2, DATE_LENGTH));
  return day <= 28 || readDateTime(text.slice(0, DATE_LENGTH)) !== undefined;
}
