import { JsonNumber, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import type { HttpClient } from "@mqb/net/http-client";
import { batchOf, type ConnectorContext, errors, hasTokens, kindOf, type MessageBatch } from "@mqb/sdk";
import {
  type CellTypes,
  type ColumnType,
  INFERRED_TYPES,
  InferredType,
  parseRowObject,
  type TableDescription,
  toRfc3339,
  valueFitsInferred,
} from "@mqb/sdk/tables";
import { cellTypesOf, declareTypedCells, describeMisfit, storedKindOf, warnOfMisfit } from "@mqb/sdk/unstable";
import type { Api, Product } from "./api.ts";
import { readCellTarget } from "./cell-target.ts";
import type { At } from "./change.ts";
import type { Render } from "./templates.ts";
import { isMachineNumber } from "./values.ts";

/** The header of a CSV file for Meilisearch. */
const TYPED_NAME = /^(.+):(number|boolean|string)$/;
const NUMBER = /^([+-]?)0*((?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?)$/i;
const { DOUBLE } = INFERRED_TYPES;

type Context = ConnectorContext<Api, HttpClient>;

/** Implements `infer_types`: gives the cells of CSV rows the types that their headers declare or their values have. */
export class Cells {
  private readonly types: CellTypes;
  private readonly product: Product;
  private readonly context: Context;
  private readonly indexOf: Render;

  constructor(product: Product, context: Context, indexOf: Render) {
    this.types = cellTypesOf(context);
    this.product = product;
    this.context = context;
    this.indexOf = indexOf;

    const { template } = product.index;
    declareTypedCells(context, async () => {
      if (hasTokens(template)) return undefined;
      const { keys, storedType } = await readCellTarget(context, indexOf(batchOf([]), 0), new Map(), context.signal);
      return (field) => storedKindOf(storedType(field)) ?? (keys.includes(field) ? "new key" : undefined);
    });
  }

  /**
   * Returns a batch with the same positions, the types of each row, and the errors of the invalid rows.
   * @throws `INVALID_CONFIG` if a cell contradicts the type of its column, because an index cannot be widened.
   */
  async convert(
    batch: MessageBatch,
    table: TableDescription,
    signal: AbortSignal,
  ): Promise<{ batch: MessageBatch; types: (CellTypes | undefined)[]; rejected: Map<number, Error> }> {
    await this.types.prepare(this.context, batch);

    const rejected = new Map<number, Error>();
    const types: (CellTypes | undefined)[] = [];
    const messages = Array.from(batch);
    for (const [index, message] of messages.entries()) {
      const row = parseRowObject(message.payload);
      if (!row) continue;

      try {
        const name = this.indexOf(...this.withFieldNames(row, [batch, index]));
        const cells = await this.types.forTarget(name, () => readCellTarget(this.context, name, row, signal));
        types[index] = cells;
        messages[index] = message.with({ payload: writeJson(this.typed(row, table, cells, [batch, index])) });
      } catch (error) {
        if (kindOf(error, "config") !== "permanent") throw error;
        rejected.set(index, error as Error);
      }
    }

    const converted = batchOf(messages);
    if (batch.locate) converted.locate = batch.locate.bind(batch);
    return { batch: converted, types, rejected };
  }

  /** The template of the index names the column `year:number` as `year`. */
  private withFieldNames(row: JsonObject, at: At): At {
    if (this.product.name !== "meilisearch" || !hasTokens(this.product.index.template)) return at;

    const [batch, index] = at;
    const renamed = Array.from(row, ([header, cell]) => [header.replace(TYPED_NAME, "$1"), cell] as const);
    return [batchOf([batch.at(index).with({ payload: writeJson(new Map([...renamed, ...row])) })]), 0];
  }

  /** Gives the cells without a declared type the forms of described columns. */
  private inferred(row: JsonObject, table: TableDescription, types: CellTypes, [batch, index]: At): JsonObject {
    const { name: product, target, keepsDigits } = this.product;
    const stop = (field: string, type: ColumnType, cell: string): never => {
      const { reason, hint } = describeMisfit({ batch, index, field, type, cell });
      throw errors.INVALID_CONFIG({ target, reason }, { hint: `${hint}, and copy into a new index` });
    };
    const onMisfit = (field: string, type: ColumnType, cell: string): void => {
      // Any other integer column takes a fraction as a number.
      const isFractionKey = type.kind === "integer" && cell.includes(".") && valueFitsInferred(DOUBLE, "cells", cell);
      if (isFractionKey) warnOfMisfit(this.context, { batch, index, field, type, cell });
      else stop(field, type, cell);
    };
    const typedHeaders = product === "meilisearch" ? [...row.keys()].filter((name) => TYPED_NAME.test(name)) : [];
    const declared = [...table.columns, ...typedHeaders.map((name) => ({ name }))];

    // Meilisearch's parser can change the last digit of a number that has more than 15.
    const misreadsDoubles = product === "meilisearch";

    const converted = new Map(types.convert(row, declared, onMisfit));
    for (const [field, value] of converted) {
      const type = types.typeOf(field, value);
      if (!type || declared.some(({ name }) => name === field)) continue;

      if (type.kind === "timestamp" && typeof value === "string") converted.set(field, toRfc3339(value));
      if (!(value instanceof JsonNumber)) continue;

      // The server would round long numbers, so a column that is known to have them remains text.
      const isLongDecimal = type.kind === "decimal" && !types.fitsDouble(field);
      if (isLongDecimal || (misreadsDoubles && type.kind === "float")) {
        converted.set(field, value.text);
      } else if (keepsDigits) {
        // The document would keep the digits, but a search would use the nearest double.
        if (types.fitsDouble(field) && !valueFitsInferred(DOUBLE, "cells", value)) stop(field, DOUBLE, value.text);
      } else if (!isMachineNumber(value) || (misreadsDoubles && needsDouble(value))) {
        stop(field, type, value.text);
      }
    }
    return converted;
  }

  private typed(row: JsonObject, table: TableDescription, types: CellTypes, at: At): JsonObject {
    const inferred = this.inferred(row, table, types, at);
    if (this.product.name !== "meilisearch") return inferred;
    return new Map(
      Array.from(inferred, ([header, value]) => {
        const [, name, type] = TYPED_NAME.exec(header) ?? [];
        return name === undefined || row.has(name)
          ? [header, value]
          : [name, this.declared(row.get(header)!, header, type!)];
      }),
    );
  }

  private declared(cell: JsonValue, header: string, type: string): JsonValue {
    if (typeof cell !== "string" || type === "string") return cell;
    const text = cell.trim();
    if (text === "") return null;
    if (type === "boolean" && /^(?:true|false)$/i.test(text)) return /^true$/i.test(text);
    const [, sign, digits] = NUMBER.exec(text.replace(/(?<=^[+-]?)\./, "0.")) ?? [];
    if (type === "number" && digits) return new JsonNumber(sign === "-" ? `-${digits}` : digits);
    throw errors.REJECTED({
      target: this.product.target,
      reason: `the column "${header}" has a value that is not a ${type}`,
    });
  }
}

function needsDouble(number: JsonNumber): boolean {
  const inferred = new InferredType("text");
  inferred.addValue(number);
  return inferred.type.kind === "float";
}
