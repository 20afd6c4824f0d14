/**
 * Formats a finite double as mq-bridge does: always with a decimal point or an exponent, the latter from 1e16 and below
 * 1e-5.
 */
export function doubleText(value: number): string {
  const size = Math.abs(value);
  if (size < 1e16 && size >= 1e-5) return Number.isInteger(value) ? `${value}.0` : String(value);
  if (value === 0) return Object.is(value, -0) ? "-0.0" : "0.0";
  // Within that range, JavaScript uses no exponent.
  return value.toExponential();
}
