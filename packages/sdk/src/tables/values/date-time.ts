import { DAY_MS, DAY_SECONDS, dateOf, daysOf, pad } from "./calendar.ts";
import type { TimeZone } from "./time-zone.ts";

/** A date, or a date and a time of day, as it was written. It keeps every fractional digit. */
export class DateTime {
  /** The date on the wall clock, in days since 1970. */
  readonly days: number;
  /** The time on the wall clock, in whole seconds since midnight. */
  readonly seconds: number;
  /** The digits after the decimal point, with any trailing zeros. Empty if there are none. */
  readonly fraction: string;
  /** In seconds east of UTC, or `undefined` for a local time. */
  readonly offset: number | undefined;
  /** `false` for a date alone, which stands for its midnight. */
  readonly hasTime: boolean;

  /** @param seconds Any integer. Whole days are carried into `days`. */
  constructor(days: number, seconds: number, fraction = "", offset?: number, hasTime = true) {
    const carry = Math.floor(seconds / DAY_SECONDS);
    this.days = days + carry;
    this.seconds = seconds - carry * DAY_SECONDS;
    this.fraction = fraction;
    this.offset = offset;
    this.hasTime = hasTime;
  }

  /** The fraction of the second, rounded down to nanoseconds. */
  get nanoseconds(): number {
    return this.fraction === "" ? 0 : Number(this.fraction.slice(0, 9)) * 10 ** Math.max(0, 9 - this.fraction.length);
  }

  /** The milliseconds since 1970, rounded down. A local time counts as UTC; use `inZone` for another zone. */
  get epochMilliseconds(): number {
    return this.days * DAY_MS + (this.seconds - (this.offset ?? 0)) * 1000 + Math.floor(this.nanoseconds / 1e6);
  }

  /**
   * Returns the units since 1970, rounded down. A local time counts as UTC.
   * @param digits The fractional digits of the unit, such as 6 for microseconds.
   */
  epochUnits(digits: number): bigint {
    const seconds = BigInt(this.days) * BigInt(DAY_SECONDS) + BigInt(this.seconds - (this.offset ?? 0));
    return seconds * 10n ** BigInt(digits) + BigInt(this.fraction.slice(0, digits).padEnd(digits, "0"));
  }

  /** Whether a unit with this many fractional digits holds the time without rounding. */
  fitsDigits(digits: number): boolean {
    return this.fraction.length <= digits || !/[^0]/.test(this.fraction.slice(digits));
  }

  /** Gives a local time the offset that it has in the zone. A time with an offset is returned unchanged. */
  inZone(zone: TimeZone): DateTime {
    if (this.offset !== undefined) return this;
    return new DateTime(this.days, this.seconds, this.fraction, zone.offsetOfLocal(this.epochMilliseconds));
  }

  /** Returns the same instant with the offset 0. A local time counts as UTC. */
  toUtc(): DateTime {
    return new DateTime(this.days, this.seconds - (this.offset ?? 0), this.fraction, 0);
  }

  /**
   * Returns ISO 8601 with the parts that this value has. A year outside 0000 to 9999 has a sign.
   * @example "2026-02-01", "2026-02-01T12:00:00", "2026-02-01T12:00:00.250Z", "2026-02-01T12:00:00+01:00"
   */
  toString(): string {
    const { year, month, day } = dateOf(this.days);
    const sign = year < 0 ? "-" : "+";
    const date = `${year < 0 || year > 9999 ? sign : ""}${pad(Math.abs(year), 4)}-${pad(month, 2)}-${pad(day, 2)}`;
    const zone = this.offset === undefined ? "" : formatZone(this.offset);
    if (!this.hasTime) return date + zone;
    return `${date}T${formatClock(this.seconds)}${this.fraction && "."}${this.fraction}${zone}`;
  }
}

function formatZone(offset: number): string {
  return offset === 0 ? "Z" : formatOffset(offset);
}

function formatClock(seconds: number): string {
  return `${pad(Math.floor(seconds / 3600), 2)}:${pad(Math.floor(seconds / 60) % 60, 2)}:${pad(seconds % 60, 2)}`;
}

/** Returns an offset such as `+02:00`. It has seconds only for the local mean times of the 19th century. */
export function formatOffset(offset: number): string {
  const clock = formatClock(Math.abs(offset));
  return (offset < 0 ? "-" : "+") + (offset % 60 === 0 ? clock.slice(0, 5) : clock);
}

/** The source of a pattern for an offset, without groups. `readOffset` reads its match. */
export const OFFSET_PATTERN = String.raw`Z|UTC|GMT|[+-]\d\d(?::?\d\d(?::\d\d)?)?`;

const TIMESTAMP = new RegExp(
  String.raw`^([+-]?\d{4,9})-(\d\d?)-(\d\d?)(?:[T ](\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,40}))?)?)?(?: ?(${OFFSET_PATTERN}))?( BC)?$`,
  "i",
);
/** ISO 8601's basic format, with the same groups. */
const BASIC_TIMESTAMP = new RegExp(
  String.raw`^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(?:[.,](\d{1,40}))?(${OFFSET_PATTERN})?$`,
  "i",
);

/**
 * Reads a date or a timestamp in ISO 8601, RFC 3339 or the spelling of a SQL database. Every component reads timestamps with this
 * function, so that each accepts what any source writes.
 *
 * @returns `undefined` if the text has another form, or names a day or a time that does not exist.
 * @example
 * readDateTime("2026-02-01");
 * readDateTime("2026-02-01T12:00:00.250Z");
 * readDateTime("2026-02-01 12:00:00+00")?.epochMilliseconds; // 1769947200000
 */
export function readDateTime(text: string): DateTime | undefined {
  const trimmed = text.trim();
  const match = TIMESTAMP.exec(trimmed) ?? BASIC_TIMESTAMP.exec(trimmed);
  if (!match) return undefined;

  const [, year, month, day, hour, minute, second, fraction, zone, era] = match;
  // Without a time, a hyphen and digits could be anything, such as the hour in `2026-02-01-12`.
  if (hour === undefined && zone !== undefined && /^-\d+$/.test(zone)) return undefined;

  const days = daysOf(era ? 1 - Number(year) : Number(year), Number(month), Number(day));
  const seconds = hour === undefined ? 0 : secondsOf(Number(hour), Number(minute), Number(second ?? 0));
  const offset = zone === undefined ? undefined : readOffset(zone);
  if (Number.isNaN(days + seconds + (offset ?? 0))) return undefined;
  return new DateTime(days, seconds, fraction, offset, hour !== undefined);
}

/** Returns the seconds since midnight, or NaN if there is no such time. A leap second counts as the second after it. */
export function secondsOf(hour: number, minute: number, second: number): number {
  const isValid = hour < 24 && minute < 60 && (second < 60 || (second === 60 && minute === 59));
  return isValid ? hour * 3600 + minute * 60 + second : Number.NaN;
}

/** Returns the seconds of a match of `OFFSET_PATTERN`, or NaN if they are out of range. */
export function readOffset(zone: string): number {
  if (zone[0] !== "+" && zone[0] !== "-") return 0;
  const digits = zone.length === 3 ? zone : zone.replaceAll(":", "");
  const size = secondsOf(Number(digits.slice(1, 3)), Number(digits.slice(3, 5)), Number(digits.slice(5, 7)));
  return zone[0] === "-" ? 0 - size : size;
}
