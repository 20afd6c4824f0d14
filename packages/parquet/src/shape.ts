import { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from "@mqb/json";
import { InferredType, type StringRule } from "@mqb/sdk/tables";
import type { Cell } from "./cell.ts";
import { DescribedType } from "./described-type.ts";
import {
  DOUBLE_DIGITS,
  type Fields,
  type FieldType,
  isNumeric,
  isScalar,
  NULL_TYPE,
  type ScalarType,
} from "./field-type.ts";
import { LONE_SURROGATE } from "./leaf.ts";
import { exceedsDouble, itemOrigin, memberOrigin, type Origin, Scalar, storedType, withinValue } from "./scalar.ts";

/** An object with more distinct keys probably has data as its keys. */
export const MAX_KEYS = 256;
/** A deeper value is stored as JSON. */
const MAX_DEPTH = 24;

export const JSON_TYPE = { kind: "json" } as const;

type Kind = "null" | "scalar" | "array" | "struct" | "json";

/**
 * Summarizes the values of a field whose type is not fixed yet. It finds the lists and structs, and leaves the scalars in them
 * to the SDK's inference, unless they all fit the type that the input describes. A mix of these kinds is JSON.
 */
export class Shape {
  private kind: Kind = "null";
  private scalars: Scalars | undefined;
  private item: Shape | undefined;
  private fields: Map<string, Shape> | undefined;
  private maxKeys = MAX_KEYS;

  /** Call it before the values that have this type. */
  describe(type: FieldType): void {
    if (type.kind === "null") return;
    if (type.kind === "json") this.become("json");
    else if (isScalar(type)) this.asScalars()?.describe(type);
    else if (type.kind === "array") this.asList()?.describe(type.element);
    else {
      this.become("struct");
      this.maxKeys = Math.max(this.maxKeys, type.fields.size);
      for (const [name, inner] of type.fields) this.field(name).describe(inner);
    }
  }

  add(value: JsonValue, origin: Origin, depth = 0): void {
    if (value === null || this.kind === "json") return;

    if (depth > MAX_DEPTH || hasLoneSurrogate(value) || origin.type?.kind === "json") this.become("json");
    else if (isJsonObject(value)) this.addMembers(value, withinValue(origin), depth);
    else if (isJsonArray(value)) {
      const item = this.asList();
      const inner = itemOrigin(origin);
      for (const element of value) item?.add(element, inner, depth + 1);
    } else this.asScalars()?.add(value, origin);
  }

  /** Like `add`, for a scalar with valid Unicode. */
  addCell(cell: Cell, origin: Origin): void {
    this.asScalars()?.addCell(cell, origin);
  }

  /**
   * Returns `undefined` if all values were null.
   * @param isFinal No values follow, so a decimal needs no spare digits.
   */
  type(isFinal: boolean): FieldType | undefined {
    switch (this.kind) {
      case "null":
        return undefined;
      case "scalar":
        return this.scalars?.type(isFinal);
      case "array":
        return { kind: "array", element: this.item?.type(isFinal) ?? NULL_TYPE };
      case "struct": {
        const fields = typesOf(this.fields ?? new Map(), isFinal);
        // Parquet has no struct without fields.
        return fields.size > 0 && [...fields.keys()].every(isMemberName) ? { kind: "struct", fields } : JSON_TYPE;
      }
      case "json":
        return JSON_TYPE;
    }
  }

  private addMembers(members: JsonObject, origin: Origin, depth: number): void {
    if (!this.become("struct")) return;
    for (const [name, member] of members) this.field(name).add(member, memberOrigin(origin, name), depth + 1);
    if ((this.fields?.size ?? 0) > this.maxKeys) this.become("json");
  }

  /** Returns `false` if earlier values had another kind. */
  private become(kind: Kind): boolean {
    this.kind = this.kind === "null" || this.kind === kind ? kind : "json";
    return this.kind === kind;
  }

  private asScalars(): Scalars | undefined {
    return this.become("scalar") ? (this.scalars ??= new Scalars()) : undefined;
  }

  private asList(): Shape | undefined {
    return this.become("array") ? (this.item ??= new Shape()) : undefined;
  }

  private field(name: string): Shape {
    return shapeIn((this.fields ??= new Map()), name);
  }
}

/** DuckDB cannot combine files that have an unnamed field, and clients end a name at a NUL, so that it hides another field. */
export function isMemberName(name: string): boolean {
  return name !== "" && !name.includes("\0");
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

/** Only JSON, with its escapes, can store such a string or key. */
function hasLoneSurrogate(value: JsonValue): boolean {
  if (!isJsonObject(value)) return typeof value === "string" && LONE_SURROGATE.test(value);
  for (const key of value.keys()) if (LONE_SURROGATE.test(key)) return true;
  return false;
}

/** The scalar values of one field. */
class Scalars {
  /** Reset when a value does not fit. */
  private described: DescribedType | undefined;
  /** Created for the first value, with the rule of its input. */
  private inferred: InferredType | undefined;
  private rule: StringRule | undefined;
  /** A string must not be read by that rule, because its own input has another rule or describes it as text. */
  private hasText = false;
  private isLarge = false;
  /** Recognizes the booleans or times that are like the first cell. They cannot change the inferred type. */
  private likeFirst: Scalar | undefined;
  private hasFirst = false;

  describe(type: ScalarType): void {
    if (this.described) this.described.widen(type, this.inferred !== undefined);
    else if (!this.inferred) this.described = new DescribedType(type);
  }

  add(value: JsonValue, origin: Origin): void {
    this.inferenceFor(origin, typeof value === "string").addValue(value);
    if (this.described?.accepts(value, origin) === false) this.described = undefined;
    this.isLarge ||= exceedsDouble(value);
  }

  addCell(cell: Cell, origin: Origin): void {
    const inferred = this.inferenceFor(origin, cell.isString);
    if (!this.described && !origin.type && this.likeFirst?.fitsPlainly(cell, origin)) return;

    inferred.add(cell.kind, cell.bytes, cell.start, cell.end);
    this.rememberFirst(inferred);
    if (this.described?.acceptsCell(cell, origin) === false) this.described = undefined;

    if (this.isLarge || cell.end - cell.start <= DOUBLE_DIGITS) return;
    const { kind } = this.described?.resolve(true) ?? inferred.type;
    this.isLarge = kind === "integer" && exceedsDouble(cell.parse());
  }

  type(isFinal: boolean): ScalarType | undefined {
    if (this.hasText && !this.described) return { kind: "string" };
    const type = this.described?.resolve(isFinal) ?? (this.inferred && storedType(this.inferred, isFinal));
    return type?.kind === "integer" ? { ...type, isLarge: this.isLarge } : type;
  }

  private rememberFirst(inferred: InferredType): void {
    if (this.hasFirst || !inferred.hasValues) return;
    this.hasFirst = true;
    const type = storedType(inferred, true);
    if (!isNumeric(type) && type.kind !== "string") this.likeFirst = new Scalar(type);
  }

  private inferenceFor({ type, rule }: Origin, isString: boolean): InferredType {
    if (!this.inferred) {
      if (type && isScalar(type)) this.describe(type);
      this.inferred = new InferredType(rule);
      this.rule = rule;
    }
    if (isString && (rule !== this.rule || type?.kind === "string" || type?.kind === "binary")) this.hasText = true;
    return this.inferred;
  }
}
