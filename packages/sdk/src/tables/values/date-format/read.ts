import { dateOf, daysOf, weekdayOf } from "../calendar.ts";
import { DateTime, OFFSET_PATTERN, readOffset, secondsOf } from "../date-time.ts";
import { InvalidValue } from "../temporal.ts";
import { TimeZone } from "../time-zone.ts";
import { readUnixTime } from "../unix-time.ts";
import { DAY_NAMES, type Directive, MONTH_NAMES, type Token, tokenize } from "./tokens.ts";

/** Reads the dates of one format. */
export interface DateReader {
  /** Returns `undefined` if the text has another form, or names a day or a time that does not exist. */
  read(text: string): DateTime | undefined;
  /** Whether the text has the format's form, even if it is 30 February. */
  hasForm(text: string): boolean;
}

export interface DateReaderOptions {
  /** Also accepts the date alone, or with a time in the usual form, if the format ends with a time. Default: `false`. */
  readonly anyTime?: boolean;
}

type Field =
  | "year"
  | "month"
  | "day"
  | "dayOfYear"
  | "weekday"
  | "hour"
  | "minute"
  | "second"
  | "fraction"
  | "half"
  | "zone"
  | "unix";
type Fields = Partial<Record<Field, string>>;

/** A number of one or two digits. */
const SHORT = String.raw`\d\d?`;
const NAME = "[a-z]{3,9}";
const ZONE = String.raw`${OFFSET_PATTERN}|[a-z_]{2,16}(?:/[\w+-]{1,30}){1,2}`;

/** The field and the pattern of each directive that can be read. */
const DIRECTIVES: Readonly<Record<string, readonly [Field, string]>> = {
  Y: ["year", String.raw`\d{4}`],
  y: ["year", String.raw`\d\d`],
  m: ["month", SHORT],
  b: ["month", NAME],
  B: ["month", NAME],
  d: ["day", SHORT],
  e: ["day", SHORT],
  j: ["dayOfYear", String.raw`\d{3}`],
  a: ["weekday", NAME],
  A: ["weekday", NAME],
  H: ["hour", SHORT],
  k: ["hour", SHORT],
  I: ["hour", SHORT],
  l: ["hour", SHORT],
  M: ["minute", SHORT],
  S: ["second", SHORT],
  f: ["fraction", String.raw`\d{1,9}`],
  p: ["half", "[AP]M"],
  P: ["half", "[AP]M"],
  z: ["zone", ZONE],
  ":z": ["zone", ZONE],
  Z: ["zone", ZONE],
  s: ["unix", String.raw`-?\d{1,12}`],
};
const TIME_FIELDS: ReadonlySet<Field | undefined> = new Set(["hour", "minute", "second", "fraction", "half", "zone"]);
const FRACTION = /^(\.?)[369]?f$/;
/** The time that may follow a format that has only a date. */
const USUAL_TIME = String.raw`(?:(?:,? +|T)(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d{1,40}))?)? ?(?<half>[AP]M)? ?(?<zone>${OFFSET_PATTERN})?)?`;
/** Bounds the cost of a format that a payload supplies. */
const MAX_FORMAT_LENGTH = 200;

/**
 * Compiles a format with the directives of strftime, such as `%d/%b/%Y:%T %z`, or with letters, such as `DD.MM.YYYY`. If the
 * format has only a date, a time such as `14:30` or `2:30:05 PM` may follow it. Names are English, in any letter case.
 *
 * @throws An `InvalidValue` if the format does not determine a date.
 * @example compileDateReader("DD.MM.YYYY").read("31.01.2026 14:30")?.toString() // "2026-01-31T14:30:00"
 */
export function compileDateReader(format: string, { anyTime = false }: DateReaderOptions = {}): DateReader {
  if (format.length > MAX_FORMAT_LENGTH) throw new InvalidValue(`it has more than ${MAX_FORMAT_LENGTH} characters`);
  const tokens = tokenize(format);
  const patterns = anyTime ? withAnyTime(tokens) : [compilePattern(tokens)];

  const match = (text: string): Fields | undefined => {
    const trimmed = text.trim();
    return (patterns[0]?.exec(trimmed) ?? patterns[1]?.exec(trimmed))?.groups;
  };
  return {
    read(text) {
      const fields = match(text);
      return fields && toDateTime(fields);
    },
    hasForm: (text) => match(text) !== undefined,
  };
}

/** Returns the pattern of the format, and that of its date alone. One of them may be missing, if it cannot be read. */
function withAnyTime(tokens: readonly Token[]): RegExp[] {
  const timeStart = tokens.findIndex((token) => fieldOf(token) === "hour");
  if (timeStart < 0) return [compilePattern(tokens)];

  const dateEnd = tokens.findLastIndex((token, index) => index < timeStart && typeof token !== "string") + 1;
  const patterns: RegExp[] = [];
  let firstError: unknown;
  for (const part of [tokens, tokens.slice(0, dateEnd)]) {
    try {
      patterns.push(compilePattern(part));
    } catch (error) {
      firstError ??= error;
    }
  }
  if (patterns.length === 0) throw firstError;
  return patterns;
}

function compilePattern(tokens: readonly Token[]): RegExp {
  checkFields(tokens.filter((token) => typeof token !== "string"));

  const parts = tokens.map((token, index) => {
    if (typeof token === "string") return RegExp.escape(token);
    const point = FRACTION.exec(token.name)?.[1];
    if (point) return String.raw`(?:[.,](?<fraction>\d{1,9}))?`;

    const [field, pattern] = DIRECTIVES[point === undefined ? token.name : "f"]!;
    if (pattern !== SHORT) return `(?<${field}>${pattern})`;
    // Without a separator, only the width tells two numbers apart.
    if (isNumber(tokens[index - 1]) || isNumber(tokens[index + 1])) return String.raw`(?<${field}>\d\d)`;
    return ` ?(?<${field}>${SHORT})`;
  });
  const hasTime = tokens.some((token) => TIME_FIELDS.has(fieldOf(token)) || fieldOf(token) === "unix");
  return new RegExp(`^${parts.join("")}${hasTime ? "" : USUAL_TIME}$`, "i");
}

function checkFields(directives: readonly Directive[]): void {
  const fields = new Set<Field>();
  for (const directive of directives) {
    const field = fieldOf(directive);
    if (field === undefined) throw new InvalidValue(`it has ${directive.text}, which cannot be read`);
    if (fields.has(field)) throw new InvalidValue(`it has the ${field} twice`);
    fields.add(field);
  }

  const required: readonly Field[] = fields.has("dayOfYear") ? ["year"] : ["day", "month", "year"];
  const missing = fields.has("unix") ? undefined : required.find((field) => !fields.has(field));
  if (missing) throw new InvalidValue(`it lacks a ${missing}`);
  if (fields.has("minute") && !fields.has("hour")) throw new InvalidValue("it has a minute, but no hour");
  if (!fields.has("half") && directives.some(({ name }) => name === "I" || name === "l"))
    throw new InvalidValue("it has an hour from 1 to 12, but no %p for AM or PM");
}

function fieldOf(token: Token | undefined): Field | undefined {
  if (typeof token !== "object") return undefined;
  return FRACTION.test(token.name) ? "fraction" : DIRECTIVES[token.name]?.[0];
}

function isNumber(token: Token | undefined): boolean {
  return typeof token === "object" && /^(?:[YymdejHkIlMS]|[369]?f)$/.test(token.name);
}

function toDateTime(fields: Fields): DateTime | undefined {
  const { hour, minute = 0, second = 0, fraction, half, zone, unix } = fields;
  if (unix !== undefined) return readUnixTime(fraction ? `${unix}.${fraction}` : unix, "s");

  const days = daysFrom(fields);
  const seconds = hour === undefined ? 0 : secondsOf(hourFrom(Number(hour), half), Number(minute), Number(second));
  const isNamedZone = zone?.includes("/") === true;
  const offset = zone === undefined || isNamedZone ? undefined : readOffset(zone);
  if (Number.isNaN(days + seconds + (offset ?? 0))) return undefined;

  const time = new DateTime(days, seconds, fraction, offset, hour !== undefined);
  if (!isNamedZone) return time;
  const rules = TimeZone.find(zone);
  return rules && time.inZone(rules);
}

/** Returns the days since 1970, or NaN. */
function daysFrom({ year: written = "", month = "", day, dayOfYear, weekday }: Fields): number {
  // Two digits are a year from 1969 to 2068, as in POSIX.
  const century = Number(written) < 69 ? 2000 : 1900;
  const year = Number(written) + (written.length === 2 ? century : 0);

  let days: number;
  if (day !== undefined && month !== "") {
    days = daysOf(year, month.length > 2 ? numberOfName(MONTH_NAMES, month) : Number(month), Number(day));
  } else {
    days = daysOf(year, 1, 1) + Number(dayOfYear) - 1;
    if (dateOf(days).year !== year) return Number.NaN;
  }
  return weekday === undefined || numberOfName(DAY_NAMES, weekday) === weekdayOf(days) ? days : Number.NaN;
}

/** Returns the position, from 1, of the name that starts like `written`, or 0. The first three letters decide. */
function numberOfName(names: readonly string[], written: string): number {
  const start = written.charAt(0).toUpperCase() + written.slice(1, 3).toLowerCase();
  return names.findIndex((name) => name.startsWith(start)) + 1;
}

/** Converts an hour beside AM or PM to the 24-hour clock. Returns NaN for `13 AM`. */
function hourFrom(hour: number, half: string | undefined): number {
  if (half === undefined) return hour;
  if (/^p/i.test(half)) return hour < 12 ? hour + 12 : hour;
  return hour > 12 ? Number.NaN : hour % 12;
}
