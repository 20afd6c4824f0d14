/** Larger numbers are milliseconds; as seconds they would be thousands of years ahead. */
const MAX_SECONDS = 1e11;
const MAX_LENGTH = 64;
const RFC3339 = /^(\d{4})-(\d\d)-(\d\d)[Tt ](\d\d):(\d\d):(\d\d)(\.\d+)?(?:[Zz]|([+-])(\d\d):(\d\d))?$/;
const DAYS = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

/**
 * Parses epoch seconds, epoch milliseconds or RFC 3339 (UTC by default) to Unix seconds. Returns undefined if it is
 * invalid.
 */
export function readTime(text: string): number | undefined {
  const trimmed = text.trim();
  // Bounds the cost of the patterns.
  if (trimmed.length > MAX_LENGTH) return undefined;
  if (/^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/.test(trimmed)) {
    const number = Number(trimmed);
    if (!Number.isFinite(number)) return undefined;
    return number > MAX_SECONDS ? number / 1000 : number;
  }
  const parts = RFC3339.exec(trimmed);
  if (!parts) return undefined;
  const [year, month, day, hour, minute, second] = parts.slice(1, 7).map(Number) as [
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  const leap = (year % 4 === 0 && year % 100 !== 0) || year % 400 === 0;
  const days = month === 2 && !leap ? 28 : (DAYS[month - 1] ?? 0);
  if (day < 1 || day > days || hour > 23 || minute > 59 || second > 60) return undefined;
  const [zoneHours, zoneMinutes] = [Number(parts[9] ?? 0), Number(parts[10] ?? 0)];
  if (zoneHours > 23 || zoneMinutes > 59) return undefined;
  const offset = (parts[8] === "-" ? -1 : 1) * (zoneHours * 60 + zoneMinutes);
  // `Date.UTC` maps the years 0 to 99 to the 1900s.
  const at = new Date(0);
  at.setUTCFullYear(year, month - 1, day);
  at.setUTCHours(hour, minute - offset, second, 0);
  return at.getTime() / 1000 + Number(parts[7] ?? 0);
}
