import type { JsonIndex, JsonValue } from "@mqb/json";
import { InvalidValue, readDecimal } from "@mqb/sdk/tables";
import { isNumeric, isUnboundedDecimal, MAX_PRECISION, type ScalarType, typeName, widerType } from "./field-type.ts";
import { isEmptyCell, type Origin, openDecimal, Scalar, typeOfValue } from "./scalar.ts";

/** A scalar type of the input, for as long as all values fit it. The scale of an unbounded decimal comes from its values. */
export class DescribedType {
  /** `undefined` for an unbounded decimal. */
  private scalar: Scalar | undefined;
  /** For a timestamp: the same in nanoseconds, while all values are within their shorter range. */
  private nanoseconds: Scalar | undefined;
  private integerDigits = 0;
  private scale = 0;

  constructor(type: ScalarType) {
    this.scalar = isUnboundedDecimal(type) ? undefined : new Scalar(type);
    if (type.kind === "timestamp" && type.precision < 9) this.nanoseconds = new Scalar({ ...type, precision: 9 });
  }

  get isInteger(): boolean {
    return this.scalar?.type.kind === "integer";
  }

  /** Widens a number for another description. Otherwise the type stays, and the values decide. */
  widen(other: ScalarType, hasValues: boolean): void {
    const type = this.scalar?.type;
    if (!type || !isNumeric(type) || typeName(type) === typeName(other)) return;

    if (isUnboundedDecimal(other)) {
      if (!hasValues) this.scalar = undefined;
      return;
    }
    const known = type.kind === "integer" && type.bits === 64 ? { ...type, isLarge: true } : type;
    this.scalar = new Scalar(widerType(known, other) ?? type);
  }

  accepts(row: JsonIndex, node: number, origin: Origin): boolean {
    if (!this.scalar) return isEmptyCell(row, node, origin.rule) || this.addDigits(row.value(node), origin);
    // A plain timestamp is within the range of nanoseconds.
    if (this.scalar.fitsPlainly(row, node, origin)) return true;

    if (this.nanoseconds?.misfit(row, node, origin)) this.nanoseconds = undefined;
    if (!this.scalar.misfit(row, node, origin)) return true;
    if (!this.nanoseconds) return false;
    this.scalar = this.nanoseconds;
    this.nanoseconds = undefined;
    return true;
  }

  resolve(isFinal: boolean): ScalarType {
    const { scalar, integerDigits, scale } = this;
    if (scalar) return scalar.type;
    return isFinal ? { kind: "decimal", precision: MAX_PRECISION, scale } : openDecimal(integerDigits, scale);
  }

  private addDigits(value: JsonValue, { type, rule }: Origin): boolean {
    if (!isNumeric(type ?? typeOfValue(value, rule))) return false;
    try {
      const { coefficient, scale } = readDecimal(value);
      const digits = String(coefficient < 0n ? -coefficient : coefficient).length;
      this.integerDigits = Math.max(this.integerDigits, digits - scale);
      this.scale = Math.max(this.scale, scale);
      return this.integerDigits + this.scale <= MAX_PRECISION;
    } catch (error) {
      if (error instanceof InvalidValue) return false;
      throw error;
    }
  }
}
