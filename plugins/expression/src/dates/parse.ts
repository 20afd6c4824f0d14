const DATE =
  /^\s*(\d{4})-(\d{1,2})-(\d{1,2})(?:[T ](\d{1,2}):(\d{2})(?::(\d{2})(?:\.(\d+))?)?)?\s*(Z|[+-]\d{2}:?\d{2})?\s*$/i;
const TIME = /^\s*(\d{1,2}):(\d{2})(?::(\d{2}))?\s*$/;

/** Maximum input length, which bounds the cost of skipping whitespace. */
const MAX_LENGTH = 64;

/** Parses a wall-clock time and its optional offset. Returns undefined if it is invalid. */
export function parseTime(
  text: string,
): { readonly wall: number; readonly nanos: number; readonly offset?: number } | undefined {
  if (text.length > MAX_LENGTH) return undefined;
  const [, year, month, day, hour = "0", minute = "0", second = "0", fraction = "", zone] = DATE.exec(text) ?? [];
  if (year === undefined) return undefined;
  const wall = Date.UTC(Number(year), Number(month) - 1, Number(day), Number(hour), Number(minute), Number(second));
  const date = new Date(wall);
  const isValid = date.getUTCMonth() === Number(month) - 1 && date.getUTCDate() === Number(day) && Number(hour) < 24;
  if (!isValid || Number(minute) > 59 || Number(second) > 59) return undefined;
  const digits = fraction.padEnd(9, "0");
  const time = { wall: wall + Number(digits.slice(0, 3)), nanos: Number(digits.slice(3, 9)) };
  return zone === undefined ? time : { ...time, offset: offsetOf(zone) };
}

/** Seconds since midnight. */
export function parseTimeOfDay(text: string): number | undefined {
  if (text.length > MAX_LENGTH) return undefined;
  const [, hour, minute, second = "0"] = TIME.exec(text) ?? [];
  if (hour === undefined || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 59) return undefined;
  return Number(hour) * 3600 + Number(minute) * 60 + Number(second);
}

function offsetOf(zone: string): number {
  if (zone.toUpperCase() === "Z") return 0;
  const minutes = Number(zone.slice(1, 3)) * 60 + Number(zone.slice(-2));
  return (zone.startsWith("-") ? -minutes : minutes) * 60_000;
}
