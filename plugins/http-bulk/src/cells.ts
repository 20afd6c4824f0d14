import { JsonNumber, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import { batchOf, errors, kindOf, type MessageBatch, type OpenContext } from "@mqb/sdk";
import {
  type CellTypes,
  type ColumnType,
  InferredType,
  parseRowObject,
  type TableDescription,
  toRfc3339,
} from "@mqb/sdk/tables";
import { cellTypesOf, describeMisfit } from "@mqb/sdk/unstable";
import type { Product } from "./api.ts";
import type { At } from "./change.ts";
import { isMachineNumber } from "./values.ts";

/** The header of a CSV file for Meilisearch. */
const TYPED_NAME = /^(.+):(number|boolean|string)$/;
const NUMBER = /^([+-]?)0*(\d+(?:\.\d+)?(?:e[+-]?\d+)?)$/i;

type Context = Pick<OpenContext, "peekInput" | "session">;

/** Implements `infer_types`: gives the cells of CSV rows the types that their headers declare or their values have. */
export class Cells {
  readonly types: CellTypes;
  private readonly product: Product;
  private readonly context: Context;

  constructor(product: Product, context: Context) {
    this.types = cellTypesOf(context);
    this.product = product;
    this.context = context;
  }

  /**
   * Returns a batch with the same positions, and the errors of the rows that contradict their headers.
   * @throws `INVALID_CONFIG` if a cell contradicts an inferred type, because an index cannot be widened.
   */
  async convert(
    batch: MessageBatch,
    table: TableDescription,
  ): Promise<{ batch: MessageBatch; rejected: Map<number, Error> }> {
    await this.types.prepare(this.context, batch);

    const rejected = new Map<number, Error>();
    const messages = Array.from(batch, (message, index) => {
      const row = parseRowObject(message.payload);
      try {
        return row ? message.with({ payload: writeJson(this.typed(row, table, [batch, index])) }) : message;
      } catch (error) {
        if (kindOf(error, "config") !== "permanent") throw error;
        rejected.set(index, error as Error);
        return message;
      }
    });

    const converted = batchOf(messages);
    if (batch.locate) converted.locate = batch.locate.bind(batch);
    return { batch: converted, rejected };
  }

  /** Gives the cells without a declared type the forms of described columns. */
  private inferred(row: JsonObject, table: TableDescription, [batch, index]: At): JsonObject {
    const { name: product, target, keepsDigits } = this.product;
    const stop = (field: string, type: ColumnType, cell: string): never => {
      const { reason, hint } = describeMisfit({ batch, index, field, type, cell });
      throw errors.INVALID_CONFIG({ target, reason }, { hint: `${hint}, and copy into a new index` });
    };
    const typedHeaders = product === "meilisearch" ? [...row.keys()].filter((name) => TYPED_NAME.test(name)) : [];
    const declared = [...table.columns, ...typedHeaders.map((name) => ({ name }))];

    // Meilisearch's parser can change the last digit of a number that has more than 15.
    const misreadsDoubles = product === "meilisearch";

    const converted = new Map(this.types.convert(row, declared, stop));
    for (const [field, value] of converted) {
      const type = this.types.typeOf(field);
      if (!type || declared.some(({ name }) => name === field)) continue;

      if (type.kind === "timestamp" && typeof value === "string") converted.set(field, toRfc3339(value));
      if (keepsDigits || !(value instanceof JsonNumber)) continue;

      // The server would round long numbers, so a column that is known to have them remains text.
      const isLongDecimal = type.kind === "decimal" && !this.types.fitsDouble(field);
      if (isLongDecimal || (misreadsDoubles && type.kind === "float")) converted.set(field, value.text);
      else if (!isMachineNumber(value) || (misreadsDoubles && needsDouble(value))) stop(field, type, value.text);
    }
    return converted;
  }

  private typed(row: JsonObject, table: TableDescription, at: At): JsonObject {
    const inferred = this.inferred(row, table, at);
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
