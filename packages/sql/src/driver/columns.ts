/** Converts between the JSON of messages and the text that a driver exchanges with its database. */
import { FieldKind } from "@mqb/json";
import type { ColumnType } from "@mqb/sdk/tables";
import type { Encoder } from "../contract/statements.ts";
import type { Coercion, ColumnInfo, TableInfo } from "../contract/table.ts";
import { errors } from "../errors.ts";
import { storageOf } from "../sink/values/cast.ts";
import { readText } from "../sink/values/values.ts";
import { qualifiedName, type TableName } from "../options/table-name.ts";
import type { DriverColumn, DriverTable } from "./definition.ts";
import type { Session } from "./session.ts";

/** The endpoint passes a driver only the columns that it has described, so each of them has this type. */
export type Column = ColumnInfo & DriverColumn;

export interface Table extends TableInfo, Pick<DriverTable, "checks" | "isReferenced"> {
  readonly columns: readonly Column[];
}

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i;
const HEX = /^(?:\\x)?([0-9a-f]*)$/;

export async function describe(session: Session, name: TableName, signal?: AbortSignal): Promise<Table | undefined> {
  const table = await session.use((connection) => connection.describeTable(name.table, name.schema), signal);
  if (!table) return undefined;

  const { columns, primaryKey, uniqueKeys } = table;
  return {
    ...table,
    sql: qualifiedName(name, session.quote),
    columns: columns.map(toColumn),
    uniqueKeys: primaryKey.length > 0 ? [primaryKey, ...uniqueKeys] : uniqueKeys,
  };
}

export function toColumn(column: DriverColumn): Column {
  const isDocument = column.neutral.kind === "json" || column.neutral.kind === "array";
  const neutral: ColumnType = isDocument ? { kind: "json", serialized: true } : column.neutral;
  return {
    ...column,
    neutral,
    portableType: column.type,
    generated: column.generated === true,
    coercion: coercionOf(neutral),
  };
}

/** A CAST may round or truncate without an error, so the sink checks each value first. */
function coercionOf(type: ColumnType): Coercion | undefined {
  switch (type.kind) {
    case "integer":
      return { type: "decimal", scale: 0 };
    case "decimal":
      return type.precision === undefined ? undefined : { type: "decimal", scale: type.scale ?? 0 };
    case "float":
      return { type: `float${type.bits}` };
    case "string":
      return type.length === undefined ? undefined : { type: "string", length: type.length, padded: false };
    case "date":
      return { type: "date" };
    case "time":
      return { type: "time", scale: type.precision, dropsZone: true, dropsDate: true };
    case "timestamp":
      return { type: "time", scale: type.precision, dropsZone: !type.utc, dropsDate: false };
    case "json":
      return { type: "json", strings: "keep" };
    default:
      return undefined;
  }
}

/** The expression that binds a value for a column. */
export function parameterFor({ definition }: Session, column: Column): string {
  return definition.fromText?.("?", column) ?? `CAST(? AS ${column.type})`;
}

export function encoderFor(column: Column): Encoder {
  const { name, neutral } = column;
  const hasOwnSyntax = storageOf(column) === "other";
  return (kind, bytes, start, end) => {
    // The database would parse a document by other rules than those of JSON.
    if (hasOwnSyntax && (kind === FieldKind.object || kind === FieldKind.array)) {
      const reason = `it is an object or array, and the column's type is ${column.type}`;
      throw errors.INEXACT({ column: name, reason }, { hint: "change the column to JSON or text" });
    }

    const isString = kind === FieldKind.string;
    const text = isString && neutral.kind !== "json" ? readText(bytes, start, end) : bytes.toString("utf8", start, end);
    if (neutral.kind === "float" && overflows(text, neutral.bits)) throw errors.OUT_OF_RANGE({ column: name });
    if (neutral.kind !== "binary") return text;

    const digits = isString ? HEX.exec(text)?.[1] : undefined;
    return digits !== undefined && digits.length % 2 === 0 ? digits : Buffer.from(text).toString("hex");
  };
}

function overflows(text: string, bits: number): boolean {
  const stored = bits === 32 ? Math.fround(Number(text)) : Number(text);
  return Math.abs(stored) === Infinity && /\d/.test(text);
}

/** Gives the text of a value the spelling that `ColumnType` defines. */
export function normalize(text: string, { kind }: ColumnType): string {
  switch (kind) {
    case "boolean":
      return String(/^[t1]/i.test(text));
    case "binary":
      return text.toLowerCase();
    case "float":
    case "decimal":
      return text
        .replace(/(?<=^-?)\./, "0.")
        .replace(/inf$/i, "Infinity")
        .replace(/^-?nan$/i, "NaN");
    default:
      return text;
  }
}

/** A decimal becomes a string, because most readers of JSON would round it. */
export function toJson(text: string | null, type: ColumnType): string {
  if (text === null) return "null";
  const value = normalize(text, type);
  const isNumber = (type.kind === "integer" || type.kind === "float") && JSON_NUMBER.test(value);
  return isNumber || type.kind === "boolean" ? value : JSON.stringify(value);
}
