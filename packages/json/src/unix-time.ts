const FRACTION_DIGITS = { s: 0, ms: 3, us: 6 };
const NUMBER = /^(-?\d{1,20})(?:\.(\d{1,40}))?(?:e\+?(\d\d?))?$/i;

export type UnixTimeUnit = keyof typeof FRACTION_DIGITS;

/**
 * Converts the text of a Unix time to ISO 8601 in UTC, with all of its fractional digits.
 * @returns `undefined` if it is not a number, or not within the years 1 to 9999.
 * @example unixTimeToIso("1767312000123", "ms") // "2026-01-02T00:00:00.123Z"
 */
export function unixTimeToIso(text: string, unit: UnixTimeUnit): string | undefined {
  const [, whole, written = "", exponent = "0"] = NUMBER.exec(text) ?? [];
  if (whole === undefined) return undefined;

  const fraction = written.padEnd(Number(exponent), "0");
  const digits = FRACTION_DIGITS[unit] + fraction.length - Number(exponent);
  const [value, scale] = [BigInt(whole + fraction), 10n ** BigInt(digits)];
  const rest = ((value % scale) + scale) % scale;
  const time = new Date(Number((value - rest) / scale) * 1000);
  if (!(time.getUTCFullYear() >= 1 && time.getUTCFullYear() <= 9999)) return undefined;

  return `${time.toISOString().slice(0, 19)}${rest === 0n ? "" : `.${String(rest).padStart(digits, "0")}`}Z`;
}
