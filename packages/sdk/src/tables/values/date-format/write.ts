import { type CalendarDate, dateOf, dayOfYear, isoWeekOf, pad, weekdayOf } from "../calendar.ts";
import { type DateTime, formatOffset } from "../date-time.ts";
import { InvalidValue } from "../temporal.ts";
import { DAY_NAMES, type Directive, MONTH_NAMES, tokenize } from "./tokens.ts";

/** @param zoneName Written for `%Z`, unless the offset is 0. Default: the offset. */
export type DateWriter = (time: DateTime, zoneName?: string) => string;

type Part<T> = (time: DateTime, date: CalendarDate, zoneName: string | undefined) => T;

const hourOf = ({ seconds }: DateTime): number => Math.floor(seconds / 3600);
const weekSince = (days: number, daysSinceWeekStart: number): number =>
  Math.floor((dayOfYear(days) + 6 - daysSinceWeekStart) / 7);

/** Each number with its width and its default padding. */
const NUMBERS: Readonly<Record<string, readonly [Part<number>, number, string?]>> = {
  Y: [(_, { year }) => year, 4],
  C: [(_, { year }) => Math.floor(year / 100), 2],
  y: [(_, { year }) => year % 100, 2],
  G: [({ days }) => isoWeekOf(days).year, 4],
  g: [({ days }) => isoWeekOf(days).year % 100, 2],
  m: [(_, { month }) => month, 2],
  d: [(_, { day }) => day, 2],
  e: [(_, { day }) => day, 2, " "],
  H: [hourOf, 2],
  k: [hourOf, 2, " "],
  I: [(time) => hourOf(time) % 12 || 12, 2],
  l: [(time) => hourOf(time) % 12 || 12, 2, " "],
  M: [({ seconds }) => Math.floor(seconds / 60) % 60, 2],
  S: [({ seconds }) => seconds % 60, 2],
  j: [({ days }) => dayOfYear(days), 3],
  u: [({ days }) => weekdayOf(days), 1],
  w: [({ days }) => weekdayOf(days) % 7, 1],
  U: [({ days }) => weekSince(days, weekdayOf(days) % 7), 2],
  W: [({ days }) => weekSince(days, weekdayOf(days) - 1), 2],
  V: [({ days }) => isoWeekOf(days).week, 2],
};

const WORDS: Readonly<Record<string, Part<string>>> = {
  p: (time) => (hourOf(time) < 12 ? "AM" : "PM"),
  P: (time) => (hourOf(time) < 12 ? "am" : "pm"),
  a: ({ days }) => DAY_NAMES[weekdayOf(days) - 1]!.slice(0, 3),
  A: ({ days }) => DAY_NAMES[weekdayOf(days) - 1]!,
  b: (_, { month }) => MONTH_NAMES[month - 1]!.slice(0, 3),
  B: (_, { month }) => MONTH_NAMES[month - 1]!,
  s: (time) => `${time.epochUnits(0)}`,
  z: ({ offset = 0 }) => formatOffset(offset).replace(":", ""),
  ":z": ({ offset = 0 }) => formatOffset(offset),
  Z: ({ offset = 0 }, _, zoneName) => (offset === 0 ? "UTC" : (zoneName ?? formatOffset(offset))),
};

/**
 * Compiles a format with the directives of strftime, such as `%d.%m.%Y`, or with letters, such as `DD.MM.YYYY`.
 * An unknown directive is written as it stands, as strftime does.
 *
 * @throws An `InvalidValue` for unknown letters.
 */
export function compileDateWriter(format: string): DateWriter {
  const parts = tokenize(format).map((token) => (typeof token === "string" ? () => token : compilePart(token)));
  return (time, zoneName) => {
    const date = dateOf(time.days);
    let text = "";
    for (const part of parts) text += part(time, date, zoneName);
    return text;
  };
}

function compilePart({ name, padding, text }: Directive): Part<string> {
  if (name === "") throw new InvalidValue(`it has the unknown letters ${text}; put words in brackets, as in [at]`);
  if (name.endsWith("f")) return compileFraction(name);

  const [read, width = 0, defaultPadding = "0"] = NUMBERS[name] ?? [];
  if (!read) return WORDS[name] ?? (() => text);
  return (time, date, zoneName) => {
    const value = read(time, date, zoneName);
    return (value < 0 ? "-" : "") + `${Math.abs(value)}`.padStart(width, padding ?? defaultPadding);
  };
}

/** `%f` has nine digits, `%3f` three, and `%.f` as many groups of three as are needed. */
function compileFraction(name: string): Part<string> {
  if (name === ".f")
    return ({ nanoseconds }) => (nanoseconds === 0 ? "" : `.${pad(nanoseconds, 9).replace(/(?:000)+$/, "")}`);

  const point = name.startsWith(".") ? "." : "";
  const digits = Number(/\d/.exec(name)?.[0] ?? 9);
  return ({ nanoseconds }) => point + pad(nanoseconds, 9).slice(0, digits);
}
