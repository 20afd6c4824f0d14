/**
 * Returns 0.5 ** `exponent`, for `exponent` ≥ 0. `Math.pow` is off by one ulp for a tenth of its arguments, which would make
 * states differ from those of mq-bridge.
 */
export function powHalf(exponent: number): number {
  const whole = Math.floor(exponent);
  if (whole >= HALVES.length) return 0;
  const fraction = exponent - whole;
  const step = Math.floor(fraction * STEPS);
  // This subtraction is exact.
  const rest = fraction - step / STEPS;
  const z = -rest * Math.LN2;
  const expm1 = z * (1 + (z / 2) * (1 + (z / 3) * (1 + (z / 4) * (1 + z / 5))));
  const high = HIGH[step]!;
  return (high + (high * expm1 + LOW[step]!)) * HALVES[whole]!;
}

const STEPS = 256;
/** 0.5 ** n for every integer n down to the smallest double. */
const HALVES = Float64Array.from({ length: 1075 }, (_, n) => (n < 1000 ? 2 ** -n : 2 ** -1000 * 2 ** (1000 - n)));
/** 0.5 ** (n / 256), as the nearest double and its error. */
const HIGH = new Float64Array(STEPS);
const LOW = new Float64Array(STEPS);
fillTable();

function fillTable(): void {
  const bits = 160n;
  // The 256th root of 0.5, by eight square roots.
  let root = 1n << (bits - 1n);
  for (let steps = 1; steps < STEPS; steps *= 2) root = squareRoot(root << bits);
  let power = 1n << bits;
  for (let step = 0; step < STEPS; step++) {
    const high = Number(power) / 2 ** Number(bits);
    HIGH[step] = high;
    LOW[step] = Number(power - BigInt(high * 2 ** Number(bits))) / 2 ** Number(bits);
    power = (power * root) >> bits;
  }
}

function squareRoot(square: bigint): bigint {
  let root = 1n << BigInt((square.toString(2).length + 1) >> 1);
  for (;;) {
    const next = (root + square / root) >> 1n;
    if (next >= root) return root;
    root = next;
  }
}
