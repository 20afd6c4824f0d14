import {
  FieldKind,
  isJsonObject,
  isLimitError,
  JsonIndex,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  NO_NODE,
  type ParseOptions,
  parseJson,
  ROOT_NODE,
  writeJson,
} from "@mqb/json";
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
import { ACCEPTED_ROW } from "./nodes.ts";
import type { Origin } from "./scalar.ts";
import { isMemberName, JSON_TYPE, shapeIn } from "./shape.ts";

/** The JSON column for the values that do not fit the types of earlier files. */
export const RESCUE_COLUMN = "_mqb_rescued";

/** DuckDB and Spark ignore the case of column names. */
const RESERVED = /^_+mqb_rescued$/i;
const UNDERSCORE = 0x5f;
const UNIQUE_KEYS: ParseOptions = { duplicateKeys: "reject" };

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
  /** The keys of the payload that the schema ignores. */
  readonly omitted: readonly string[];
}

/** For a schema that several files share. */
interface FolderOptions {
  /** The fields of earlier files. */
  readonly stored: Fields;
  readonly onRescue: NonNullable<Owner["onRescue"]>;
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
  /** The declared fields that no row had yet. */
  private readonly unseen: Set<string>;
  /** The row that is being added. */
  private readonly row = new JsonIndex();

  /**
   * @param declared Fields whose values are converted, such as strings to timestamps, or else rejected.
   * @throws A `TypeConflict` between the stored and the declared fields.
   */
  constructor(declared: Fields = new Map(), folder?: FolderOptions) {
    this.declared = declared;
    this.unseen = new Set(declared.keys());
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
   * @returns The row to write, which is `payload` itself unless a field was rescued or renamed.
   * @throws A `permanent` error if it is not a JSON object without duplicate keys, or one that names the declared field that
   * does not fit. The row then changes no type.
   */
  add(payload: Uint8Array, origin: RowOrigin): Uint8Array {
    this.read(payload);
    if (this.onRescue && this.hasReservedKey()) return this.addParsed(this.row.value(ROOT_NODE) as JsonObject, origin);
    return this.addRow(origin) ?? payload;
  }

  /**
   * Parses a row that has to be changed before `addParsed`.
   * @throws A `permanent` error unless it is a JSON object without duplicate keys.
   */
  parse(payload: Uint8Array): JsonObject {
    this.read(payload);
    return this.row.value(ROOT_NODE) as JsonObject;
  }

  /** Like `add`, for a changed result of `parse`. */
  addParsed(row: JsonObject, origin: RowOrigin): Uint8Array {
    const payload = writeJson(this.onRescue ? avoidRescueColumn(row) : row);
    this.row.read(payload, 0, payload.length, ACCEPTED_ROW);
    return this.addRow(origin) ?? payload;
  }

  /**
   * In a folder, stores a value in the rescue column, in addition to what the row has at that path.
   * @param payload The result of `add`.
   */
  rescue(payload: Uint8Array, path: readonly string[], value: JsonValue, reason: string): Uint8Array {
    this.onRescue?.(path.join("."), reason);
    this.addRescueColumn();
    return writeJson(withValueAt(parseJson(payload, ACCEPTED_ROW), [RESCUE_COLUMN, ...path], value));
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

  private read(payload: Uint8Array): void {
    try {
      this.row.read(payload, 0, payload.length, UNIQUE_KEYS);
    } catch (cause) {
      if (isLimitError(cause)) throw cause;
      throw parquetErrors.INVALID_ROW({ reason: "it is not valid JSON" }, { cause });
    }
    if (this.row.kind(ROOT_NODE) !== FieldKind.object)
      throw parquetErrors.INVALID_ROW({ reason: "it is not a JSON object" });
  }

  private hasReservedKey(): boolean {
    const { row } = this;
    for (let member = row.first(ROOT_NODE); member !== NO_NODE; member = row.next(member)) {
      const mayBeReserved = row.bytes[row.keyStart(member) + 1] === UNDERSCORE || !row.hasPlainKey(member);
      if (mayBeReserved && RESERVED.test(row.key(member))) return true;
    }
    return false;
  }

  /** Returns the row to write instead, if a value was rescued. */
  private addRow(origin: RowOrigin): Uint8Array | undefined {
    const { root, row } = this;
    const { columns } = origin;
    if (!this.described.has(columns)) {
      // A description may have only some columns, and a row only its key.
      if ([...columns.keys()].every((name) => row.member(ROOT_NODE, name) !== NO_NODE))
        this.addToOrder(row.keys(ROOT_NODE));
      this.describe(columns);
      for (const [name, type] of origin.fallbacks ?? []) this.fallbacks.set(name, type);
    }
    this.check(origin);

    const { width } = root;
    const split = root.addMembers(row, ROOT_NODE, origin, origin.omitted);
    const mayHaveNewKey = root.width > width || this.unseen.size > 0;
    if (!this.hasFixed && mayHaveNewKey) this.addToOrder(split?.kept.keys() ?? row.keys(ROOT_NODE));
    if (!split) return undefined;

    this.addRescueColumn();
    return writeJson(split.kept.set(RESCUE_COLUMN, split.rescued));
  }

  private addToOrder(names: Iterable<string>): void {
    for (const name of names) {
      this.order.add(name);
      this.unseen.delete(name);
    }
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

  private check(origin: RowOrigin): void {
    if (this.declared.size === 0 && !this.root.mayRefuseKey(this.row, ROOT_NODE)) return;

    try {
      this.root.checkMembers(this.row, ROOT_NODE, origin, origin.omitted);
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
