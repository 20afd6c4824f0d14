import {
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  parseJson,
  writeJson,
} from "@mqb/json";
import { readBase64, readDateTime } from "@mqb/sdk/tables";
import { BSON, BSONType } from "mongodb";
import type { BsonValue } from "./to-json.ts";

/** A document to be written. A map keeps the order of numeric field names and has no inherited fields. */
export type Fields = Map<string, unknown>;

/** A JSON value that BSON cannot represent exactly. */
export class ConversionError extends Error {
  readonly path: string[] = [];

  get reason(): string {
    return this.path.length > 0 ? `field ${JSON.stringify(this.path.join("."))}: ${this.message}` : this.message;
  }
}

/**
 * `document` writes the narrowest exact type: Int32, Int64, Double or Decimal128. `envelope` writes only Int64 and
 * Double, as mq-bridge does, so that the value is read back as the same JSON.
 */
export type NumberStyle = "document" | "envelope";

const INTEGER = /^(?:0|-?[1-9]\d*)$/;
const LONE_SURROGATE = /\p{Surrogate}/u;
/** Tests for the form that Extended JSON takes: a time with a zone, and no more than milliseconds. */
const EXTENDED_JSON_DATE = /^\d{4}-\d\d-\d\dT\d\d:\d\d(?::[0-5]\d(?:\.\d{1,3}0*)?)?(?:Z|[+-]\d\d:?\d\d)$/;

const matches = (pattern: RegExp, value: JsonValue | undefined): value is string =>
  typeof value === "string" && pattern.test(value);
const isInteger = (bits: number, value: JsonValue | undefined): boolean =>
  matches(INTEGER, value) && value.length <= 20 && BigInt.asIntN(bits, BigInt(value)) === BigInt(value);
const isBase64 = (value: JsonValue | undefined): boolean =>
  typeof value === "string" && readBase64(value) !== undefined;
const any = (): boolean => true;

/** The Extended JSON wrappers by their field names, with checks for input that the library would alter silently. */
const WRAPPERS = new Map<string, (value: JsonValue | undefined) => boolean>([
  ["$numberInt", (value) => isInteger(32, value)],
  ["$numberLong", (value) => isInteger(64, value)],
  ["$numberDouble", (value) => matches(/^(?:-?Infinity|NaN|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)$/, value)],
  [
    "$date",
    (value) => typeof value !== "string" || (EXTENDED_JSON_DATE.test(value) && readDateTime(value) !== undefined),
  ],
  ["$binary", (value) => isJsonObject(value) && value.size === 2 && isBase64(value.get("base64"))],
  ...["$oid", "$numberDecimal", "$uuid", "$symbol", "$code", "$code,$scope"].map(
    (name) => [name, (value: unknown) => typeof value === "string"] as const,
  ),
  ...["$timestamp", "$regularExpression", "$minKey", "$maxKey"].map((name) => [name, any] as const),
]);

/** Converts Extended JSON to values that the driver serializes. @throws ConversionError */
export function toBson(value: JsonValue, style: NumberStyle = "document"): unknown {
  if (value instanceof JsonNumber) return numberToBson(value, style);
  if (typeof value === "string" && LONE_SURROGATE.test(value)) throw new ConversionError("invalid Unicode");
  if (isJsonArray(value)) return value.map((item) => toBson(item, style));
  if (!isJsonObject(value)) return value;
  const [first] = value.keys();
  const isValid = first?.startsWith("$") ? WRAPPERS.get([...value.keys()].join()) : undefined;
  if (!isValid) return toFields(value, style);
  const decoded = isValid(value.get(first!)) ? parseExtended(value) : undefined;
  if (decoded instanceof BSON.BSONValue || (decoded instanceof Date && !Number.isNaN(decoded.getTime())))
    return decoded;
  throw new ConversionError(`invalid or out-of-range ${first}`);
}

/** @param convert Converts the value of each field. Default: `toBson`. */
export function toFields(
  object: JsonObject,
  style: NumberStyle = "document",
  convert?: (value: JsonValue, name: string) => unknown,
): Fields {
  const fields: Fields = new Map();
  for (const [name, value] of object) {
    try {
      if (name.includes("\0") || LONE_SURROGATE.test(name)) throw new ConversionError("invalid field name");
      fields.set(name, convert ? convert(value, name) : toBson(value, style));
    } catch (error) {
      if (error instanceof ConversionError) error.path.unshift(name);
      throw error;
    }
  }
  return fields;
}

/** Converts a stored value back to one that the driver can send. */
export function copyValue(value: BsonValue): unknown {
  // A stored field such as `$date` is not an Extended JSON wrapper.
  if (value.type === BSONType.object)
    return new Map(Array.from(value.members(), ([name, member]) => [name, copyValue(member)]));
  if (value.type === BSONType.array) return Array.from(value.members().values(), copyValue);
  if (value.isUuid) return new BSON.UUID(Buffer.from(value.binary!));
  if (value.type === BSONType.objectId) return value.decode();
  return toBson(parseJson(Buffer.from(value.json("canonical"))));
}

function parseExtended(value: JsonObject): unknown {
  try {
    return BSON.EJSON.parse(writeJson(value).toString(), { relaxed: false });
  } catch {
    return undefined;
  }
}

function numberToBson(number: JsonNumber, style: NumberStyle): unknown {
  const { text } = number;
  const value = Number(text);
  if (INTEGER.test(text)) {
    if (style === "document" && (value | 0) === value) return value;
    if (isInteger(64, text)) return BigInt(text);
  } else if (String(value) === text || (Number.isFinite(value) && JsonNumber.of(value).equals(number))) {
    return new BSON.Double(value);
  }
  try {
    if (style === "document") return BSON.Decimal128.fromString(text);
  } catch {
    // More than 34 digits, or an exponent out of range.
  }
  throw new ConversionError("no BSON type holds this number exactly");
}
