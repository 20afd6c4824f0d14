import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import { InvalidValue, readDecimal } from "@mqb/sdk/tables";
import { type Fields, type FieldType, MAX_PRECISION, NULL_TYPE, type ScalarType, typeName } from "./field-type.ts";
import { type Leaf, LONE_SURROGATE, leafOf } from "./leaf.ts";

/** An object with more distinct keys, or a deeper value, is stored as JSON. */
const MAX_FIELDS = 256;
const MAX_DEPTH = 24;
/** The least scale of an inferred decimal that has to take later values. */
const OPEN_SCALE = 18;
const PLAIN_NUMBER = /^-?(\d+)(?:\.(\d+))?$/;

export const JSON_TYPE = { kind: "json" } as const;

type Kind = "null" | "boolean" | "string" | "number" | "array" | "struct" | "json";

/**
 * Summarizes the values of a field whose type is not fixed yet. It keeps the type that the input describes while all values
 * fit it, and otherwise finds the narrowest type that they do fit. Values of different kinds make it JSON.
 */
export class Shape {
  private kind: Kind = "null";
  private numbers: NumberShape | undefined;
  private item: Shape | undefined;
  private fields: Map<string, Shape> | undefined;
  /** Reset when a value does not fit, or when another description differs. */
  private described: DescribedType | undefined;
  private isDescribed = false;

  /** Call it before the values that have this type. */
  describe(type: FieldType): void {
    if (type.kind === "null") return;
    const isFirst = this.kind === "null" && !this.isDescribed;
    this.isDescribed = true;
    if (type.kind !== "json" && type.kind !== "array" && type.kind !== "struct") {
      if (isFirst) this.described = new DescribedType(type);
      else if (this.described && typeName(this.described.type) !== typeName(type)) this.described = undefined;
      return;
    }
    this.described = undefined;
    this.become(type.kind);
    if (type.kind === "array") (this.item ??= new Shape()).describe(type.element);
    else if (type.kind === "struct") for (const [name, inner] of type.fields) this.field(name).describe(inner);
  }

  add(value: JsonValue, depth: number): void {
    if (value === null) return;
    if (this.described?.accepts(value) === false) this.described = undefined;
    if (this.kind === "json") return;
    const kind = this.become(depth > MAX_DEPTH ? "json" : kindOf(value));
    if (kind === "number") (this.numbers ??= new NumberShape()).add(value as JsonNumber);
    else if (kind === "array") {
      this.item ??= new Shape();
      for (const item of value as readonly JsonValue[]) this.item.add(item, depth + 1);
    } else if (kind === "struct") {
      for (const [name, inner] of value as JsonObject) this.field(name).add(inner, depth + 1);
      if (!this.isDescribed && (this.fields?.size ?? 0) > MAX_FIELDS) this.kind = "json";
    }
  }

  /**
   * Returns `undefined` if all values were null. A list or struct that reveals no type holds JSON, which any later value fits.
   * @param isFinal No values follow, so a decimal needs no spare digits.
   */
  type(isFinal: boolean): FieldType | undefined {
    if (this.described) return this.described.resolve(isFinal);
    switch (this.kind) {
      case "null":
        return undefined;
      case "number":
        return this.numbers!.type(isFinal);
      case "array":
        return { kind: "array", element: this.item!.type(isFinal) ?? (isFinal ? NULL_TYPE : JSON_TYPE) };
      case "struct": {
        const fields = typesOf(this.fields ?? new Map(), isFinal);
        // Parquet has no struct without fields.
        return fields.size > 0 ? { kind: "struct", fields } : JSON_TYPE;
      }
      default:
        return { kind: this.kind };
    }
  }

  private become(kind: Kind): Kind {
    return (this.kind = this.kind === "null" || this.kind === kind ? kind : "json");
  }

  private field(name: string): Shape {
    return shapeIn((this.fields ??= new Map()), name);
  }
}

export function shapeIn(shapes: Map<string, Shape>, name: string): Shape {
  let shape = shapes.get(name);
  if (!shape) shapes.set(name, (shape = new Shape()));
  return shape;
}

/** Unless `isFinal`, omits the fields that were only null, so that their first value can still choose the type. */
export function typesOf(shapes: ReadonlyMap<string, Shape>, isFinal: boolean): Fields {
  const fields = new Map<string, FieldType>();
  for (const [name, shape] of shapes) {
    const type = shape.type(isFinal) ?? (isFinal ? NULL_TYPE : undefined);
    if (type) fields.set(name, type);
  }
  return fields;
}

function kindOf(value: Exclude<JsonValue, null>): Kind {
  if (typeof value === "string") return LONE_SURROGATE.test(value) ? "json" : "string";
  if (typeof value === "boolean") return "boolean";
  if (isJsonArray(value)) return "array";
  if (!isJsonObject(value)) return "number";
  for (const key of value.keys()) if (LONE_SURROGATE.test(key)) return "json";
  return "struct";
}

/** A scalar type of the input. The scale of an unbounded decimal comes from its values. */
class DescribedType {
  readonly type: ScalarType;
  private readonly leaf: Leaf | undefined;
  private readonly digits = new Digits();

  constructor(type: ScalarType) {
    this.type = type;
    this.leaf = isUnboundedDecimal(type) ? undefined : leafOf(type);
  }

  accepts(value: JsonValue): boolean {
    try {
      if (this.leaf) this.leaf.convert(value);
      else this.digits.add(PLAIN_NUMBER.exec(String(readDecimal(value))));
      return this.digits.fitDecimal;
    } catch (error) {
      if (error instanceof InvalidValue) return false;
      throw error;
    }
  }

  resolve(isFinal: boolean): ScalarType {
    return this.leaf ? this.type : this.digits.decimal(isFinal);
  }
}

/** Includes the decimals that Parquet has no type for, such as PostgreSQL's `numeric(2,-3)`. */
function isUnboundedDecimal(type: ScalarType): boolean {
  if (type.kind !== "decimal") return false;
  const { precision = Infinity, scale = 0 } = type;
  return precision > MAX_PRECISION || scale < 0 || scale > precision;
}

/** The most digits before and after the decimal point. */
class Digits {
  private integer = 0;
  private scale = 0;

  get fitDecimal(): boolean {
    return this.integer + this.scale <= MAX_PRECISION;
  }

  /** @param parts A match of `PLAIN_NUMBER`. */
  add(parts: RegExpExecArray | null): void {
    if (parts?.[1] !== "0") this.integer = Math.max(this.integer, parts?.[1]?.length ?? Infinity);
    this.scale = Math.max(this.scale, parts?.[2]?.length ?? 0);
  }

  decimal(isFinal: boolean): ScalarType {
    // Long integers share the spare digits between both sides of the point.
    const spare = Math.floor((MAX_PRECISION - this.integer) / (this.integer > MAX_PRECISION - OPEN_SCALE - 1 ? 2 : 1));
    const scale = isFinal ? this.scale : Math.max(this.scale, Math.min(OPEN_SCALE, spare));
    return { kind: "decimal", precision: MAX_PRECISION, scale };
  }
}

/** Tracks which numeric types represent all values of a field. */
class NumberShape {
  private int64 = true;
  private uint64 = true;
  private double = true;
  private readonly digits = new Digits();

  add(number: JsonNumber): void {
    const { text } = number;
    const plain = PLAIN_NUMBER.exec(text);
    const isInteger = plain !== null && plain[2] === undefined && text !== "-0";
    if (!isInteger) this.int64 = this.uint64 = false;
    else if (text.length > 18) {
      const value = text.length > 21 ? 1n << 64n : BigInt(text);
      this.int64 &&= BigInt.asIntN(64, value) === value;
      this.uint64 &&= BigInt.asUintN(64, value) === value;
    } else this.uint64 &&= !text.startsWith("-");
    // Every decimal of up to 15 digits survives a conversion to a double and back.
    if (this.double && (!plain || text.length > 15)) {
      const value = number.toNumber();
      this.double = Number.isFinite(value) && JsonNumber.of(value).equals(number) && !isRoundedInteger(number);
    }
    this.digits.add(plain ?? PLAIN_NUMBER.exec(number.canonical()));
  }

  type(isFinal: boolean): ScalarType {
    if (this.int64) return { kind: "integer", bits: 64 };
    if (this.uint64) return { kind: "integer", bits: 64, unsigned: true };
    if (this.double) return { kind: "float", bits: 64 };
    return this.digits.fitDecimal ? this.digits.decimal(isFinal) : JSON_TYPE;
  }
}

/** Whether it is written as an integer that no double equals, even if a double prints as it, like 1152921504606847000. */
export function isRoundedInteger({ text }: JsonNumber): boolean {
  if (text.length <= 15 || !/^-?\d+$/.test(text)) return false;
  return !Number.isFinite(Number(text)) || BigInt(Number(text)).toString() !== text;
}
