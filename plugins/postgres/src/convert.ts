import {
  FieldKind,
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonValue,
  numberText,
  parseJson,
  readString,
  writeJson,
} from "@mqb/json";
import { type Coercion, type Encoder, rejected, wellFormed } from "@mqb/sql/unstable";

export interface PgType {
  /** The qualified name without modifiers: `pg_catalog.int4`. */
  readonly sql: string;
  /** The unquoted name, or that of a domain's base type: `pg_catalog.timestamp`. */
  readonly base: string;
}

export function withoutQuotes(type: string): string {
  return type.replaceAll('"', "");
}

export function isArray({ base }: PgType): boolean {
  return /\._/.test(base);
}

/** Whether `unnest` on an array of this type returns values of this type. */
export function isElement(type: PgType): boolean {
  // `unnest` would expand composite values into their fields.
  if (!type.base.startsWith("pg_catalog.")) return false;
  return !isArray(type) && withoutQuotes(type.sql) === type.base && !/\.box$/.test(type.base);
}

/** How scalars are encoded for a type: unchanged, unchanged except that `1.0` becomes `1`, or converted. */
export type Conversion = "plain" | "integer" | "encoded";

export function conversionOf(type: PgType): Conversion {
  const { base } = type;
  if (isArray(type) || /\.(?:jsonb?|bytea)$/.test(base)) return "encoded";
  return /\.int[248]$/.test(base) ? "integer" : "plain";
}

/** Encodes a record field in the text format of its column's type. */
export function columnEncoder(type: PgType, name: string): Encoder {
  const plain = name === "" ? "a value" : `the value for ${name}`;
  const { base } = type;
  if (/\.jsonb?$/.test(base)) return (_kind, bytes, start, end) => bytes.toString("utf8", start, end);
  if (base.endsWith(".bytea"))
    return (kind, bytes, start, end) => bytesText(textOf(kind, bytes, start, end), kind === FieldKind.string);
  return valueEncoder(type, plain);
}

/** A token of a statement. An object or array is bound as JSON text, unless the parameter is an array. */
export function tokenEncoder(type: PgType): Encoder {
  const { base } = type;
  if (/\.jsonb?$/.test(base)) return (kind, bytes, start, end) => checked(textOf(kind, bytes, start, end), "a value");
  if (base.endsWith(".bytea")) return (kind, bytes, start, end) => bytesText(textOf(kind, bytes, start, end), false);
  return valueEncoder(type, "a value");
}

/** The checks for a parameter whose column is unknown, as in an UPDATE or after a cast. */
export function parameterCoercion({ base }: PgType): Coercion | undefined {
  if (/^pg_catalog\.jsonb?$/.test(base)) return { type: "json", strings: "parse" };
  return base === "pg_catalog.timestamp" ? { type: "time", scale: 6, dropsZone: true, dropsDate: false } : undefined;
}

function valueEncoder(type: PgType, what: string): Encoder {
  const isInteger = conversionOf(type) === "integer";
  const takesArray = isArray(type);
  const holdsJson = /\._jsonb?$/.test(type.base);
  const delimiter = type.base.endsWith("._box") ? ";" : ",";
  return (kind, bytes, start, end) => {
    switch (kind) {
      case FieldKind.string: {
        const text = readString(bytes, start, end);
        return checked(takesArray ? arrayLiteral(text, holdsJson, delimiter) : text, what);
      }
      case FieldKind.number:
        return isInteger ? integerText(numberText(bytes, start, end)) : numberText(bytes, start, end);
      case FieldKind.array:
        if (takesArray) return checked(arrayText(parseJson(bytes.subarray(start, end)), holdsJson, delimiter), what);
        return bytes.toString("utf8", start, end);
      case FieldKind.object:
        return bytes.toString("utf8", start, end);
      default:
        return kind === FieldKind.true ? "true" : "false";
    }
  };
}

export function checked(text: string, what: string): string {
  if (text.includes("\u0000"))
    throw rejected(`${what} contains a NUL character, which the database cannot store in a string`);
  return wellFormed(text);
}

/** Encodes bytes in the hex format of `bytea`. */
export function hexText(bytes: Uint8Array): string {
  return `\\x${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("hex")}`;
}

/** Decodes hex, with or without PostgreSQL's `\x` prefix. Any other string is stored as its UTF-8 bytes. */
function bytesText(text: string, readsHex: boolean): string {
  if (/^\\x(?:[0-9a-f]{2})*$/i.test(text)) return text;
  if (readsHex && /^(?:[0-9a-f]{2})*$/.test(text)) return `\\x${text}`;
  return hexText(Buffer.from(wellFormed(text)));
}

function textOf(kind: number, bytes: Buffer, start: number, end: number): string {
  return kind === FieldKind.string ? readString(bytes, start, end) : bytes.toString("utf8", start, end);
}

/** Normalizes integers such as `1.0` and `1E2`, which an integer column would reject. */
function integerText(text: string): string {
  if (/^-?\d+$/.test(text)) return text;
  const number = new JsonNumber(text);
  const integer = number.toBigInt();
  return integer === undefined ? text : String(integer);
}

/** Accepts an array literal, or the JSON text of an array, as a CSV export contains it. */
function arrayLiteral(text: string, holdsJson: boolean, delimiter: string): string {
  if (!text.startsWith("[") || !text.endsWith("]")) return text;
  try {
    return arrayText(parseJson(Buffer.from(wellFormed(text))), holdsJson, delimiter);
  } catch {
    // The server rejects it with the name of the type.
    return text;
  }
}

/** Converts a JSON array to an array literal. With `holdsJson`, a string element stays a JSON string. */
export function arrayText(value: JsonValue, holdsJson = false, delimiter = ","): string {
  if (isJsonArray(value)) return `{${value.map((item) => arrayText(item, holdsJson, delimiter)).join(delimiter)}}`;
  if (value === null) return "NULL";
  if (value instanceof JsonNumber) return value.text;
  if (typeof value === "boolean") return String(value);
  return quoteElement(holdsJson || isJsonObject(value) ? writeJson(value).toString() : value);
}

export function quoteElement(text: string): string {
  return `"${text.includes("\\") || text.includes('"') ? text.replace(/[\\"]/g, "\\$&") : text}"`;
}
