import type { ColumnType, MessageBatch, OpenContext } from "@mqb/core/plugin";
import { type JsonObject, type JsonValue, peekObject } from "@mqb/json";
import { INFERRED_TYPES, InferredType, toInferredValue, valueFitsInferred } from "./inferred-type.ts";
import { inferFields, MAX_FIELDS, readPrefix } from "./prefix.ts";
import type { StoredType } from "./stored-type.ts";

const { BOOLEAN, DATE, INSTANT, INTEGER, LOCAL_TIME, STRING } = INFERRED_TYPES;
/** Payloads can choose the target. An evicted one is inspected again. */
const MAX_TARGETS = 1000;

/** What a collection or an index requires of the cells that are written to it. */
export interface CellTarget {
  /** The columns that give a document's id. */
  readonly keys: readonly string[];
  /** Returns `undefined` if the field is new or its type is unknown. */
  storedType(field: string): StoredType | undefined;
}

interface Column {
  readonly type: ColumnType;
  readonly fitsDouble: boolean;
  readonly isKey?: boolean;
  /** The target has dates, but the prefix does not tell in which form the cells have them. */
  readonly takesAnyDate?: boolean;
}

/**
 * Types the cells of CSV rows for a sink that stores documents. Stored documents cannot be widened, so a column keeps the
 * type of its prefix, and equal cells get equal values. Keep the instance in the session, so that this holds after a reconnect.
 */
export class CellTypes {
  private readonly columns = new Map<string, Column>();
  private readonly targets = new Map<string, CellTypes>();

  /** Call it for each batch before `convert`. It infers the columns that are new, as in the first batch or the next file. */
  async prepare(context: Pick<OpenContext, "tables">, batch: MessageBatch): Promise<void> {
    if (batch.length === 0 || this.columns.size >= MAX_FIELDS) return;
    const fields = [0, batch.length - 1].flatMap((index) => [...(peekObject(batch.payload(index))?.keys() ?? [])]);
    if (fields.every((name) => this.columns.has(name))) return;

    for (const [name, { type, fitsDouble }] of inferFields(await readPrefix(context, batch), "cells")) {
      if (!this.columns.has(name)) this.columns.set(name, { type, fitsDouble });
    }
  }

  /**
   * Returns the types for one collection or index, after `prepare`. A stored type overrides the inferred one, so that equal
   * cells also get equal values in different runs.
   * @param inspect Called if the target or a column is new.
   */
  async forTarget(name: string, inspect: () => Promise<CellTarget>): Promise<CellTypes> {
    let types = this.targets.get(name);
    if (!types) {
      if (this.targets.size >= MAX_TARGETS) this.targets.clear();
      types = new CellTypes();
      this.targets.set(name, types);
    }
    if (types.columns.size === this.columns.size) return types;

    const target = await inspect();
    for (const [field, inferred] of this.columns) {
      if (types.columns.has(field)) continue;
      const stored = target.storedType(field);
      const column = stored ? asStored(inferred, stored) : inferred;
      types.columns.set(field, target.keys.includes(field) ? asKey(column, stored !== undefined) : column);
    }
    return types;
  }

  /** @param value Selects between a date and a timestamp in a column that takes both. */
  typeOf(field: string, value?: JsonValue): ColumnType | undefined {
    const column = this.columns.get(field);
    if (!column?.takesAnyDate || value === undefined) return column?.type;
    return [DATE, LOCAL_TIME].find((type) => valueFitsInferred(type, "cells", value)) ?? column.type;
  }

  /** Whether a double keeps all numbers that the column's type was inferred from. */
  fitsDouble(field: string): boolean {
    return this.columns.get(field)?.fitsDouble === true;
  }

  /**
   * Returns the row with numbers, booleans and nulls. Times remain strings. A numeric column takes any number, unless it is a key.
   * @param described The fields that already have a type.
   * @param onMisfit Called for a cell of another type. Unless it throws, the cell remains a string.
   */
  convert(
    row: JsonObject,
    described: readonly { readonly name: string }[],
    onMisfit: (field: string, type: ColumnType, cell: string) => void,
  ): JsonObject {
    const converted = new Map(row);
    for (const [field, cell] of row) {
      const type = this.typeOf(field, cell);
      if (typeof cell !== "string" || !type || type.kind === "string") continue;
      if (described.some(({ name }) => name === field)) continue;

      const value = convertCell(type, cell, this.columns.get(field)?.isKey === true);
      if (value === undefined) onMisfit(field, type, cell);
      else converted.set(field, value);
    }
    return converted;
  }
}

function asStored(inferred: Column, stored: StoredType): Column {
  const { kind } = inferred.type;
  // Any other scale is reached by widening. Without one, a cell such as `12E3` remains an identifier.
  const scale = kind === "decimal" || kind === "float" ? 1 : 0;

  switch (stored) {
    case "string":
      return { type: STRING, fitsDouble: false };
    case "boolean":
      return { type: BOOLEAN, fitsDouble: false };
    case "date":
      return kind === "date" || kind === "timestamp"
        ? inferred
        : { type: INSTANT, fitsDouble: false, takesAnyDate: true };
    case "integer":
    case "long":
      return { type: INTEGER, fitsDouble: stored === "integer" };
    case "double":
      return { type: { kind: "decimal", precision: 15, scale }, fitsDouble: true };
    case "decimal":
      return { type: { kind: "decimal", precision: 38, scale }, fitsDouble: false };
  }
}

/** As numbers, the keys `1.1` and `1.10` would be one. Only an integer has a single spelling. */
function asKey(column: Column, isStored: boolean): Column {
  const { kind } = column.type;
  if (kind !== "decimal" && kind !== "float") return { ...column, isKey: true };
  return { ...column, type: isStored ? INTEGER : STRING, isKey: true };
}

function convertCell(type: ColumnType, cell: string, isKey: boolean): JsonValue | undefined {
  if (valueFitsInferred(type, "cells", cell)) return toInferredValue(type, cell);
  if (isKey) return undefined;

  const widened = InferredType.of(type, "cells");
  widened.addValue(cell);
  return widened.type.kind === "string" ? undefined : toInferredValue(widened.type, cell);
}
