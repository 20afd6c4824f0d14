import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import {
  type CellTypes,
  type ColumnType,
  compileConverter,
  INFERRED_TYPES,
  InvalidValue,
  readBoolean,
  readBytes,
  readDate,
  readDecimal,
  readFloat,
  readInteger,
  readJson,
  readTimestamp,
  type TableDescription,
  toRfc3339,
  type ValueConverter,
  valueFitsInferred,
} from "@mqb/sdk/tables";
import { BSON } from "mongodb";
import type { Config } from "./config.ts";
import { ConversionError, type Fields, toBson, toFields } from "./to-bson.ts";

const DAY_MS = 86_400_000n;
const NANOS_PER_MS = 1_000_000n;
const { DOUBLE, INTEGER } = INFERRED_TYPES;
const DECIMAL: ColumnType = { kind: "decimal" };
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
/**
 * These test for the spellings that become a Date in an `_id`. Stored documents have any other spelling as a string, so
 * converting it would add a second document for the same row.
 */
const DATE_KEYS: Partial<Record<ColumnType["kind"], RegExp>> = {
  date: /^[+-]?\d+-\d\d-\d\d(?: BC)?$/,
  timestamp: /^[+-]?\d+-\d\d-\d\d[T ]\d\d:\d\d(?::[0-5]\d(?:\.\d+)?)?(?:Z|[+-][\d:]+)?(?: BC)?$/,
};

/** The name of the field that holds the exact value of a rounded one. */
export const exactName = (name: string): string => `${name}__exact`;

interface Column {
  readonly type: ColumnType;
  readonly convert: ValueConverter<unknown>;
}

/** Converts the rows of one source table. Described and inferred columns get their BSON types, and other fields are Extended JSON. */
export class ColumnConverter {
  private readonly columns = new Map<string, Column>();
  private readonly cells: CellTypes | undefined;
  private readonly policy: Config["inexact_values"];
  /** Set during a conversion: why its result differs from the source's value. */
  private rounding: string | undefined;

  constructor(table: TableDescription | undefined, config: Config, cells?: CellTypes) {
    this.policy = config.inexact_values;
    if (!table || !config.typed_values) return;
    if (table.untyped) this.cells = cells;
    for (const { name, type } of table.columns)
      this.columns.set(name, { type, convert: compileConverter(type, (scalar) => this.compile(scalar)) });
  }

  /** @throws ConversionError */
  toDocument(row: JsonObject): Fields {
    const exact: Fields = new Map();
    const fields = toFields(row, "document", (value, name) => {
      const column = this.columnOf(name, value);
      if (!column) return toBson(value);
      const converted = this.convert(column, value, this.policy === "fail");
      if (this.rounding === undefined || this.policy !== "keep") return converted;
      if (row.has(exactName(name)))
        throw new ConversionError(`${this.rounding}, and ${exactName(name)} is in use; set inexact_values: round`);
      exact.set(exactName(name), exactValue(column.type, value));
      return converted;
    });
    for (const [name, value] of exact) fields.set(name, value);
    return fields;
  }

  /** Converts a part of an `_id`. It is never rounded, because two keys could become equal. */
  toKey(name: string, value: JsonValue): unknown {
    const column = this.columnOf(name, value);
    if (!column) return toBson(value);
    if (typeof value === "string" && DATE_KEYS[column.type.kind]?.test(value) === false) return toBson(value);

    const converted = this.convert(column, value, false);
    return this.rounding === undefined ? converted : exactValue(column.type, value);
  }

  private columnOf(name: string, value: JsonValue): Column | undefined {
    const described = this.columns.get(name);
    if (described || !this.cells) return described;

    const type = storedType(this.cells, name, value);
    return type && { type, convert: this.compile(type) };
  }

  private convert(column: Column, value: JsonValue, isStrict: boolean): unknown {
    const remedy = "set inexact_values: keep";
    this.rounding = undefined;
    try {
      const converted = column.convert(value);
      if (isStrict && this.rounding !== undefined) throw new ConversionError(`${this.rounding}; ${remedy}`);
      return converted;
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error;
      if (isStrict) throw new ConversionError(`${error.message}; ${remedy}`);
      // Such as the date `infinity`, which is stored as it was read.
      this.rounding = undefined;
      return this.literal(value);
    }
  }

  private compile(type: ColumnType): ValueConverter<unknown> {
    switch (type.kind) {
      case "boolean":
        return readBoolean;
      case "integer":
        return (value) => this.integer(readInteger(value), type.bits < 32 || (type.bits === 32 && !type.unsigned));
      case "float":
        return (value) => new BSON.Double(readFloat(value));
      case "decimal":
        return (value) => this.decimal(isNotFinite(value) ? value : readDecimal(value).toString());
      case "binary":
        return (value) => new BSON.Binary(readBytes(value, type));
      case "uuid":
        return toUuid;
      case "date":
        return (value) => toDate(BigInt(readDate(value)) * DAY_MS);
      case "timestamp":
        return (value) => this.timestamp(readTimestamp(value, 9));
      case "json":
        return (value) => this.literal(readJson(value, type));
      default:
        return (value) => this.literal(value);
    }
  }

  private integer(value: bigint, isNarrow: boolean): unknown {
    if (isNarrow && BigInt.asIntN(32, value) === value) return Number(value);
    return BigInt.asIntN(64, value) === value ? value : this.decimal(`${value}`);
  }

  private decimal(text: string): BSON.Decimal128 {
    try {
      return BSON.Decimal128.fromString(text);
    } catch {
      this.rounding = "a Decimal128 has only 34 digits";
    }
    try {
      return BSON.Decimal128.fromStringWithRounding(text);
    } catch {
      throw new InvalidValue("it is outside the range of a Decimal128");
    }
  }

  /** Rounds down, so that the value stays within its second and its day. */
  private timestamp(nanoseconds: bigint): Date {
    const rest = ((nanoseconds % NANOS_PER_MS) + NANOS_PER_MS) % NANOS_PER_MS;
    if (rest !== 0n) this.rounding = "a Date has only milliseconds";
    return toDate((nanoseconds - rest) / NANOS_PER_MS);
  }

  /** Converts plain JSON, in which a field such as `$date` has no special meaning. */
  private literal(value: JsonValue): unknown {
    if (isJsonArray(value)) return value.map((item) => this.literal(item));
    if (isJsonObject(value)) return toFields(value, "document", (member) => this.literal(member));
    try {
      return toBson(value);
    } catch (error) {
      if (!(value instanceof JsonNumber)) throw error;
    }
    try {
      return this.decimal(value.text);
    } catch {
      throw new ConversionError("no BSON type holds this number");
    }
  }
}

/** Returns the type in which a converted CSV cell is stored, or `undefined` if it is stored like any JSON value. */
function storedType(cells: CellTypes, name: string, value: JsonValue): ColumnType | undefined {
  const type = cells.typeOf(name, value);
  if (type?.kind === "date" || type?.kind === "timestamp")
    return value !== null && valueFitsInferred(type, "cells", value) ? type : undefined;
  if (!type || !(value instanceof JsonNumber)) return undefined;

  if (type.kind === "integer" && valueFitsInferred(INTEGER, "cells", value)) return undefined;
  return cells.fitsDouble(name) && valueFitsInferred(DOUBLE, "cells", value) ? DOUBLE : DECIMAL;
}

/** A string, or an array of strings, that is the same for every reader of the source. */
function exactValue(type: ColumnType, value: JsonValue): unknown {
  return compileConverter(type, (scalar): ValueConverter<string> => {
    if (scalar.kind === "timestamp") return toRfc3339;
    if (scalar.kind === "json") return (item) => writeJson(readJson(item, scalar)).toString();
    return (item) => `${item}`;
  })(value);
}

function isNotFinite(value: JsonValue): value is string {
  return value === "NaN" || value === "Infinity" || value === "-Infinity";
}

function toUuid(value: JsonValue): BSON.UUID {
  if (typeof value !== "string" || !UUID.test(value)) throw new InvalidValue("it is not a UUID");
  return new BSON.UUID(value);
}

function toDate(milliseconds: bigint): Date {
  const date = new Date(Number(milliseconds));
  if (Number.isNaN(date.getTime())) throw new InvalidValue("it is outside the range of a Date");
  return date;
}
