/**
 * Splits rows into the columns of their scalars. Each entry of a column has a definition level, which counts the fields on its
 * path that are not null and the lists that are not empty, and a repetition level, which names the list that it continues.
 */
import { type JsonIndex, NO_NODE, ROOT_NODE } from "@mqb/json";
import type { SchemaElement } from "hyparquet-writer";
import { Column, type Position, type Usage } from "./column.ts";
import { type Fields, type FieldType, isScalar } from "./field-type.ts";
import { leafOf } from "./leaf.ts";
import { isEmptyString, isNull } from "./nodes.ts";

/** Writes the values of one field to the columns below it. */
interface FieldWriter {
  /** The definition level of a value that is not null. */
  readonly definition: number;
  /** Other types accept an empty string only as an empty CSV cell, which is null. */
  readonly takesEmptyString: boolean;
  add(row: JsonIndex, node: number, repetition: number): void;
  /** Adds an entry without a value to each column. */
  addNull(definition: number, repetition: number): void;
}

/** Returns the schema of a file: its root and all fields, depth first. */
export function schemaElements(fields: Fields): SchemaElement[] {
  return [{ name: "schema", num_children: fields.size }, ...memberElements(fields)];
}

/** Holds the columns of one row group. The schema has already ensured that the values fit. */
export class Shredder {
  /** In the order of the schema. */
  readonly columns: Column[] = [];
  rows = 0;
  private readonly usage: Usage = { bytes: 0 };
  private readonly root: StructWriter;

  /** @param omitted Top-level fields that stay null. */
  constructor(fields: Fields, omitted: readonly string[]) {
    this.root = this.createStruct(fields, { path: [], definition: 0, repetition: 0 }, omitted);
  }

  /** The size of the levels and values. */
  get byteLength(): number {
    return this.usage.bytes;
  }

  add(row: JsonIndex): void {
    this.root.add(row, ROOT_NODE, 0);
    this.rows++;
  }

  /** Starts the next row group in the same memory. */
  clear(): void {
    for (const column of this.columns) column.clear();
    this.rows = 0;
    this.usage.bytes = 0;
  }

  private createStruct(fields: Fields, position: Position, omitted: readonly string[] = []): StructWriter {
    const members = new Map<string, FieldWriter>();
    for (const [name, type] of fields) {
      const inner = { ...position, path: [...position.path, name], definition: position.definition + 1 };
      members.set(name, this.createField(type, inner));
    }
    return new StructWriter(members, position.definition, omitted);
  }

  private createField(type: FieldType, position: Position): FieldWriter {
    if (type.kind === "struct") return this.createStruct(type.fields, position);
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
    field.addNull(field.definition - 1, repetition);
  else field.add(row, node, repetition);
}

interface Member {
  readonly field: FieldWriter;
  /** The number of the last object that had it. */
  lastObject: number;
}

class StructWriter implements FieldWriter {
  readonly definition: number;
  readonly takesEmptyString = false;
  private readonly members: Member[] = [];
  private readonly byName = new Map<string, Member>();
  private objects = 0;

  constructor(fields: ReadonlyMap<string, FieldWriter>, definition: number, omitted: readonly string[]) {
    this.definition = definition;
    for (const [name, field] of fields) {
      const member = { field, lastObject: 0 };
      this.members.push(member);
      if (!omitted.includes(name)) this.byName.set(name, member);
    }
  }

  add(row: JsonIndex, object: number, repetition: number): void {
    const number = ++this.objects;
    let missing = this.members.length;
    for (let node = row.first(object); node !== NO_NODE; node = row.next(node)) {
      // A key has no column if it is omitted, or was only ever null.
      const member = this.byName.get(row.key(node));
      if (!member) continue;

      member.lastObject = number;
      missing--;
      addValue(member.field, row, node, repetition);
    }

    if (missing === 0) return;
    for (const { field, lastObject } of this.members)
      if (lastObject !== number) field.addNull(this.definition, repetition);
  }

  addNull(definition: number, repetition: number): void {
    for (const { field } of this.members) field.addNull(definition, repetition);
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
    if (first === NO_NODE) this.item.addNull(this.definition, repetition);
    for (let node = first; node !== NO_NODE; node = row.next(node))
      addValue(this.item, row, node, node === first ? repetition : this.repetition);
  }

  addNull(definition: number, repetition: number): void {
    this.item.addNull(definition, repetition);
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
