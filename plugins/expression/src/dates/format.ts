import { dayOfYear, isoWeek, weekday } from "./calendar.ts";

const MONTHS = "January February March April May June July August September October November December".split(" ");
const DAYS = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday".split(" ");

export function monthName(month: number): string {
  return MONTHS[month - 1]!.slice(0, 3);
}

export function dayName(day: number): string {
  return DAYS[day - 1]!.slice(0, 3);
}

const COMPOSITES: Readonly<Record<string, string>> = {
  F: "%Y-%m-%d",
  T: "%H:%M:%S",
  X: "%H:%M:%S",
  R: "%H:%M",
  D: "%m/%d/%y",
  x: "%m/%d/%y",
  h: "%b",
  r: "%I:%M:%S %p",
  v: "%e-%b-%Y",
  c: "%a %b %e %H:%M:%S %Y",
  "+": "%Y-%m-%dT%H:%M:%S%.f%:z",
};

const DIRECTIVE = /%([-_0]?)(\.?[369]?f|:z|[A-Za-z%+])/g;
const PADDING: Readonly<Record<string, string>> = { "-": "", _: " ", 0: "0" };

/** Formats a time with the directives of Rust's chrono. An unknown directive is left unchanged. */
export function strftime(pattern: string, wall: number, offset: number, zone: string, nanos = 0): string {
  const date = new Date(wall);
  const [year, hour] = [date.getUTCFullYear(), date.getUTCHours()];
  const isoYear = (): number => new Date(wall + (4 - weekday(wall)) * 86_400_000).getUTCFullYear();
  const week = (daysSinceWeekStart: number): number => Math.floor((dayOfYear(wall) + 6 - daysSinceWeekStart) / 7);
  /** A number is given with its width and default padding. */
  const directives: Readonly<Record<string, () => string | readonly [number, number, string?]>> = {
    Y: () => [year, 4],
    C: () => [Math.floor(year / 100), 2],
    y: () => [year % 100, 2],
    G: () => [isoYear(), 4],
    g: () => [isoYear() % 100, 2],
    m: () => [date.getUTCMonth() + 1, 2],
    d: () => [date.getUTCDate(), 2],
    e: () => [date.getUTCDate(), 2, " "],
    H: () => [hour, 2],
    k: () => [hour, 2, " "],
    I: () => [hour % 12 || 12, 2],
    l: () => [hour % 12 || 12, 2, " "],
    p: () => (hour < 12 ? "AM" : "PM"),
    P: () => (hour < 12 ? "am" : "pm"),
    M: () => [date.getUTCMinutes(), 2],
    S: () => [date.getUTCSeconds(), 2],
    j: () => [dayOfYear(wall), 3],
    u: () => [weekday(wall), 1],
    w: () => [date.getUTCDay(), 1],
    U: () => [week(date.getUTCDay()), 2],
    W: () => [week(weekday(wall) - 1), 2],
    V: () => [isoWeek(wall), 2],
    a: () => dayName(weekday(wall)),
    A: () => DAYS[weekday(wall) - 1]!,
    b: () => monthName(date.getUTCMonth() + 1),
    B: () => MONTHS[date.getUTCMonth()]!,
    s: () => String(Math.floor((wall - offset) / 1000)),
    z: () => offsetText(offset).replace(":", ""),
    ":z": () => offsetText(offset),
    Z: () => (offset === 0 ? "UTC" : zone),
    n: () => "\n",
    t: () => "\t",
    "%": () => "%",
  };
  return pattern.replace(DIRECTIVE, (directive, flag: string, name: string) => {
    if (name.endsWith("f")) return fractionText(name, date.getUTCMilliseconds() * 1e6 + nanos);
    if (Object.hasOwn(COMPOSITES, name)) return strftime(COMPOSITES[name]!, wall, offset, zone, nanos);
    const value = Object.hasOwn(directives, name) ? directives[name]!() : directive;
    return typeof value === "string" ? value : String(value[0]).padStart(value[1], PADDING[flag] ?? value[2] ?? "0");
  });
}

/** `%f` has nine digits, `%3f` three, and `%.f` as many groups of three as are needed. */
function fractionText(directive: string, nanos: number): string {
  const digits = String(nanos).padStart(9, "0");
  if (directive === ".f") return nanos === 0 ? "" : `.${digits.replace(/(?:000)+$/, "")}`;
  return (directive.startsWith(".") ? "." : "") + digits.slice(0, Number(/\d/.exec(directive)?.[0] ?? 9));
}

/** `+02:00`. */
export function offsetText(offset: number): string {
  const minutes = Math.abs(Math.trunc(offset / 60_000));
  const part = (number: number): string => String(number).padStart(2, "0");
  return `${offset < 0 ? "-" : "+"}${part(Math.trunc(minutes / 60))}:${part(minutes % 60)}`;
}
