import { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from "@mqb/json";
import { InvalidValue } from "@mqb/sdk/tables";
import type { Cell } from "./cell.ts";
import {
  type Fields,
  type FieldType,
  isNumeric,
  isScalar,
  isUnboundedDecimal,
  NULL_TYPE,
  type ScalarType,
  typeName,
  widerType,
} from "./field-type.ts";
import { LONE_SURROGATE } from "./leaf.ts";
import {
  exceedsDouble,
  isEmptyCell,
  itemOrigin,
  memberOrigin,
  type Origin,
  openDecimal,
  Scalar,
  typeOfValue,
  withinValue,
} from "./scalar.ts";
import { isMemberName, MAX_KEYS, Shape, shapeIn, typesOf } from "./shape.ts";

const MAX_COLUMNS = 4096;

/** A value does not fit the type of its field. */
export class Misfit extends InvalidValue {
  readonly field: Field;
  /** Set if the field is a scalar. */
  readonly value: JsonValue | undefined;

  constructor(field: Field, reason: string, value?: JsonValue) {
    super(reason);
    this.field = field;
    this.value = value;
  }
}

/** The schema, as its fields see it. */
export interface Owner {
  /** A field increases it when a value needs a type that the open files lack. */
  version: number;
  /** Called for each rescued value. `undefined` if the schema has no rescue column. */
  readonly onRescue: ((path: string, reason: string) => void) | undefined;
}

/** A value whose misfits were moved to the same place in `rescued`. */
interface Split<T = JsonValue> {
  readonly kept: T;
  readonly rescued: T;
}

/** A column, or a part of one, that files may already have. It changes only in ways that readers can reconcile. */
export interface Field {
  /** Such as `items[].price`. */
  readonly path: string;
  type(): FieldType;
  /** Adds the struct fields that `type` has in addition, and takes its wider numbers. The types must not conflict. */
  extend(type: FieldType, isDeclared: boolean): void;
  /** Fixes the types of the pending struct fields and list items. */
  fix(isFinal: boolean): void;
  /** Checks a value other than null against the declared types, without changing anything. @throws A `Misfit`. */
  check(value: JsonValue, origin: Origin): void;
  /** Adapts the type to a checked value other than null. Returns `undefined` if all of the value fits then. */
  add(value: JsonValue, origin: Origin): Split | undefined;
}

function createField(type: FieldType, path: string, owner: Owner): Field {
  if (type.kind === "struct") return new StructField(path, `${path}.`, owner);
  return type.kind === "array" ? new ListField(path, owner) : new LeafField(type, path, owner);
}

function rescue(field: Field, owner: Owner, value: JsonValue): Split {
  const type = field instanceof StructField ? "struct" : typeName(field.type());
  owner.onRescue?.(field.path, `a value does not fit its type ${type}`);
  return { kept: null, rescued: value };
}

export class LeafField implements Field {
  readonly path: string;
  private isDeclared = false;
  private readonly owner: Owner;
  private scalar: Scalar;

  constructor(type: ScalarType, path: string, owner: Owner) {
    this.path = path;
    this.owner = owner;
    this.scalar = new Scalar(type);
  }

  type(): ScalarType {
    return this.scalar.type;
  }

  extend(type: FieldType, isDeclared: boolean): void {
    this.isDeclared ||= isDeclared;
    if (isScalar(type)) this.scalar = new Scalar(widerType(this.type(), type) ?? this.type(), this.isDeclared);
  }

  fix(): void {}

  check(value: JsonValue, origin: Origin): void {
    const reason = this.isDeclared ? this.scalar.misfit(value, origin) : undefined;
    if (reason) throw new Misfit(this, reason, value);
  }

  add(value: JsonValue, origin: Origin): Split | undefined {
    const fits = this.isDeclared || !this.scalar.misfit(value, origin) || this.widen(value, origin);
    if (!fits) return rescue(this, this.owner, value);

    const type = this.type();
    if (type.kind === "integer" && this.isFirstLarge(value)) this.extend({ ...type, isLarge: true }, false);
    return undefined;
  }

  /** Whether a scalar with valid Unicode fits without any change to the type. */
  fits(cell: Cell, origin: Origin): boolean {
    if (this.scalar.fitsPlainly(cell, origin)) return true;
    const value = cell.parse();
    return !this.scalar.misfit(value, origin) && !this.isFirstLarge(value);
  }

  private isFirstLarge(value: JsonValue): boolean {
    const type = this.type();
    return type.kind === "integer" && !type.isLarge && exceedsDouble(value);
  }

  /** Looks for a numeric type that holds both the value and all earlier ones. */
  private widen(value: JsonValue, origin: Origin): boolean {
    const current = this.type();
    const { type: described, rule } = origin;
    const needed = described && isScalar(described) && isNumeric(described) ? described : typeOfValue(value, rule);
    if (!isNumeric(current) || !isNumeric(needed)) return false;

    // A fraction does not make an exact column approximate, unless the input's column is.
    const staysExact = current.kind === "decimal" && needed.kind === "float" && needed !== described;
    const candidates = staysExact || isUnboundedDecimal(needed) ? [] : [needed];
    for (const candidate of [...candidates, openDecimal(0, 0)]) {
      const wider = widerType(current, candidate);
      if (!wider || new Scalar(wider).misfit(value, origin)) continue;
      this.scalar = new Scalar(wider);
      this.owner.version++;
      return true;
    }
    return false;
  }
}

class ListField implements Field {
  readonly path: string;
  private readonly owner: Owner;
  private isDeclared = false;
  /** `undefined` while all lists were empty, so that the first items choose the type. */
  private item: Field | undefined;
  private pending: Shape | undefined;

  constructor(path: string, owner: Owner) {
    this.path = path;
    this.owner = owner;
  }

  type(): FieldType {
    return { kind: "array", element: this.item?.type() ?? NULL_TYPE };
  }

  extend(type: FieldType, isDeclared: boolean): void {
    this.isDeclared ||= isDeclared;
    if (type.kind !== "array" || type.element.kind === "null") return;
    this.item ??= createField(type.element, `${this.path}[]`, this.owner);
    this.item.extend(type.element, isDeclared);
  }

  fix(isFinal: boolean): void {
    this.item?.fix(isFinal);
    this.extend({ kind: "array", element: this.pending?.type(isFinal) ?? NULL_TYPE }, false);
    this.pending = undefined;
  }

  check(value: JsonValue, origin: Origin): void {
    if (!this.isDeclared || isEmptyCell(value, origin.rule)) return;
    if (!isJsonArray(value)) throw new Misfit(this, "it is not an array");
    const inner = itemOrigin(origin);
    for (const element of value) if (element !== null) this.item?.check(element, inner);
  }

  add(value: JsonValue, origin: Origin): Split | undefined {
    if (isEmptyCell(value, origin.rule)) return undefined;
    if (!isJsonArray(value)) return rescue(this, this.owner, value);

    const inner = itemOrigin(origin);
    let split: Split<JsonValue[]> | undefined;
    for (const [index, element] of value.entries()) {
      const part = element === null ? undefined : this.addItem(element, inner);
      if (!part) continue;
      split ??= { kept: [...value], rescued: value.map(() => null) };
      split.kept[index] = part.kept;
      split.rescued[index] = part.rescued;
    }
    return split;
  }

  private addItem(element: JsonValue, origin: Origin): Split | undefined {
    if (this.item) return this.item.add(element, origin);
    (this.pending ??= new Shape()).add(element, origin, depthOf(this.path));
    this.owner.version++;
    return undefined;
  }
}

/** A struct, or the row itself. A name is either in `fields`, which only grows, or in `pending` until the next `fix`. */
export class StructField implements Field {
  readonly path: string;
  readonly fields = new Map<string, Field>();
  readonly pending = new Map<string, Shape>();
  private readonly prefix: string;
  private readonly owner: Owner;
  private readonly depth: number;
  private isDeclared = false;

  constructor(path: string, prefix: string, owner: Owner) {
    this.path = path;
    this.prefix = prefix;
    this.owner = owner;
    this.depth = depthOf(prefix);
  }

  get width(): number {
    return this.fields.size + this.pending.size;
  }

  type(): FieldType & { kind: "struct" } {
    return { kind: "struct", fields: new Map(Array.from(this.fields, ([name, field]) => [name, field.type()])) };
  }

  extend(type: FieldType, isDeclared: boolean): void {
    this.isDeclared ||= isDeclared;
    if (type.kind === "struct") this.addFields(type.fields, isDeclared);
  }

  fix(isFinal: boolean): void {
    for (const field of this.fields.values()) field.fix(isFinal);
    this.addFields(typesOf(this.pending, isFinal), false);
    this.pending.clear();
  }

  check(value: JsonValue, origin: Origin): void {
    if (!this.isDeclared || isEmptyCell(value, origin.rule)) return;
    if (!isJsonObject(value)) throw new Misfit(this, "it is not an object");

    const inner = this.prefix === "" ? origin : withinValue(origin);
    let added = 0;
    for (const [name, member] of value) {
      const field = this.fields.get(name);
      if (field && member !== null) field.check(member, memberOrigin(inner, name));
      if (field || this.pending.has(name) || this.owner.onRescue) continue;
      const problem = this.keyProblem(name, ++added);
      if (problem) throw new Misfit(this, problem);
    }
  }

  add(value: JsonValue, origin: Origin): Split | undefined {
    if (isEmptyCell(value, origin.rule)) return undefined;
    return isJsonObject(value) ? this.addMembers(value, withinValue(origin)) : rescue(this, this.owner, value);
  }

  addMembers(members: JsonObject, origin: Origin): Split<Map<string, JsonValue>> | undefined {
    let split: Split<Map<string, JsonValue>> | undefined;
    for (const [name, member] of members) {
      const part = this.addMember(name, member, memberOrigin(origin, name));
      if (!part) continue;
      split ??= { kept: new Map(members), rescued: new Map() };
      if (part.kept === null) split.kept.delete(name);
      else split.kept.set(name, part.kept);
      split.rescued.set(name, part.rescued);
    }
    return split;
  }

  private addMember(name: string, value: JsonValue, origin: Origin): Split | undefined {
    const field = this.fields.get(name);
    if (field) return value === null ? undefined : field.add(value, origin);

    const problem = this.pending.has(name) ? undefined : this.keyProblem(name, 1);
    if (problem) {
      this.owner.onRescue?.(`${this.prefix}*`, problem);
      return { kept: null, rescued: value };
    }
    shapeIn(this.pending, name).add(value, origin, this.depth);
    if (value !== null) this.owner.version++;
    return undefined;
  }

  /** Returns why a new key cannot become a field. */
  private keyProblem(name: string, added: number): string | undefined {
    if (LONE_SURROGATE.test(name)) return "a key is not valid Unicode";
    if (this.owner.onRescue && !isMemberName(name)) return "a key is empty or contains NUL";

    const limit = this.isDeclared ? MAX_COLUMNS : MAX_KEYS;
    return this.width + added > limit ? `the schema would have more than ${limit} fields` : undefined;
  }

  private addFields(types: Fields, isDeclared: boolean): void {
    for (const [name, type] of types) {
      const field = this.fields.get(name) ?? createField(type, this.prefix + name, this.owner);
      this.fields.set(name, field);
      field.extend(type, isDeclared);
    }
  }
}

function depthOf(path: string): number {
  return path.split(/\.|\[\]/).length - 1;
}
