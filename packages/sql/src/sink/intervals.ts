/** The option `interval_unit`. Without an interval type, applications store a duration as a number, in a unit of their choice. */
import type { SqlxConfig } from "../config.ts";
import { errors } from "../errors.ts";

export type IntervalUnit = NonNullable<SqlxConfig["interval_unit"]>;

/** The decimal places of each unit that an interval stores. */
const SCALES: Readonly<Record<IntervalUnit, number>> = { seconds: 6, milliseconds: 3, microseconds: 0 };
const MICROSECONDS_PER_DAY = 86_400_000_000n;
const NUMBER = /^\s*([+-]?)(?=\.?\d)(\d*)(?:\.(\d*?)0*)?(e[+-]?\d+)?\s*$/i;

/**
 * Converts a number to an interval, and returns `undefined` for any other text. The result is spelled as PostgreSQL
 * prints it, so that `mqb verify` can compare the two.
 */
export function intervalOf(text: string, unit: IntervalUnit, column: string): string | undefined {
  const [, minus, whole, fraction = "", exponent] = NUMBER.exec(text) ?? [];
  if (whole === undefined) return undefined;
  if (exponent !== undefined || fraction.length > SCALES[unit])
    throw errors.INEXACT(
      { column, reason: "it has an exponent, or a fraction of a microsecond" },
      { hint: "round the value in the source, or change the column to numeric" },
    );

  const microseconds = BigInt(whole + fraction.padEnd(SCALES[unit], "0"));
  const sign = minus === "-" && microseconds > 0n ? "-" : "";
  const days = microseconds / MICROSECONDS_PER_DAY;
  const rest = Number(microseconds % MICROSECONDS_PER_DAY);

  const clock = new Date(Math.floor(rest / 1000)).toISOString().slice(11, 19);
  const decimals = `.${String(rest % 1_000_000).padStart(6, "0")}`.replace(/\.?0*$/, "");
  const time = sign + clock + decimals;
  if (days === 0n) return time;

  const date = `${sign}${days} ${days === 1n && sign === "" ? "day" : "days"}`;
  return rest === 0 ? date : `${date} ${time}`;
}
