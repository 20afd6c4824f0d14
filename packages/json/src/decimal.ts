const PARTS = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const POWERS = Array.from({ length: 64 }, (_, exponent) => 10n ** BigInt(exponent));

/**
 * An exact decimal, `coefficient` × 10^-`scale`. It has no limits and never rounds, so callers must bound `scale`
 * before they align or compare untrusted values.
 */
export class Decimal {
  readonly coefficient: bigint;
  /** The number of fractional digits. Negative for a parsed value such as `1e3`. */
  readonly scale: number;
  /** The source text, if the value must be written back unchanged. */
  readonly text: string | undefined;
  /** Whether the value is the result of rounding, such as 1 / 3. */
  readonly approximate: boolean;

  constructor(coefficient: bigint, scale: number, text?: string, approximate = false) {
    this.coefficient = coefficient;
    this.scale = scale;
    this.text = text;
    this.approximate = approximate;
  }

  /** Parses a JSON number, also in the forms `+5`, `.5` and `5.`. Returns undefined for any other string. */
  static parse(text: string): Decimal | undefined {
    const [, sign, integer = "", fraction = "", exponent = "0"] = PARTS.exec(text) ?? [];
    if (integer === "" && fraction === "") return undefined;
    const digits = BigInt(integer + fraction);
    return new Decimal(sign === "-" ? -digits : digits, fraction.length - Number(exponent));
  }

  /** Returns the same value with a scale of at least 0. */
  expand(): Decimal {
    return this.scale < 0 ? new Decimal(this.#coefficientAt(0), 0) : this;
  }

  /** Returns both coefficients at the larger scale, and that scale. */
  align(other: Decimal): [left: bigint, right: bigint, scale: number] {
    const scale = Math.max(this.scale, other.scale);
    return [this.#coefficientAt(scale), other.#coefficientAt(scale), scale];
  }

  /** Returns -1, 0 or 1. */
  compare(other: Decimal): number {
    const [left, right] = this.align(other);
    if (left === right) return 0;
    return left < right ? -1 : 1;
  }

  /** Returns all digits without an exponent, such as `-0.50`. */
  toString(): string {
    const { coefficient, scale } = this.expand();
    if (scale === 0) return String(coefficient);
    const digits = String(coefficient < 0n ? -coefficient : coefficient).padStart(scale + 1, "0");
    return `${coefficient < 0n ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
  }

  #coefficientAt(scale: number): bigint {
    return scale === this.scale ? this.coefficient : this.coefficient * powerOfTen(scale - this.scale);
  }
}

/** Returns 10^`exponent` for a non-negative integer. */
export function powerOfTen(exponent: number): bigint {
  return POWERS[exponent] ?? 10n ** BigInt(exponent);
}
