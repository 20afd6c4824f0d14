/** Assembles rows as JSON from the levels and values of their columns, without building objects. */
import { COLON, COMMA, QUOTE } from "@mqb/json";
import { isMqbError } from "@mqb/sdk";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import type { SchemaTree } from "hyparquet";
import { ColumnCursor } from "./column-cursor.ts";
import { Damage } from "./damage.ts";
import { parquetErrors } from "./errors.ts";
import { type BindValues, planValues } from "./json-values.ts";
import { MAX_DECODED_BYTES } from "./page-budget.ts";
import type { Depth } from "./pages.ts";

/** A leaf of the schema, which has one column chunk in each row group. */
export interface ColumnPlan {
  readonly depth: Depth;
  readonly typeLength: number | undefined;
  readonly bind: BindValues;
  readonly cursor: ColumnCursor;
}

/** Appends the next value of a field, and moves the cursors of its columns past it. */
type FieldWriter = (out: GrowingBuffer) => void;

interface Member {
  readonly name: string;
  /** The range of the bytes before the value, in `RowWriter.prefixes`. */
  readonly prefixStart: number;
  readonly prefixEnd: number;
  readonly write: FieldWriter;
}

/** Writes the rows of a schema from the cursors of its columns. */
export class RowWriter {
  /** In the order of the column chunks. */
  readonly columns: ColumnPlan[] = [];
  private readonly source: string;
  /** The names of all members as JSON. Copying is fastest from a single buffer. */
  private readonly prefixes = new GrowingBuffer();
  private readonly members: readonly Member[];

  constructor(schema: SchemaTree, source: string) {
    this.source = source;
    this.members = this.planMembers(schema, { definition: 0, repetition: 0 });
  }

  get fieldCount(): number {
    return this.members.length;
  }

  /**
   * Appends the next values of the top-level fields from `first` to `end`, exclusive, with their names and the commas
   * before them. The cursors must have that row completely.
   * @param row Its index in the file, for errors.
   */
  writeFields(first: number, end: number, row: number, out: GrowingBuffer): void {
    const { members, prefixes } = this;
    for (let index = first; index < end; index++) {
      const member = members[index]!;
      out.copy(prefixes.bytes, member.prefixStart, member.prefixEnd);
      try {
        member.write(out);
      } catch (error) {
        if (isMqbError(error) && error.code === "MQB_PARQUET_TOO_LARGE") throw error;
        throw new Damage(`the column ${JSON.stringify(member.name)} of row ${row + 1} has an invalid value`);
      }
    }
  }

  private planMembers({ children }: SchemaTree, depth: Depth): Member[] {
    const { prefixes } = this;
    return children.map((child, index) => {
      const { name } = child.element;
      const prefixStart = prefixes.length;
      prefixes.text(`${index > 0 ? "," : ""}${JSON.stringify(name)}:`);
      return { name, prefixStart, prefixEnd: prefixes.length, write: this.planField(child, depth) };
    });
  }

  /** Plans a field that may be null or repeated. */
  private planField(node: SchemaTree, parent: Depth): FieldWriter {
    const { repetition_type: repetition } = node.element;
    if (repetition === "REQUIRED") return this.planValue(node, parent);
    if (repetition === "REPEATED") return this.planRepeated("[]", parent, (depth) => this.planValue(node, depth));

    const firstColumn = this.columns.length;
    const definition = parent.definition + 1;
    const write = this.planValue(node, { ...parent, definition });
    const cursors = this.cursorsFrom(firstColumn);
    const first = cursors[0]!;
    return (out) => {
      if (first.definition >= definition) return write(out);
      skipMissing(cursors, parent);
      out.ascii("null");
    };
  }

  /** Plans one value of a field that is present. */
  private planValue(node: SchemaTree, depth: Depth): FieldWriter {
    const { element, children, path } = node;
    const type = element.logical_type?.type ?? element.converted_type;
    if (type === "VARIANT")
      throw parquetErrors.UNSUPPORTED_COLUMN({ source: this.source, column: path.join("."), type });

    const [entry] = children;
    if (!entry) {
      const cursor = new ColumnCursor(depth.definition);
      this.columns.push({ depth, typeLength: element.type_length, bind: planValues(element), cursor });
      return (out) => cursor.writeValue(out);
    }

    if (children.length === 1 && entry.element.repetition_type === "REPEATED") {
      if (hasItemField(node)) return this.planRepeated("[]", depth, (item) => this.planField(entry.children[0]!, item));
      if (type === "LIST") return this.planField(entry, depth);
      if ((type === "MAP" || type === "MAP_KEY_VALUE") && entry.children.length === 2)
        return this.planRepeated("{}", depth, (item) => this.planMapEntry(entry, item));
    }
    return this.planStruct(node, depth);
  }

  private planStruct(node: SchemaTree, depth: Depth): FieldWriter {
    const { prefixes } = this;
    const members = this.planMembers(node, depth);
    return (out) => {
      out.ascii("{");
      for (const { prefixStart, prefixEnd, write } of members) {
        out.copy(prefixes.bytes, prefixStart, prefixEnd);
        write(out);
      }
      out.ascii("}");
    };
  }

  private planMapEntry({ children }: SchemaTree, depth: Depth): FieldWriter {
    const writeKey = this.planField(children[0]!, depth);
    const writeValue = this.planField(children[1]!, depth);
    return (out) => {
      // A key of another type becomes a string of its JSON.
      const start = out.length;
      writeKey(out);
      if (out.bytes[start] !== QUOTE) {
        const json = out.written(start).toString();
        out.length = start;
        out.text(JSON.stringify(json));
      }

      out.byte(COLON);
      writeValue(out);
    };
  }

  private planRepeated(brackets: "[]" | "{}", parent: Depth, planItem: (depth: Depth) => FieldWriter): FieldWriter {
    const { source } = this;
    const [open, close] = [brackets.charCodeAt(0), brackets.charCodeAt(1)];
    const definition = parent.definition + 1;
    const repetition = parent.repetition + 1;

    const firstColumn = this.columns.length;
    const writeItem = planItem({ definition, repetition });
    const cursors = this.cursorsFrom(firstColumn);
    const first = cursors[0]!;

    return (out) => {
      if (first.definition < definition) {
        skipMissing(cursors, parent);
        out.ascii(brackets);
        return;
      }

      // A few bytes of runs can state billions of items.
      const maxLength = out.length + MAX_DECODED_BYTES;
      let separator = open;
      do {
        out.byte(separator);
        separator = COMMA;
        writeItem(out);
        if (out.length > maxLength) throw parquetErrors.TOO_LARGE({ source, limit: MAX_DECODED_BYTES });
      } while (nextRepetition(cursors) === repetition);
      if (first.repetition > repetition) throw new RangeError("an item continues a list that has ended");
      out.byte(close);
    };
  }

  private cursorsFrom(firstColumn: number): ColumnCursor[] {
    return this.columns.slice(firstColumn).map(({ cursor }) => cursor);
  }
}

/** Passes a null or an empty list, which has one entry in each of its columns. */
function skipMissing(cursors: readonly ColumnCursor[], parent: Depth): void {
  for (const cursor of cursors) {
    cursor.skipMissing();
    if (cursor.repetition > parent.repetition) throw new RangeError("an item continues a list that is missing");
  }
}

/** Returns the repetition level that follows an item of a list, on which all of its columns must agree. */
function nextRepetition(cursors: readonly ColumnCursor[]): number {
  const { repetition } = cursors[0]!;
  for (let index = 1; index < cursors.length; index++)
    if (cursors[index]!.repetition !== repetition) throw new RangeError("the columns of a list disagree");
  return repetition;
}

/**
 * Whether the repeated group of a list only wraps the item. In a legacy list, that group is the item. A map without
 * values is a list of its keys.
 */
export function hasItemField({ element, children: [entry] }: SchemaTree): boolean {
  const type = element.logical_type?.type ?? element.converted_type;
  if (entry?.children.length !== 1) return false;
  if (type !== "LIST") return type === "MAP" || type === "MAP_KEY_VALUE";
  return entry.element.name !== "array" && entry.element.name !== `${element.name}_tuple`;
}
