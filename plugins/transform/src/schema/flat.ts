import { type BatchFields, compileBatchFields, FieldKind } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import type { ByteSink } from "@mqb/sdk/unstable";
import type { SchemaNode } from "./node.ts";
import { isInteger, isPlainInteger, plainNumberEnd } from "./number-text.ts";

const ZERO = 48;
const NINE = 57;
const POWERS = Float64Array.from({ length: 15 }, (_, exponent) => 10 ** exponent);

/** Fast path for flat objects in which each field is either unchanged or a numeric string that loses its quotes. */
export class FlatSchema {
  private readonly located: BatchFields;
  private readonly nodes: readonly (SchemaNode | undefined)[];
  /** For each field, a bit mask of the value kinds that are always valid. */
  private readonly validKinds: Uint32Array;
  private readonly expected: readonly number[];
  private readonly coerce: boolean;
  /** The fields in document order. */
  private readonly order: Uint32Array;
  /** For each field, the end of the value to unquote; 0 if it is unchanged. */
  private readonly unquotedEnds: Uint32Array;

  private constructor(
    keys: readonly string[],
    nodes: readonly (SchemaNode | undefined)[],
    expected: readonly number[],
    options: { readonly coerce: boolean; readonly emptyAsNull: boolean },
  ) {
    const numbers = [...keys.keys()].filter((field) => isNumeric(nodes[field]));
    this.located = compileBatchFields(
      keys.map((key) => [key]),
      { numbers: options.coerce ? numbers : [] },
    );
    this.nodes = nodes;
    this.validKinds = Uint32Array.from(keys.keys(), (field) => alwaysValidKinds(nodes[field], options.emptyAsNull));
    this.expected = expected;
    this.coerce = options.coerce;
    this.order = Uint32Array.from(keys.keys());
    this.unquotedEnds = new Uint32Array(keys.length);
  }

  /** Returns undefined for a schema without object properties. */
  static of(
    { type, enum: enumValues, content, members }: SchemaNode,
    options: { readonly coerce: boolean; readonly emptyAsNull: boolean },
  ): FlatSchema | undefined {
    if (!members || (type !== undefined && type !== "object") || enumValues || content) return undefined;
    return new FlatSchema(members.names, members.nodes, members.expected, options);
  }

  begin(batch: MessageBatch): void {
    this.located.begin(batch);
  }

  /** Appends the document in `bytes[start, end)`. Returns false, without writing, if it needs the general path. */
  apply(index: number, bytes: Uint8Array, start: number, end: number, out: ByteSink): boolean {
    const { located, expected, order, unquotedEnds, nodes, validKinds } = this;
    if (located.root(index) !== FieldKind.object || !located.isCompact(index)) return false;
    const base = index * located.width;
    const { kinds, starts, ends, numbers, numberWidth } = located;
    for (let i = 0; i < expected.length; i++) if (kinds[base + expected[i]!] === FieldKind.absent) return false;
    let last = 0;
    for (let i = 0; i < order.length; i++) {
      const field = order[i]!;
      const at = base + field;
      const kind = kinds[at]!;
      unquotedEnds[i] = 0;
      if (kind === FieldKind.absent) continue;
      if (starts[at]! < last) {
        this.sort(base);
        return this.apply(index, bytes, start, end, out);
      }
      last = starts[at]!;
      if ((validKinds[field]! >>> kind) & 1) continue;
      const node = nodes[field]!;
      if (this.isValidUnchanged(node, kind, bytes, last, ends[at]!)) continue;
      const column = located.numberColumns[field]!;
      const isPlain =
        column >= 0 &&
        kind === FieldKind.string &&
        isCanonicalNumber(node, numbers[index * numberWidth + column]!, bytes, last + 1, ends[at]! - 1);
      const close = isPlain ? ends[at]! - 1 : this.unquotedEnd(node, kind, bytes, last, ends[at]!);
      if (close < 0) return false;
      unquotedEnds[i] = close;
    }
    let from = start;
    for (let i = 0; i < order.length; i++) {
      if (unquotedEnds[i] === 0) continue;
      const at = base + order[i]!;
      out.copy(bytes, from, starts[at]!);
      out.copy(bytes, starts[at]! + 1, unquotedEnds[i]!);
      from = ends[at]!;
    }
    out.copy(bytes, from, end);
    return true;
  }

  /** Whether a value of another kind is valid unchanged. Returns false if that cannot be decided cheaply. */
  private isValidUnchanged(
    { type, enum: enumValues, content }: SchemaNode,
    kind: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean {
    if (enumValues || content) return false;
    if (kind === FieldKind.string) return (type === undefined || type === "string") && end - start > 2;
    return kind === FieldKind.number && type === "integer" && isInteger(bytes, start, end);
  }

  /** Returns the end of the number in a string that must be coerced, or -1. */
  private unquotedEnd(
    { type, enum: enumValues }: SchemaNode,
    kind: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): number {
    if (kind !== FieldKind.string || !this.coerce || enumValues) return -1;
    if (type === "integer") return isPlainInteger(bytes, start + 1, end - 1) ? end - 1 : -1;
    return type === "number" ? plainNumberEnd(bytes, start + 1, end - 1) : -1;
  }

  /** Sorts the fields into document order, with missing fields last. */
  private sort(base: number): void {
    const { kinds, starts } = this.located;
    const offset = (field: number): number =>
      kinds[base + field] === FieldKind.absent ? Number.POSITIVE_INFINITY : starts[base + field]!;
    this.order.sort((a, b) => offset(a) - offset(b) || a - b);
  }
}

function isNumeric(node: SchemaNode | undefined): boolean {
  return (node?.type === "integer" || node?.type === "number") && !node.enum;
}

/**
 * Whether the text of `number` (NaN if invalid) is already in JSON form. Returns false if that cannot be decided
 * cheaply.
 */
function isCanonicalNumber(
  { type }: SchemaNode,
  number: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const first = bytes[start]!;
  if (!(number > 0) || first <= ZERO || first > NINE) return false;
  // With that many digits there is no point among them.
  if (type === "integer") return number >= POWERS[end - start - 1]! && Number.isInteger(number);
  return bytes[end - 1] !== ZERO;
}

/** Returns a bit mask of the value kinds that are always valid. */
function alwaysValidKinds(node: SchemaNode | undefined, emptyAsNull: boolean): number {
  if (!node) return -1;
  const { type, nullable, enum: enumValues, members, items, content } = node;
  if (enumValues || content) return 0;
  const validKinds: readonly [kind: number, isValid: boolean][] = [
    [FieldKind.string, (type === undefined || type === "string") && !emptyAsNull],
    [FieldKind.number, type === undefined || type === "number"],
    [FieldKind.null, nullable],
    [FieldKind.object, !members && (type === undefined || type === "object")],
    [FieldKind.array, !items && (type === undefined || type === "array")],
    [FieldKind.true, type === undefined || type === "boolean"],
    [FieldKind.false, type === undefined || type === "boolean"],
  ];
  return validKinds.reduce((bits, [kind, isValid]) => (isValid ? bits | (1 << kind) : bits), 0);
}
