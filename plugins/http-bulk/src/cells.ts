import { JsonNumber, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import { batchOf, errors, type MessageBatch } from "@mqb/sdk";
import { CellTypes, parseRowObject, type TableDescription } from "@mqb/sdk/tables";
import type { Product } from "./api.ts";

/** What a double holds. */
const MAX_DIGITS = 15;
/** The header of a CSV file for Meilisearch. */
const TYPED_NAME = /^(.+):(number|boolean|string)$/;
const NUMBER = /^([+-]?)0*(\d+(?:\.\d+)?(?:e[+-]?\d+)?)$/i;

/** Implements `infer_types`: gives the cells of CSV rows the types that their headers declare or their values have. */
export class Cells {
  private readonly types = new CellTypes(MAX_DIGITS);
  private readonly product: Product;

  constructor(product: Product) {
    this.product = product;
  }

  /** Returns a batch with the same positions, and the errors of the rows that contradict their headers. */
  convert(batch: MessageBatch, table: TableDescription): { batch: MessageBatch; rejected: Map<number, Error> } {
    const rows = Array.from(batch, ({ payload }) => parseRowObject(payload));
    for (const row of rows) if (row) this.types.observe(row);
    const rejected = new Map<number, Error>();
    const messages = rows.map((row, index) => {
      try {
        return row ? batch.at(index).with({ payload: writeJson(this.typed(row, table)) }) : batch.at(index);
      } catch (error) {
        rejected.set(index, error as Error);
        return batch.at(index);
      }
    });
    return { batch: batchOf(messages), rejected };
  }

  private typed(row: JsonObject, table: TableDescription): JsonObject {
    const inferred = this.types.convert(row, table.columns);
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
