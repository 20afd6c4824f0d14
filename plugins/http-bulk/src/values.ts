/** Converts described columns and MongoDB's Extended JSON to the forms that search engines index. */
import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import {
  type ColumnType,
  compileConverter,
  formatIsoInstant,
  InvalidValue,
  readBase64,
  readBoolean,
  readBytes,
  readDecimal,
  readInteger,
  readJson,
  type TableDescription,
  toRfc3339,
  type ValueConverter,
} from "@mqb/sdk/tables";

type Convert = ValueConverter<JsonValue>;

const UUID_BYTES = 16;
const NANOSECONDS_PER_MS = 1_000_000n;

/** Converts rows. A value that its type's form cannot express, such as `infinity` or `NaN`, is left as it is. */
export class RowConverter {
  private readonly keepsDigits: boolean;
  private readonly extendedJson: boolean;
  private readonly tables = new WeakMap<TableDescription, ReadonlyMap<string, Convert>>();

  /** @param keepsDigits Without it, a decimal that a double cannot hold becomes a string. */
  constructor(keepsDigits: boolean, extendedJson: boolean) {
    this.keepsDigits = keepsDigits;
    this.extendedJson = extendedJson;
  }

  /** Returns `row` itself if no value changes. */
  convert(row: JsonObject, table: TableDescription | undefined): JsonObject {
    const columns = table && this.columnsOf(table);
    if (!columns?.size && !this.extendedJson) return row;
    let converted: Map<string, JsonValue> | undefined;
    for (const [name, value] of row) {
      const convert = columns?.get(name) ?? (this.extendedJson ? this.fromBson : undefined);
      const result = convert ? convert(value) : value;
      if (result !== value) (converted ??= new Map(row)).set(name, result);
    }
    return converted ?? row;
  }

  private columnsOf(table: TableDescription): ReadonlyMap<string, Convert> {
    let columns = this.tables.get(table);
    if (!columns) {
      const compile = (type: ColumnType) => lenient(compileConverter(type, (leaf) => lenient(this.scalar(leaf))));
      // Of MongoDB's plain values, only bytes differ. Its description can change, which must not change an id.
      const needed = table.columns.filter(
        ({ name, type }) => !this.extendedJson || (type.kind === "binary" && !table.primaryKey.includes(name)),
      );
      columns = new Map(needed.map(({ name, type }) => [name, compile(type)]));
      this.tables.set(table, columns);
    }
    return columns;
  }

  private scalar(type: ColumnType): Convert {
    switch (type.kind) {
      case "boolean":
        return readBoolean;
      case "integer":
        return (value) => (typeof value === "string" ? JsonNumber.of(readInteger(value)) : value);
      case "float":
      case "decimal":
        return this.number;
      case "binary":
        return (value) => readBytes(value, type).toString("base64");
      case "timestamp":
        return toRfc3339;
      case "json":
        return (value) => readJson(value, type);
      default:
        return (value) => value;
    }
  }

  private readonly number: Convert = (value) => {
    const number = value instanceof JsonNumber ? value : toNumber(value);
    return this.keepsDigits || isMachineNumber(number) ? number : number.text;
  };

  private readonly fromBson: Convert = (value) => {
    if (value instanceof JsonNumber) return this.number(value);
    if (isJsonArray(value)) return value.map(this.fromBson);
    if (!isJsonObject(value)) return value;
    const [tag, inner] = value.size === 1 ? [...value][0]! : [];
    const unwrapped = tag?.startsWith("$") ? this.unwrap(tag, inner!) : undefined;
    return unwrapped ?? new Map(Array.from(value, ([name, member]) => [name, this.fromBson(member)]));
  };

  /** Returns `undefined` for a type that has no plain form, such as a regular expression. */
  private unwrap(tag: string, inner: JsonValue): JsonValue | undefined {
    if (tag === "$date") return dateOf(inner);
    if (tag === "$binary") return binaryOf(inner);
    if (typeof inner !== "string") return undefined;
    if (/^\$number(?:Int|Long|Double|Decimal)$/.test(tag)) return lenient(this.number)(inner);
    return tag === "$oid" || tag === "$uuid" || tag === "$symbol" ? inner : undefined;
  }
}

/** Whether a 64-bit integer or a double keeps the number. */
export function isMachineNumber(number: JsonNumber): boolean {
  const integer = /^-?\d{1,19}$/.test(number.text) ? BigInt(number.text) : undefined;
  if (integer !== undefined && BigInt.asIntN(64, integer) === integer) return true;
  const double = number.toNumber();
  return Number.isFinite(double) && JsonNumber.of(double).equals(number);
}

function lenient(convert: Convert): Convert {
  return (value) => {
    try {
      return convert(value);
    } catch (error) {
      if (error instanceof InvalidValue) return value;
      throw error;
    }
  };
}

/** Keeps the notation of a numeric string, so that it equals the number that another reader delivers. */
function toNumber(value: JsonValue): JsonNumber {
  const isJson = typeof value === "string" && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(value);
  return new JsonNumber(isJson ? value : readDecimal(value).toString());
}

/** Always has milliseconds, as the MongoDB input's `json_mode: plain` does. */
function dateOf(inner: JsonValue): string | undefined {
  if (typeof inner === "string") return inner;
  const ms = isJsonObject(inner) ? inner.get("$numberLong") : undefined;
  if (typeof ms !== "string" || !/^-?\d{1,19}$/.test(ms)) return undefined;
  return formatIsoInstant(BigInt(ms) * NANOSECONDS_PER_MS).replace(/000Z$/, "Z");
}

function binaryOf(inner: JsonValue): string | undefined {
  if (!isJsonObject(inner)) return undefined;
  const base64 = inner.get("base64");
  if (typeof base64 !== "string") return undefined;
  const bytes = inner.get("subType") === "04" ? readBase64(base64) : undefined;
  return bytes?.length === UUID_BYTES ? formatUuid(bytes.toString("hex")) : base64;
}

/** Formats the first 32 hex digits. */
export function formatUuid(hex: string): string {
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, "$1-$2-$3-$4-$5");
}
