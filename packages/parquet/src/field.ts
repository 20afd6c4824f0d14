import { isJsonArray, isJsonObject, JsonNumber, type JsonValue } from "@mqb/json";
import { InvalidValue } from "@mqb/sdk/tables";
import type { SchemaElement } from "hyparquet-writer";
import { type Fields, type FieldType, type ScalarType, typeName } from "./field-type.ts";
import { type Leaf, LONE_SURROGATE, leafOf } from "./leaf.ts";
import { isRoundedInteger, type Shape, typesOf } from "./shape.ts";

const MAX_FIELDS = 4096;
/** The prototype of converted structs. It has no `__proto__` accessor, and unlike `null` it keeps objects compact. */
const NO_MEMBERS: object = Object.create(null) as object;

/** A value of a field that its struct does not have yet. */
export interface Addition {
  readonly struct: StructField;
  readonly name: string;
  readonly value: JsonValue;
}

/** A value does not fit the type of its field. */
export class Misfit extends InvalidValue {
  readonly field: Field;

  constructor(field: Field, reason: string) {
    super(reason);
    this.field = field;
  }
}

/** A column, or a part of one, whose type is fixed. Only a struct changes, by gaining fields. */
export interface Field {
  /** Such as `items[].price`. */
  readonly path: string;
  type(): FieldType;
  /** Adds the struct fields that `type` has in addition. The types must not conflict. */
  extend(type: FieldType, isDeclared: boolean): void;
  /** Fixes the types of the pending struct fields. */
  fix(isFinal: boolean): void;
  /** The field and its descendants, depth first. */
  elements(name: string): SchemaElement[];
  /**
   * Converts a value other than null to the input of the Parquet library.
   * @param source The type that the input describes for the value.
   * @param additions Receives the values of unknown fields. Omit it for a value that was already validated.
   * @throws A `Misfit`.
   */
  convert(value: JsonValue, source: FieldType | undefined, additions: Addition[] | undefined): unknown;
}

function createField(type: FieldType, path: string): Field {
  if (type.kind === "struct") return new StructField(path, `${path}.`);
  return type.kind === "array"
    ? new ListField(createField(type.element, `${path}[]`), path)
    : new LeafField(type, path);
}

class LeafField implements Field {
  readonly path: string;
  private readonly scalar: ScalarType;
  private readonly leaf: Leaf;
  private isDeclared = false;

  constructor(scalar: ScalarType, path: string) {
    this.path = path;
    this.scalar = scalar;
    this.leaf = leafOf(scalar);
  }

  type(): FieldType {
    return this.scalar;
  }

  extend(_type: FieldType, isDeclared: boolean): void {
    this.isDeclared ||= isDeclared;
  }

  fix(): void {}

  elements(name: string): SchemaElement[] {
    return [{ name, repetition_type: "OPTIONAL", ...this.leaf.element }];
  }

  convert(value: JsonValue, source: FieldType | undefined, additions: Addition[] | undefined): unknown {
    const reason = additions && !this.isDeclared ? changedMeaning(this.scalar, value, source) : undefined;
    if (reason) throw new Misfit(this, reason);
    const isPrinted =
      this.isDeclared && this.scalar.kind === "string" && (value instanceof JsonNumber || typeof value === "boolean");
    try {
      return this.leaf.convert(isPrinted ? String(value) : value);
    } catch (error) {
      throw error instanceof InvalidValue ? new Misfit(this, error.message) : error;
    }
  }
}

/** A leaf accepts "7" as a number and "cafe" as bytes. That is right only if the user or the input says so. */
function changedMeaning(type: ScalarType, value: JsonValue, source: FieldType | undefined): string | undefined {
  switch (type.kind) {
    case "integer":
    case "decimal":
    case "float":
      if (value instanceof JsonNumber) {
        const isRounded = type.kind === "float" && source?.kind !== "float" && isRoundedInteger(value);
        return isRounded ? "it has more digits than a double" : undefined;
      }
      return /^(?:integer|decimal|float)$/.test(source?.kind ?? "") ? undefined : "it is not a number";
    case "boolean":
      return typeof value === "boolean" || source?.kind === "boolean" ? undefined : "it is not a boolean";
    case "binary":
      return source && source.kind !== "binary" ? `the input's column is ${typeName(source)}` : undefined;
    case "timestamp":
      return source?.kind === "timestamp" && source.utc !== type.utc
        ? `the input's column is ${typeName(source)}`
        : undefined;
    default:
      return undefined;
  }
}

class ListField implements Field {
  readonly path: string;
  private readonly item: Field;

  constructor(item: Field, path: string) {
    this.item = item;
    this.path = path;
  }

  type(): FieldType {
    return { kind: "array", element: this.item.type() };
  }

  extend(type: FieldType, isDeclared: boolean): void {
    if (type.kind === "array") this.item.extend(type.element, isDeclared);
  }

  fix(isFinal: boolean): void {
    this.item.fix(isFinal);
  }

  elements(name: string): SchemaElement[] {
    return [
      { name, repetition_type: "OPTIONAL", converted_type: "LIST", num_children: 1 },
      { name: "list", repetition_type: "REPEATED", num_children: 1 },
      ...this.item.elements("element"),
    ];
  }

  convert(value: JsonValue, source: FieldType | undefined, additions: Addition[] | undefined): unknown {
    if (!isJsonArray(value)) throw new Misfit(this, "it is not an array");
    const element = source?.kind === "array" ? source.element : undefined;
    return value.map((item) => (item === null ? null : this.item.convert(item, element, additions)));
  }
}

/** A struct, or the row itself. A name is either in `fields`, which only grows, or in `pending` until the next `fix`. */
export class StructField implements Field {
  readonly path: string;
  readonly fields = new Map<string, Field>();
  readonly pending = new Map<string, Shape>();
  private readonly prefix: string;

  constructor(path: string, prefix: string) {
    this.path = path;
    this.prefix = prefix;
  }

  type(): FieldType & { kind: "struct" } {
    return { kind: "struct", fields: new Map(Array.from(this.fields, ([name, field]) => [name, field.type()])) };
  }

  extend(type: FieldType, isDeclared: boolean): void {
    if (type.kind === "struct") this.addFields(type.fields, isDeclared);
  }

  fix(isFinal: boolean): void {
    for (const field of this.fields.values()) field.fix(isFinal);
    this.addFields(typesOf(this.pending, isFinal), false);
    this.pending.clear();
  }

  elements(name: string): SchemaElement[] {
    const descendants = Array.from(this.fields, ([key, field]) => field.elements(key)).flat();
    return [{ name, repetition_type: "OPTIONAL", num_children: this.fields.size }, ...descendants];
  }

  convert(value: JsonValue, source: FieldType | undefined, additions: Addition[] | undefined): Record<string, unknown> {
    if (!isJsonObject(value)) throw new Misfit(this, "it is not an object");
    const described = source?.kind === "struct" ? source.fields : undefined;
    const struct = Object.create(NO_MEMBERS) as Record<string, unknown>;
    let added = 0;
    for (const [name, member] of value) {
      const field = this.fields.get(name);
      if (field) {
        struct[name] = member === null ? null : field.convert(member, described?.get(name), additions);
        continue;
      }
      if (!this.pending.has(name)) this.checkName(name, ++added);
      additions?.push({ struct: this, name, value: member });
    }
    return struct;
  }

  private checkName(name: string, added: number): void {
    if (LONE_SURROGATE.test(name)) throw new Misfit(this, "a key is not valid Unicode");
    if (this.fields.size + this.pending.size + added > MAX_FIELDS)
      throw new Misfit(this, `the schema would have more than ${MAX_FIELDS} fields`);
  }

  private addFields(types: Fields, isDeclared: boolean): void {
    for (const [name, type] of types) {
      if (!this.fields.has(name)) this.fields.set(name, createField(type, this.prefix + name));
      this.fields.get(name)!.extend(type, isDeclared);
    }
  }
}
