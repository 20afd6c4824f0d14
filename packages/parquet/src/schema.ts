import { isJsonObject, isLimitError, JsonNumber, type JsonObject, type JsonValue, parseJson } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import { unixTimeHint } from "@mqb/sdk/tables";
import { parquetErrors } from "./errors.ts";
import { Misfit, type Owner, StructField } from "./field.ts";
import {
  checkDeclaration,
  type Fields,
  type FieldType,
  formatFields,
  typeName,
  uniteFields,
  widerType,
} from "./field-type.ts";
import { FlatRows } from "./flat-rows.ts";
import type { Origin } from "./scalar.ts";
import { isMemberName, JSON_TYPE, shapeIn } from "./shape.ts";

/** The JSON column for the values that do not fit the types of earlier files. */
export const RESCUE_COLUMN = "_mqb_rescued";

/** DuckDB and Spark ignore the case of column names. */
const RESERVED = /^_+mqb_rescued$/i;

/** Gives a field one more leading underscore if it has the name of the rescue column, or of such a renamed field. */
export function avoidRescueColumn<T>(fields: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
  for (const key of fields.keys())
    if (RESERVED.test(key))
      return new Map(Array.from(fields, ([name, value]) => [RESERVED.test(name) ? `_${name}` : name, value]));
  return fields;
}

/** What the input says about its rows. Pass the same object for all rows of a table. */
export interface RowOrigin extends Origin {
  /** The columns that the file gets even if no row has them. */
  readonly columns: Fields;
  /** For `columns` without a type: the one that each gets if all its values are null, instead of being omitted. */
  readonly fallbacks?: Fields;
  /** The keys of the payload that are not stored. */
  readonly omitted: readonly string[];
}

/** For a schema that several files share. */
interface FolderOptions {
  /** The fields of earlier files. */
  readonly stored: Fields;
  readonly onRescue: NonNullable<Owner["onRescue"]>;
}

/**
 * Parses the payload of one row.
 * @throws A `permanent` error unless it is a JSON object without duplicate keys.
 */
export function parseRow(payload: Uint8Array): JsonObject {
  let row: JsonValue;
  try {
    row = parseJson(payload, { duplicateKeys: "reject" });
  } catch (cause) {
    if (isLimitError(cause)) throw cause;
    throw parquetErrors.INVALID_ROW({ reason: "it is not valid JSON" }, { cause });
  }
  if (!isJsonObject(row)) throw parquetErrors.INVALID_ROW({ reason: "it is not a JSON object" });
  return row;
}

/**
 * The schema of the files of one output. A field is pending from its first value until the next `fix`, and its type widens to
 * fit every value. A single file calls `fix` once, after its last row. In a folder, rows follow: a fixed number can still
 * widen, and any other misfit is moved to the rescue column. So every added row fits the columns of every later `fix`.
 * Fields are never removed or reordered.
 */
export class RowSchema implements Owner {
  /** Increases when the next `fix` may return other columns. A file takes only rows that were added up to its version. */
  version = 0;
  readonly onRescue: Owner["onRescue"];
  private readonly root: StructField = new StructField("", "", this);
  private readonly declared: Fields;
  /** The names of the columns in order, and until the next `fix` also candidates. */
  private order = new Set<string>();
  private hasFixed = false;
  private readonly described = new WeakSet<Fields>();
  private readonly fallbacks = new Map<string, FieldType>();
  private flatRows: FlatRows | undefined;
  /** The batch for which `flatRows` was compiled. */
  private compiledFor: MessageBatch | undefined;

  /**
   * @param declared Fields whose values are converted, such as strings to timestamps, or else rejected.
   * @throws A `TypeConflict` between the stored and the declared fields.
   */
  constructor(declared: Fields = new Map(), folder?: FolderOptions) {
    this.declared = declared;
    this.onRescue = folder?.onRescue;
    if (folder) this.adopt(folder.stored);
    this.root.extend({ kind: "struct", fields: declared }, true);
  }

  /** The number of top-level fields. */
  get width(): number {
    return this.root.width;
  }

  /** Adds the input's columns, which keep their type if it is not fixed yet and all of their values fit. */
  describe(columns: Fields): void {
    if (this.described.has(columns)) return;
    this.described.add(columns);
    for (const [name, type] of columns) {
      if (this.onRescue && !isMemberName(name)) continue;
      this.order.add(name);
      if (this.root.fields.has(name)) continue;
      shapeIn(this.root.pending, name).describe(type);
      if (type.kind !== "null") this.version++;
    }
  }

  /**
   * Adapts the schema to a row.
   * @param row In a folder, the result of `avoidRescueColumn`.
   * @returns The row to write, which is `row` itself unless a value was rescued.
   * @throws A `permanent` error that names the declared field that does not fit. The row then changes no type.
   */
  add(row: JsonObject, origin: RowOrigin): JsonObject {
    const { root } = this;
    const { columns } = origin;
    if (!this.described.has(columns)) {
      // A description may have only some columns, and a row only its key.
      if ([...columns.keys()].every((name) => row.has(name))) for (const name of row.keys()) this.order.add(name);
      this.describe(columns);
      for (const [name, type] of origin.fallbacks ?? []) this.fallbacks.set(name, type);
    }
    this.check(row, origin);

    const split = root.addMembers(row, origin);
    if (!this.hasFixed) for (const name of (split?.kept ?? row).keys()) this.order.add(name);
    if (!split) return row;

    this.addRescueColumn();
    return split.kept.set(RESCUE_COLUMN, split.rescued);
  }

  /**
   * In a folder, stores a value in the rescue column, in addition to what the row has at that path.
   * @param row The result of `add`.
   */
  rescue(row: JsonObject, path: readonly string[], value: JsonValue, reason: string): JsonObject {
    this.onRescue?.(path.join("."), reason);
    this.addRescueColumn();
    return new Map(row).set(RESCUE_COLUMN, withValueAt(row.get(RESCUE_COLUMN) ?? null, path, value));
  }

  /** A faster `add` for a payload that can be written as it is. If it returns `false`, parse the row and call `add`. */
  addFlat(batch: MessageBatch, index: number, origin: RowOrigin): boolean {
    const { root } = this;
    if (!this.described.has(origin.columns)) return false;

    const isCurrent = this.flatRows?.origin === origin && this.flatRows.width === root.width;
    // Each new finder scans the whole batch, so rows that keep adding columns must not cause one each.
    if (!isCurrent && this.compiledFor !== batch) {
      const names = [...root.fields.keys(), ...root.pending.keys()];
      const stored = names.filter((name) => !RESERVED.test(name) && !origin.omitted.includes(name));
      // If earlier files have a column for an omitted key, the key has to be removed from the payload.
      const ignored = origin.omitted.filter((name) => !root.fields.has(name));
      this.flatRows = new FlatRows(root, this, origin, stored, ignored);
      this.compiledFor = batch;
    }
    return this.flatRows?.origin === origin && this.flatRows.add(batch, index);
  }

  /**
   * Fixes the types of the pending fields, and returns all columns.
   * @param isFinal No rows follow. Otherwise types leave room for later values, and a field that was only null is omitted.
   */
  fix(isFinal = false): Fields {
    const { root } = this;
    for (const [name, type] of this.fallbacks) {
      const shape = root.pending.get(name);
      if (shape && !shape.type(false)) shape.describe(type);
    }

    const shapes = [...root.pending.values()];
    // A file needs a column.
    if (!isFinal && root.fields.size === 0 && shapes.every((shape) => !shape.type(false)))
      for (const shape of shapes) shape.describe(JSON_TYPE);
    if (shapes.length > 0) this.flatRows = undefined;

    root.fix(isFinal);
    this.hasFixed = true;
    this.order = new Set([...this.order, ...root.fields.keys()].filter((name) => root.fields.has(name)));
    return new Map(Array.from(this.order, (name) => [name, root.fields.get(name)!.type()]));
  }

  /**
   * Fixes the pending fields, takes over what another writer has added or widened, and returns all fields, starting with
   * `stored`.
   * @throws A `TypeConflict`, if no type holds the values of both.
   */
  unite(stored: Fields): Fields {
    const own = this.fix();
    const united = uniteFields(stored, own, widerType);
    this.adopt(stored);
    if (formatFields(this.fix()) !== formatFields(own)) this.version++;
    return united;
  }

  private addRescueColumn(): void {
    if (this.root.fields.has(RESCUE_COLUMN)) return;
    this.root.extend({ kind: "struct", fields: new Map([[RESCUE_COLUMN, JSON_TYPE]]) }, false);
    this.version++;
  }

  private adopt(fields: Fields): void {
    checkDeclaration(fields, this.declared);
    this.root.extend({ kind: "struct", fields }, false);
    for (const name of fields.keys()) this.order.add(name);
  }

  private check(row: JsonObject, origin: Origin): void {
    try {
      this.root.check(row, origin);
    } catch (error) {
      if (!(error instanceof Misfit)) throw error;
      const { field, message, value } = error;
      if (field === this.root) throw parquetErrors.INVALID_ROW({ reason: message });
      const reason = `the field "${field.path}" does not fit its type ${typeName(field.type())}: ${message}`;
      const hint =
        value instanceof JsonNumber && field.type().kind === "timestamp"
          ? unixTimeHint(field.path.replaceAll("[]", "[*]"), value.text)
          : "correct the value with the transform middleware, or remove the field from schema";
      throw parquetErrors.INVALID_ROW({ reason }, { hint });
    }
  }
}

function withValueAt(parent: JsonValue, [name, ...rest]: readonly string[], value: JsonValue): JsonValue {
  if (name === undefined) return value;
  const members = new Map(isJsonObject(parent) ? parent : []);
  return members.set(name, withValueAt(members.get(name) ?? null, rest, value));
}
