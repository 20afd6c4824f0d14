/**
 * Splits rows into the columns of their scalars. Each entry of a column has a definition level, which counts the fields on its
 * path that are not null and the lists that are not empty, and a repetition level, which names the list that it continues.
 */
import { type JsonIndex, NO_NODE, ROOT_NODE } from "@mqb/json";
import type { SchemaElement } from "hyparquet-writer";
import { type Chunk, Column, type Position } from "./column.ts";
import { type Fields, type FieldType, isScalar } from "./field-type.ts";
import { KeyLookup } from "./key-lookup.ts";
import { leafOf } from "./leaf.ts";
import type { Usage } from "./level-runs.ts";
import { isEmptyString, isNull } from "./nodes.ts";

/** Writes the values of one field to the columns below it. */
interface FieldWriter {
  /** The definition level of a value that is not null. */
  readonly definition: number;
  /** Other types accept an empty string only as an empty CSV cell, which is null. */
  readonly takesEmptyString: boolean;
  add(row: JsonIndex, node: number, repetition: number): void;
  /** Adds entries without a value to each column. */
  addNulls(definition: number, repetition: number, count: number): void;
}

/** A field of the row or of a struct. */
interface Member {
  readonly field: FieldWriter;
  /** How many objects have an entry in the field's columns. */
  objects: number;
}

/** Returns the schema of a file: its root and all fields, depth first. */
export function schemaElements(fields: Fields): SchemaElement[] {
  return [{ name: "schema", num_children: fields.size }, ...memberElements(fields)];
}

/** Holds the columns of one row group. The schema has already ensured that the values fit. */
export class Shredder {
  rows = 0;
  /** In the order of the schema. */
  private readonly columns: Column[] = [];
  private readonly usage: Usage = { bytes: 0 };
  private readonly members: readonly Member[];
  private readonly stored = new KeyLookup<Member>();

  /** @param omitted Top-level fields that stay null. */
  constructor(fields: Fields, omitted: readonly string[]) {
    const members = this.createMembers(fields, { path: [], definition: 0, repetition: 0 });
    this.members = [...members.values()];
    for (const [name, member] of members) if (!omitted.includes(name)) this.stored.set(name, member);
  }

  get columnCount(): number {
    return this.columns.length;
  }

  /** The size of the levels and values. */
  get byteLength(): number {
    return this.usage.bytes;
  }

  /** An absent field gets its nulls only before its next value, so that a sparse row does not visit every column. */
  add(row: JsonIndex): void {
    for (let node = row.first(ROOT_NODE); node !== NO_NODE; node = row.next(node)) {
      // A key has no column if it is omitted, or was only ever null.
      const member = this.stored.get(row, node);
      if (!member) continue;

      this.addMissingRows(member);
      member.objects++;
      addValue(member.field, row, node, 0);
    }
    this.rows++;
  }

  /** Passes each column to `write`, and starts the next row group in the same memory. */
  flush<T>(write: (chunk: Chunk) => T): T[] {
    for (const member of this.members) {
      this.addMissingRows(member);
      member.objects = 0;
    }
    const results = this.columns.map((column) => write(column.take()));
    this.rows = 0;
    this.usage.bytes = 0;
    return results;
  }

  private addMissingRows(member: Member): void {
    if (member.objects === this.rows) return;
    member.field.addNulls(0, 0, this.rows - member.objects);
    member.objects = this.rows;
  }

  private createMembers(fields: Fields, position: Position): Map<string, Member> {
    const members = new Map<string, Member>();
    for (const [name, type] of fields) {
      const inner = { ...position, path: [...position.path, name], definition: position.definition + 1 };
      members.set(name, { field: this.createField(type, inner), objects: 0 });
    }
    return members;
  }

  private createField(type: FieldType, position: Position): FieldWriter {
    if (type.kind === "struct") return new StructWriter(this.createMembers(type.fields, position), position.definition);
    if (type.kind === "array") {
      const path = [...position.path, "list", "element"];
      const inner = { path, definition: position.definition + 2, repetition: position.repetition + 1 };
      return new ListWriter(this.createField(type.element, inner), position.definition, inner.repetition);
    }

    const column = new Column(type, position, this.usage);
    this.columns.push(column);
    return column;
  }
}

function addValue(field: FieldWriter, row: JsonIndex, node: number, repetition: number): void {
  if (isNull(row, node) || (isEmptyString(row, node) && !field.takesEmptyString))
    field.addNulls(field.definition - 1, repetition, 1);
  else field.add(row, node, repetition);
}

class StructWriter implements FieldWriter {
  readonly definition: number;
  readonly takesEmptyString = false;
  private readonly members: readonly Member[];
  private readonly byName = new KeyLookup<Member>();
  private objects = 0;

  constructor(members: ReadonlyMap<string, Member>, definition: number) {
    this.definition = definition;
    this.members = [...members.values()];
    for (const [name, member] of members) this.byName.set(name, member);
  }

  add(row: JsonIndex, object: number, repetition: number): void {
    const objects = ++this.objects;
    for (let node = row.first(object); node !== NO_NODE; node = row.next(node)) {
      const member = this.byName.get(row, node);
      if (!member) continue;

      member.objects = objects;
      addValue(member.field, row, node, repetition);
    }

    for (const member of this.members) {
      if (member.objects < objects) member.field.addNulls(this.definition, repetition, 1);
      member.objects = objects;
    }
  }

  addNulls(definition: number, repetition: number, count: number): void {
    for (const { field } of this.members) field.addNulls(definition, repetition, count);
  }
}

class ListWriter implements FieldWriter {
  readonly definition: number;
  readonly takesEmptyString = false;
  private readonly item: FieldWriter;
  /** The repetition level of all items but the first. */
  private readonly repetition: number;

  constructor(item: FieldWriter, definition: number, repetition: number) {
    this.item = item;
    this.definition = definition;
    this.repetition = repetition;
  }

  add(row: JsonIndex, array: number, repetition: number): void {
    const first = row.first(array);
    if (first === NO_NODE) this.item.addNulls(this.definition, repetition, 1);
    for (let node = first; node !== NO_NODE; node = row.next(node))
      addValue(this.item, row, node, node === first ? repetition : this.repetition);
  }

  addNulls(definition: number, repetition: number, count: number): void {
    this.item.addNulls(definition, repetition, count);
  }
}

function memberElements(fields: Fields): SchemaElement[] {
  return [...fields].flatMap(([name, type]) => fieldElements(name, type));
}

function fieldElements(name: string, type: FieldType): SchemaElement[] {
  const element = { name, repetition_type: "OPTIONAL" } as const;
  if (isScalar(type)) return [{ ...element, ...leafOf(type).element }];
  if (type.kind === "struct") return [{ ...element, num_children: type.fields.size }, ...memberElements(type.fields)];
  return [
    { ...element, converted_type: "LIST", num_children: 1 },
    { name: "list", repetition_type: "REPEATED", num_children: 1 },
    ...fieldElements("element", type.element),
  ];
}
