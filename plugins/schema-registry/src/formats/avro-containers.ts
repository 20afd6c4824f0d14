/** Records, arrays and maps. */
import {
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  encodeKey,
  FieldKind,
  JsonIndex,
  type JsonValue,
  NO_NODE,
  OPEN_ARRAY,
  OPEN_OBJECT,
  ROOT_NODE,
  VALUES_PER_CONTAINER,
  writeJson,
} from "@mqb/json";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import { writeInteger } from "./avro-binary.ts";
import type { Decoding } from "./avro-decoding.ts";
import { writeText } from "./avro-scalars.ts";
import { type AvroType, type Document, encodeAs, Mismatch, mismatchAt, valuesOf } from "./avro-type.ts";

interface Field {
  readonly name: string;
  /** What precedes its value in JSON. */
  readonly label: Buffer;
  readonly type: AvroType;
  readonly fallback: JsonValue | undefined;
  /** What is written if the JSON lacks the field. It is encoded at the first use, when recursive types are complete. */
  absent: Buffer | undefined;
}

export class RecordType implements AvroType {
  readonly name: string;
  readonly expected: string;
  readonly kinds = ["object"] as const;
  private readonly fields: Field[] = [];
  private readonly positions = new Map<string, number>();
  /** `NO_NODE` for each field. */
  private readonly noMembers: number[] = [];

  constructor(name: string) {
    this.name = name;
    this.expected = `an object (${name})`;
  }

  /** Fields are added after the record exists, because they may refer to it. */
  addField(name: string, type: AvroType, fallback: JsonValue | undefined): void {
    const { fields, positions } = this;
    if (positions.has(name)) throw new Error(`${this.name} has the field ${name} twice`);

    const label = Buffer.concat([Buffer.from(fields.length > 0 ? "," : ""), encodeKey(name)]);
    positions.set(name, fields.length);
    fields.push({ name, label, type, fallback, absent: undefined });
    this.noMembers.push(NO_NODE);
  }

  decode(decoding: Decoding): void {
    const { out } = decoding;
    out.byte(OPEN_OBJECT);
    for (const { label, type } of this.fields) {
      out.put(label);
      type.decode(decoding);
    }
    out.byte(CLOSE_OBJECT);
  }

  encode(document: Document, node: number, out: GrowingBuffer): boolean {
    const { index } = document;
    const { fields } = this;
    if (index.kind(node) !== FieldKind.object) return false;

    const members = this.noMembers.slice();
    for (let member = index.first(node); member !== NO_NODE; member = index.next(member)) {
      const position = this.positions.get(index.key(member));
      if (position === undefined) throw mismatchAt(index.key(member), `is not defined in ${this.name}`);
      members[position] = member;
    }

    for (let position = 0; position < fields.length; position++) {
      const field = fields[position]!;
      const member = members[position]!;
      if (member === NO_NODE) out.put((field.absent ??= encodeAbsent(field)));
      else encodeAs(field.type, document, member, out, field.name);
    }
    return true;
  }

  countValues(seen: Set<AvroType>): number {
    // Each record is counted once, because a schema can repeat them exponentially often, or recursively.
    if (seen.has(this)) return VALUES_PER_CONTAINER;
    seen.add(this);
    return this.fields.reduce((sum, { type }) => sum + valuesOf(type, seen), VALUES_PER_CONTAINER);
  }
}

/** Encodes the default of a field or, if it has none, null. */
function encodeAbsent({ name, type, fallback }: Field): Buffer {
  const document = { index: new JsonIndex(), isDefault: fallback !== undefined };
  const out = new GrowingBuffer();
  document.index.read(writeJson(fallback ?? null));

  if (document.isDefault) encodeAs(type, document, ROOT_NODE, out, name);
  else if (!type.encode(document, ROOT_NODE, out)) throw mismatchAt(name, "is missing and has no default");
  return Buffer.from(out.written());
}

export function arrayType(items: AvroType): AvroType {
  // Computed at the first use, because a recursive type is incomplete until then.
  let valuesPerItem: number | undefined;
  const decodeItem = (decoding: Decoding): void => items.decode(decoding);

  return {
    name: "array",
    expected: "an array",
    kinds: ["array"],
    decode(decoding) {
      decoding.out.byte(OPEN_ARRAY);
      decodeBlocks(decoding, (valuesPerItem ??= valuesOf(items)), decodeItem);
      decoding.out.byte(CLOSE_ARRAY);
    },
    encode(document, node, out) {
      const { index } = document;
      if (index.kind(node) !== FieldKind.array) return false;

      startBlock(index, node, out);
      let position = 0;
      for (let item = index.first(node); item !== NO_NODE; item = index.next(item))
        encodeAs(items, document, item, out, position++);
      out.byte(0);
      return true;
    },
  };
}

export function mapType(values: AvroType): AvroType {
  let valuesPerEntry: number | undefined;

  return {
    name: "map",
    expected: "an object",
    kinds: ["object"],
    decode(decoding) {
      const { out } = decoding;
      const keys = new Set<string>();
      // An entry counts as a pair of its key and its value.
      valuesPerEntry ??= VALUES_PER_CONTAINER + 1 + valuesOf(values);

      out.byte(OPEN_OBJECT);
      const count = decodeBlocks(decoding, valuesPerEntry, () => {
        const start = out.length;
        decoding.copyString();
        keys.add(out.bytes.toString("latin1", start, out.length));
        out.byte(COLON);
        values.decode(decoding);
      });
      out.byte(CLOSE_OBJECT);
      if (keys.size < count) decoding.refuse("a map has a duplicate key");
    },
    encode(document, node, out) {
      const { index } = document;
      if (index.kind(node) !== FieldKind.object) return false;

      startBlock(index, node, out);
      for (let member = index.first(node); member !== NO_NODE; member = index.next(member)) {
        const key = index.key(member);
        if (!writeText(key, out)) throw new Mismatch("must be a string");
        encodeAs(values, document, member, out, key);
      }
      out.byte(0);
      return true;
    },
  };
}

/** Decodes the items of all blocks, with commas between them, and returns their number. */
function decodeBlocks(decoding: Decoding, valuesPerItem: number, decodeItem: (decoding: Decoding) => void): number {
  let total = 0;
  for (let count = decoding.blockCount(valuesPerItem); count > 0; count = decoding.blockCount(valuesPerItem)) {
    for (; count > 0; count--) {
      if (total++ > 0) decoding.out.byte(COMMA);
      decodeItem(decoding);
    }
  }
  return total;
}

/** Writes the count of the one block that holds all items. An empty container has no block. */
function startBlock(index: JsonIndex, container: number, out: GrowingBuffer): void {
  let count = 0;
  for (let child = index.first(container); child !== NO_NODE; child = index.next(child)) count++;
  if (count > 0) writeInteger(count, out);
}
