import { isJsonObject, type JsonObject, type JsonValue, parseJson } from "@mqb/json";
import type { SchemaElement } from "hyparquet-writer";
import { parquetErrors } from "./errors.ts";
import { type Addition, Misfit, StructField } from "./field.ts";
import { type Fields, type FieldType, typeName, uniteFields } from "./field-type.ts";
import { JSON_TYPE, shapeIn } from "./shape.ts";

/** A row as the Parquet library takes it. */
export type ConvertedRow = Readonly<Record<string, unknown>>;

/** The columns of one file. */
export type Columns = readonly {
  readonly name: string;
  /** The column and its descendants, depth first. */
  readonly elements: readonly SchemaElement[];
}[];

/**
 * Parses the payload of one row.
 * @throws A `permanent` error unless it is a JSON object without duplicate keys.
 */
export function parseRow(payload: Uint8Array): JsonObject {
  let row: JsonValue;
  try {
    row = parseJson(payload, { duplicateKeys: "reject" });
  } catch (cause) {
    throw parquetErrors.INVALID_ROW({ reason: "it is not valid JSON" }, { cause });
  }
  if (!isJsonObject(row)) throw parquetErrors.INVALID_ROW({ reason: "it is not a JSON object" });
  return row;
}

/**
 * The schema of the files of one output. A field is pending from its first value until the next `fix`, and its type widens to
 * fit every value. Afterward it is fixed, like a declared or stored field: its type never changes, and `add` rejects a row
 * that does not fit. So every added row fits the columns of every later `fix`. Fields are never removed or reordered.
 */
export class RowSchema {
  /** Increases when the next `fix` may have more fields. A file takes only rows that were added up to its version. */
  version = 0;
  private readonly root = new StructField("", "");
  private readonly declared: Fields;
  /** The names of the columns in order, and until the next `fix` also candidates. */
  private order = new Set<string>();
  private hasFixed = false;
  private readonly described = new WeakSet<Fields>();

  /**
   * @param declared Fields whose values are converted, such as strings to timestamps.
   * @param stored The fields of earlier files.
   * @throws A `TypeConflict` between `stored` and `declared`.
   */
  constructor(declared: Fields = new Map(), stored: Fields = new Map()) {
    this.declared = declared;
    uniteFields(stored, declared);
    this.adopt(stored);
    this.root.extend({ kind: "struct", fields: declared }, true);
  }

  /** The number of top-level fields. */
  get width(): number {
    return this.root.fields.size + this.root.pending.size;
  }

  /** Adds the input's columns, which keep their type if it is not fixed yet and all of their values fit. */
  describe(source: Fields): void {
    if (this.described.has(source)) return;
    this.described.add(source);
    for (const [name, type] of source) {
      this.order.add(name);
      if (this.root.fields.has(name)) continue;
      shapeIn(this.root.pending, name).describe(type);
      if (type.kind !== "null") this.version++;
    }
  }

  /**
   * Validates a row and adds its new fields.
   * @param source The types that the input describes for this row.
   * @returns The converted row, or `undefined` if it has a pending field. Pass it to `convert` after `fix` then.
   * @throws A `permanent` error that names the field that does not fit. The schema is then unchanged.
   */
  add(row: JsonObject, source?: FieldType & { kind: "struct" }): ConvertedRow | undefined {
    if (source && !this.described.has(source.fields)) {
      // A description may have only some columns, and a row only its key.
      if ([...source.fields.keys()].every((name) => row.has(name))) for (const name of row.keys()) this.order.add(name);
      this.describe(source.fields);
    }
    const additions: Addition[] = [];
    const converted = this.convertRow(row, source, additions);
    if (!this.hasFixed) for (const name of row.keys()) this.order.add(name);
    let isPending = false;
    for (const { struct, name, value } of additions) {
      shapeIn(struct.pending, name).add(value, 0);
      isPending ||= value !== null;
    }
    if (!isPending) return converted;
    this.version++;
    return undefined;
  }

  /** Converts a row that was added before the last `fix`. */
  convert(row: JsonObject): ConvertedRow {
    return this.convertRow(row, undefined, undefined);
  }

  /**
   * Fixes the types of the pending fields, and returns all columns.
   * @param isFinal No rows follow. Otherwise types leave room for later values, and a field that was only null is omitted.
   */
  fix(isFinal = false): Columns {
    const { root } = this;
    const shapes = [...root.pending.values()];
    // A file needs a column.
    if (!isFinal && root.fields.size === 0 && shapes.every((shape) => !shape.type(false)))
      for (const shape of shapes) shape.describe(JSON_TYPE);
    root.fix(isFinal);
    this.hasFixed = true;
    this.order = new Set([...this.order, ...root.fields.keys()].filter((name) => root.fields.has(name)));
    return Array.from(this.order, (name) => ({ name, elements: root.fields.get(name)!.elements(name) }));
  }

  /**
   * Fixes the pending fields, adds those that another writer has fixed, and returns all of them, starting with `stored`.
   * @throws A `TypeConflict`, if both have fixed a field differently.
   */
  unite(stored: Fields): Fields {
    const columns = this.fix();
    const own = new Map(columns.map(({ name }) => [name, this.root.fields.get(name)!.type()]));
    const united = uniteFields(stored, own);
    const before = this.root.elements("").length;
    this.adopt(stored);
    if (this.root.elements("").length > before) this.version++;
    return united;
  }

  private adopt(fields: Fields): void {
    this.root.extend({ kind: "struct", fields }, false);
    for (const name of fields.keys()) this.order.add(name);
  }

  private convertRow(row: JsonObject, source: FieldType | undefined, additions: Addition[] | undefined): ConvertedRow {
    try {
      return this.root.convert(row, source, additions);
    } catch (error) {
      if (!(error instanceof Misfit)) throw error;
      const { field, message } = error;
      if (field === this.root) throw parquetErrors.INVALID_ROW({ reason: message });
      const reason = `the field "${field.path}" does not fit its type ${typeName(field.type())}: ${message}`;
      const hint = this.declared.has(field.path.replace(/[.[].*/s, ""))
        ? "correct the value with the transform middleware, or declare another type in schema and write to a new location"
        : "earlier files have that type; convert or rename the field with the transform middleware, or write to a new location and declare a wider type in schema. Tables that differ need a location each, such as ${metadata:mqb.change.table}";
      throw parquetErrors.INVALID_ROW({ reason }, { hint });
    }
  }
}
