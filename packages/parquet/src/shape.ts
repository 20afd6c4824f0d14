import { FieldKind, type JsonIndex, NO_NODE } from "@mqb/json";
import { InferredType, type StringRule } from "@mqb/sdk/tables";
import { DescribedType } from "./described-type.ts";
import { type Fields, type FieldType, isNumeric, isScalar, NULL_TYPE, type ScalarType } from "./field-type.ts";
import { hasLoneSurrogate } from "./nodes.ts";
import { exceedsDouble, itemOrigin, memberOrigin, type Origin, Scalar, storedType, withinValue } from "./scalar.ts";

/** An object with more distinct keys probably has data as its keys. */
export const MAX_KEYS = 256;
/** A deeper value is stored as JSON. */
const MAX_DEPTH = 24;

export const JSON_TYPE = { kind: "json" } as const;

type ValueKind = (typeof FieldKind)[keyof typeof FieldKind];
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

  add(row: JsonIndex, node: number, origin: Origin, depth: number): void {
    const kind = row.kind(node);
    if (kind === FieldKind.null || this.kind === "json") return;

    if (depth > MAX_DEPTH || hasLoneSurrogate(row, node) || origin.type?.kind === "json") this.become("json");
    else if (kind === FieldKind.object) this.addMembers(row, node, withinValue(origin), depth);
    else if (kind === FieldKind.array) this.addItems(row, node, itemOrigin(origin), depth);
    else this.asScalars()?.add(row, node, origin);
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

  private addItems(row: JsonIndex, array: number, origin: Origin, depth: number): void {
    const item = this.asList();
    for (let node = row.first(array); node !== NO_NODE; node = row.next(node)) item?.add(row, node, origin, depth + 1);
  }

  private addMembers(row: JsonIndex, object: number, origin: Origin, depth: number): void {
    if (!this.become("struct")) return;
    for (let node = row.first(object); node !== NO_NODE; node = row.next(node)) {
      const name = row.key(node);
      this.field(name).add(row, node, memberOrigin(origin, name), depth + 1);
    }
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
  /** Recognizes the booleans or times that are like the first value. They cannot change the inferred type. */
  private likeFirst: Scalar | undefined;
  private hasFirst = false;

  describe(type: ScalarType): void {
    if (this.described) this.described.widen(type, this.inferred !== undefined);
    else if (!this.inferred) this.described = new DescribedType(type);
  }

  add(row: JsonIndex, node: number, origin: Origin): void {
    const kind = row.kind(node) as ValueKind;
    const inferred = this.inferenceFor(origin, kind === FieldKind.string);
    if (!this.described && !origin.type && this.likeFirst?.fitsPlainly(row, node, origin)) return;

    inferred.add(kind, row.bytes, row.start(node), row.end(node));
    this.rememberFirst(inferred);
    if (this.described?.accepts(row, node, origin) === false) this.described = undefined;

    // A field that is neither inferred nor described as an integer never becomes one.
    const mayBeInteger = this.described?.isInteger === true || inferred.type.kind === "integer";
    if (mayBeInteger) this.isLarge ||= exceedsDouble(row, node);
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
