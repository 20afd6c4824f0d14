import { FieldKind, type JsonIndex, type JsonObject, type JsonValue, NO_NODE } from "@mqb/json";
import { InvalidValue } from "@mqb/sdk/tables";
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
import { isNull } from "./nodes.ts";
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
import { isMemberName, MAX_KEYS, Shape, typesOf } from "./shape.ts";

const MAX_COLUMNS = 4096;
const NO_NAMES: readonly string[] = [];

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
  check(row: JsonIndex, node: number, origin: Origin): void;
  /** Adapts the type to a checked value other than null. Returns `undefined` if all of the value fits then. */
  add(row: JsonIndex, node: number, origin: Origin): Split | undefined;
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

class LeafField implements Field {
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

  check(row: JsonIndex, node: number, origin: Origin): void {
    const reason = this.isDeclared ? this.scalar.misfit(row, node, origin) : undefined;
    if (reason) throw new Misfit(this, reason, row.value(node));
  }

  add(row: JsonIndex, node: number, origin: Origin): Split | undefined {
    const fits = this.isDeclared || !this.scalar.misfit(row, node, origin) || this.widen(row, node, origin);
    if (!fits) return rescue(this, this.owner, row.value(node));

    const type = this.type();
    if (type.kind === "integer" && !type.isLarge && exceedsDouble(row, node))
      this.extend({ ...type, isLarge: true }, false);
    return undefined;
  }

  /** Looks for a numeric type that holds both the value and all earlier ones. */
  private widen(row: JsonIndex, node: number, origin: Origin): boolean {
    const value = row.value(node);
    const current = this.type();
    const { type: described, rule } = origin;
    const needed = described && isScalar(described) && isNumeric(described) ? described : typeOfValue(value, rule);
    if (!isNumeric(current) || !isNumeric(needed)) return false;

    // A fraction does not make an exact column approximate, unless the input's column is.
    const staysExact = current.kind === "decimal" && needed.kind === "float" && needed !== described;
    const candidates = staysExact || isUnboundedDecimal(needed) ? [] : [needed];
    for (const candidate of [...candidates, openDecimal(0, 0)]) {
      const wider = widerType(current, candidate);
      if (!wider || new Scalar(wider).misfit(row, node, origin)) continue;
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
  private readonly depth: number;
  private isDeclared = false;
  /** `undefined` while all lists were empty, so that the first items choose the type. */
  private item: Field | undefined;
  private pending: Shape | undefined;

  constructor(path: string, owner: Owner) {
    this.path = path;
    this.owner = owner;
    this.depth = depthOf(path);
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

  check(row: JsonIndex, node: number, origin: Origin): void {
    if (!this.isDeclared || isEmptyCell(row, node, origin.rule)) return;
    if (row.kind(node) !== FieldKind.array) throw new Misfit(this, "it is not an array");

    const inner = itemOrigin(origin);
    for (let item = row.first(node); item !== NO_NODE; item = row.next(item))
      if (!isNull(row, item)) this.item?.check(row, item, inner);
  }

  add(row: JsonIndex, node: number, origin: Origin): Split | undefined {
    if (isEmptyCell(row, node, origin.rule)) return undefined;
    if (row.kind(node) !== FieldKind.array) return rescue(this, this.owner, row.value(node));

    const inner = itemOrigin(origin);
    let split: Split<JsonValue[]> | undefined;
    for (let item = row.first(node), index = 0; item !== NO_NODE; item = row.next(item), index++) {
      const part = isNull(row, item) ? undefined : this.addItem(row, item, inner);
      if (!part) continue;
      if (!split) {
        const items = row.value(node) as readonly JsonValue[];
        split = { kept: [...items], rescued: items.map(() => null) };
      }
      split.kept[index] = part.kept;
      split.rescued[index] = part.rescued;
    }
    return split;
  }

  private addItem(row: JsonIndex, item: number, origin: Origin): Split | undefined {
    if (this.item) return this.item.add(row, item, origin);
    (this.pending ??= new Shape()).add(row, item, origin, this.depth);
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

  private get maxWidth(): number {
    return this.isDeclared ? MAX_COLUMNS : MAX_KEYS;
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

  check(row: JsonIndex, node: number, origin: Origin): void {
    if (!this.isDeclared || isEmptyCell(row, node, origin.rule)) return;
    if (row.kind(node) !== FieldKind.object) throw new Misfit(this, "it is not an object");
    this.checkMembers(row, node, withinValue(origin), NO_NAMES);
  }

  /** Whether `checkMembers` could refuse a key of the row. It needs no key to be decoded. */
  mayRefuseKey(row: JsonIndex, object: number): boolean {
    if (this.owner.onRescue) return false;

    let { width } = this;
    for (let member = row.first(object); member !== NO_NODE; member = row.next(member))
      if (!row.hasPlainKey(member) || ++width > this.maxWidth) return true;
    return false;
  }

  /** @param omitted The keys to ignore. */
  checkMembers(row: JsonIndex, object: number, origin: Origin, omitted: readonly string[]): void {
    let added = 0;
    for (let member = row.first(object); member !== NO_NODE; member = row.next(member)) {
      const name = row.key(member);
      if (omitted.includes(name)) continue;

      const field = this.fields.get(name);
      if (field && !isNull(row, member)) field.check(row, member, memberOrigin(origin, name));
      if (field || this.pending.has(name) || this.owner.onRescue) continue;
      const problem = this.keyProblem(name, ++added);
      if (problem) throw new Misfit(this, problem);
    }
  }

  add(row: JsonIndex, node: number, origin: Origin): Split | undefined {
    if (isEmptyCell(row, node, origin.rule)) return undefined;
    if (row.kind(node) !== FieldKind.object) return rescue(this, this.owner, row.value(node));
    return this.addMembers(row, node, withinValue(origin), NO_NAMES);
  }

  /** @param omitted The keys to ignore. */
  addMembers(
    row: JsonIndex,
    object: number,
    origin: Origin,
    omitted: readonly string[],
  ): Split<Map<string, JsonValue>> | undefined {
    let split: Split<Map<string, JsonValue>> | undefined;
    for (let member = row.first(object); member !== NO_NODE; member = row.next(member)) {
      const name = row.key(member);
      const part = omitted.includes(name) ? undefined : this.addMember(name, row, member, memberOrigin(origin, name));
      if (!part) continue;
      split ??= { kept: new Map(row.value(object) as JsonObject), rescued: new Map() };
      if (part.kept === null) split.kept.delete(name);
      else split.kept.set(name, part.kept);
      split.rescued.set(name, part.rescued);
    }
    return split;
  }

  private addMember(name: string, row: JsonIndex, member: number, origin: Origin): Split | undefined {
    const field = this.fields.get(name);
    if (field) return isNull(row, member) ? undefined : field.add(row, member, origin);

    let shape = this.pending.get(name);
    if (!shape) {
      const problem = this.keyProblem(name, 1);
      if (problem) {
        this.owner.onRescue?.(`${this.prefix}*`, problem);
        return { kept: null, rescued: row.value(member) };
      }
      this.pending.set(name, (shape = new Shape()));
    }
    shape.add(row, member, origin, this.depth);
    if (!isNull(row, member)) this.owner.version++;
    return undefined;
  }

  /** Returns why a new key cannot become a field. */
  private keyProblem(name: string, added: number): string | undefined {
    if (LONE_SURROGATE.test(name)) return "a key is not valid Unicode";
    if (this.owner.onRescue && !isMemberName(name)) return "a key is empty or contains NUL";

    const limit = this.maxWidth;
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
