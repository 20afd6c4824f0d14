import type { JsonPath } from "@mqb/json";
import { type Exact, formatDouble, toDouble } from "../exact.ts";
import type { Builtin, Slots, Step } from "./basic.ts";

/** How old values decay: by a smoothing factor per message, or by a half-life in seconds. */
export type Decay = { readonly alpha: number } | { readonly halfLife: number };

/** The weight that remains after `seconds`. */
function decayFactor(halfLife: number, seconds: number): number {
  return powHalf(seconds / halfLife);
}

const EPSILON = 1e-9;

/** Computes the decay of the old weights and the weight of a new value. */
abstract class Weighted {
  readonly timed: boolean;
  /** The retained share of the old weights, without a half-life. */
  private readonly retention: number;
  private readonly halfLife: number;

  constructor(decay: Decay) {
    this.timed = "halfLife" in decay;
    this.retention = "alpha" in decay ? 1 - decay.alpha : 1;
    this.halfLife = "halfLife" in decay ? decay.halfLife : 0;
  }

  protected retained(step: Step): number {
    return !this.timed || step.late ? this.retention : decayFactor(this.halfLife, step.distance);
  }

  protected weight(step: Step): number {
    return this.timed && step.late ? decayFactor(this.halfLife, step.distance) : 1;
  }
}

/** An exponential moving average. It stores the weighted sum and the weight, to avoid a bias toward the first value. */
export class Ema extends Weighted implements Builtin {
  readonly slots = 2;
  readonly path: JsonPath;
  readonly exact = false;

  constructor(path: JsonPath, decay: Decay) {
    super(decay);
    this.path = path;
  }

  update(slots: Slots, at: number, value: Exact, step: Step): void {
    const retained = this.retained(step);
    const weight = this.weight(step);
    slots[at] = (slots[at] as number) * retained + weight * toDouble(value);
    slots[at + 1] = (slots[at + 1] as number) * retained + weight;
  }

  result(slots: Slots, at: number): string {
    return formatDouble((slots[at] as number) / (slots[at + 1] as number));
  }
}

/**
 * A weighted variance. The slots are the weight, the mean, the sum of squared deviations and the sum of squared
 * weights.
 */
export class Variance extends Weighted implements Builtin {
  readonly slots = 4;
  readonly path: JsonPath;
  readonly exact = false;
  private readonly root: boolean;

  constructor(path: JsonPath, decay: Decay, statistic: "variance" | "stddev") {
    super(decay);
    this.path = path;
    this.root = statistic === "stddev";
  }

  update(slots: Slots, at: number, value: Exact, step: Step): void {
    const retained = this.retained(step);
    const weight = this.weight(step);
    const x = toDouble(value);
    const total = (slots[at] as number) * retained + weight;
    const before = slots[at + 1] as number;
    const mean = before + ((x - before) * weight) / total;
    slots[at] = total;
    slots[at + 1] = mean;
    slots[at + 2] = (slots[at + 2] as number) * retained + weight * (x - before) * (x - mean);
    slots[at + 3] = (slots[at + 3] as number) * retained * retained + weight * weight;
  }

  result(slots: Slots, at: number): string {
    const total = slots[at] as number;
    const degreesOfFreedom = total - (slots[at + 3] as number) / total;
    // The variance is undefined if one value has nearly all the weight.
    const variance =
      degreesOfFreedom > EPSILON ? Math.max(0, (slots[at + 2] as number) / degreesOfFreedom) : Number.NaN;
    return formatDouble(this.root ? Math.sqrt(variance) : variance);
  }
}

/** A count or sum with exponential decay. */
export class Decayed implements Builtin {
  readonly slots = 1;
  readonly path: JsonPath | undefined;
  readonly exact = false;
  readonly timed = true;
  private readonly halfLife: number;

  /** Counts if there is no path. */
  constructor(path: JsonPath | undefined, halfLife: number) {
    this.path = path;
    this.halfLife = halfLife;
  }

  update(slots: Slots, at: number, value: Exact, { late, distance }: Step): void {
    const part = this.path ? toDouble(value) : 1;
    const decay = decayFactor(this.halfLife, distance);
    const before = slots[at] as number;
    slots[at] = late ? before + part * decay : before * decay + part;
  }

  result(slots: Slots, at: number, seconds: number): string {
    return formatDouble((slots[at] as number) * (seconds > 0 ? decayFactor(this.halfLife, seconds) : 1));
  }
}

/**
 * Returns 0.5 ** `exponent`, for `exponent` ≥ 0. `Math.pow` is off by one ulp for a tenth of its arguments, which would make
 * states differ from those of mq-bridge.
 */
function powHalf(exponent: number): number {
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
