/** Months and years are missing because they have no fixed length. */
const UNITS: readonly (readonly [ms: number, names: string])[] = [
  [1, "ms millisecond milliseconds"],
  [1000, "s sec secs second seconds"],
  [60_000, "m min mins minute minutes"],
  [3_600_000, "h hr hrs hour hours"],
  [86_400_000, "d day days"],
  [604_800_000, "w week weeks"],
];
const UNIT_MS = new Map(UNITS.flatMap(([ms, names]) => names.split(" ").map((name) => [name, ms] as const)));
const TERM = /(\d{1,15}(?:\.\d{1,15})?) ?([a-z]{1,12}) ?/gy;

/** The short names of the units that `readDuration` accepts, for an error message. */
export const DURATION_UNITS = "ms, s, m, h, d, w";

/**
 * Reads a duration such as `500ms`, `1.5h`, `15min`, `2 days` or `1h30m`.
 * @returns The milliseconds, or `undefined` for any other text, including a number without a unit.
 */
export function readDuration(text: string): number | undefined {
  let total = 0;
  let length = 0;
  for (const [term, amount, unit = ""] of text.matchAll(TERM)) {
    total += Number(amount) * (UNIT_MS.get(unit) ?? Number.NaN);
    length += term.length;
  }
  if (length === 0 || length < text.length || Number.isNaN(total)) return undefined;
  // Remove the binary rounding error, so that `1.1s` is exactly 1100.
  return Number(total.toPrecision(15));
}
