import type { ColumnType, MessageBatch, OpenContext } from "@mqb/core/plugin";
import type { JsonObject, JsonValue } from "@mqb/json";
import { parseRowObject } from "../sink/document-key.ts";
import { InferredType, toInferredValue, valueFitsInferred } from "./inferred-type.ts";
import { inferFields, MAX_FIELDS, readPrefix } from "./prefix.ts";

/**
 * Types the cells of CSV rows for a sink that stores documents. Stored documents cannot be widened, so a column keeps the
 * type of its prefix, and equal cells get equal values. Keep the instance in the session, so that this holds after a reconnect.
 */
export class CellTypes {
  private readonly types = new Map<string, ColumnType>();
  private readonly doubles = new Set<string>();

  /** Call it for each batch before `convert`. It infers the columns that are new, as in the first batch or the next file. */
  async prepare(context: Pick<OpenContext, "peekInput">, batch: MessageBatch): Promise<void> {
    if (batch.length === 0 || this.types.size >= MAX_FIELDS) return;
    const fields = [0, batch.length - 1].flatMap((index) => [...(parseRowObject(batch.payload(index))?.keys() ?? [])]);
    if (fields.every((name) => this.types.has(name))) return;

    for (const [name, { type, fitsDouble }] of inferFields(await readPrefix(context, batch), "cells")) {
      if (this.types.has(name)) continue;
      this.types.set(name, type);
      if (fitsDouble) this.doubles.add(name);
    }
  }

  typeOf(field: string): ColumnType | undefined {
    return this.types.get(field);
  }

  /** Whether a double keeps all numbers that the column's type was inferred from. */
  fitsDouble(field: string): boolean {
    return this.doubles.has(field);
  }

  /**
   * Returns the row with numbers, booleans and nulls. Times remain strings. A numeric column takes any number.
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
      const type = this.types.get(field);
      if (typeof cell !== "string" || !type || type.kind === "string") continue;
      if (described.some(({ name }) => name === field)) continue;

      const value = convertCell(type, cell);
      if (value === undefined) onMisfit(field, type, cell);
      else converted.set(field, value);
    }
    return converted;
  }
}

function convertCell(type: ColumnType, cell: string): JsonValue | undefined {
  if (valueFitsInferred(type, "cells", cell)) return toInferredValue(type, cell);

  const widened = InferredType.of(type, "cells");
  widened.addValue(cell);
  return widened.type.kind === "string" ? undefined : toInferredValue(widened.type, cell);
}
