/**
 * Conversions from the type that an input describes to a column of another type. The JSON form of a value does not show
 * its type: the byte 16 is the string "10", which a database would read as ten.
 */
import { isUtf8 } from "node:buffer";
import {
  FieldKind,
  isJsonArray,
  JsonNumber,
  type JsonValue,
  parseJson,
  readString,
  shortestFloat,
  writeJson,
} from "@mqb/json";
import type { ColumnDescription, ColumnType } from "@mqb/sdk/tables";
import type { Kind } from "../../contract/statements.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { kindAt } from "../rows/members.ts";
import { type Field, quoteLongNumbers, readText, stringField, trailingSpaces } from "./values.ts";

/** Returns a replacement for a value that is not null, or `undefined` to keep it. Throws if the value does not fit. */
export type Converter = (kind: Kind, bytes: Buffer, start: number, end: number) => Field | undefined;

/** A `Converter` that receives a decoded string, or the JSON text of any other value. */
type Cast = (text: string, kind: Kind) => Field | undefined;

export type SourceType = Pick<ColumnDescription, "type" | "native">;

/**
 * What a column stores. `bitField` is MySQL's BIT and `bitString` is PostgreSQL's. `other` has its own syntax, such as
 * `inet`, and `any` is a SQLite column without a known type.
 */
type Storage =
  | Exclude<ColumnType["kind"], "integer" | "float" | "decimal" | "string">
  | "number"
  | "text"
  | "bitField"
  | "bitString"
  | "other"
  | "any";

const TRUE: Field = { kind: FieldKind.true, bytes: Buffer.from("true") };
const FALSE: Field = { kind: FieldKind.false, bytes: Buffer.from("false") };
export const BOOLEANS: ReadonlyMap<string, Field> = new Map([
  ...["true", "t", "1", "\u0001"].map((text) => [text, TRUE] as const),
  ...["false", "f", "0", "\u0000"].map((text) => [text, FALSE] as const),
]);
const BIT_TYPE = /^bit(?: varying)?(?:\((\d+)\))?$/;
const PADDED_TYPE = /^(?:char|character|bpchar)(?:\(\d+\))?$/;
const HEX = /^(?:\\x)?((?:[0-9a-f]{2})*)$/;
const UUID_BYTES = 16;
const BACKSLASH = 0x5c;
const OPEN_BRACE = 0x7b;

/** Returns the conversion of a field's values for its column, or `undefined` if the column reads them correctly. */
export function castFor(source: SourceType, column: ColumnInfo): Converter | undefined {
  const { type } = source;
  const storage = storageOf(column);
  // MySQL's VECTOR is described as bytes, but its encoder also reads arrays and their text.
  if (column.base === "vector") return undefined;
  if (type.kind === "array" && column.neutral?.kind === "array") return arrayCast(source, type.element, column);
  if (type.kind === "binary" && !type.latin1 && storage === "binary") return withoutHexPrefix;
  if (type.kind === "boolean" && storage === "boolean")
    return (kind, bytes, start, end) =>
      kind === FieldKind.string ? BOOLEANS.get(readString(bytes, start, end)) : undefined;
  // The quotes distinguish the JSON string "1" from the number.
  if (type.kind === "json" && !type.serialized && ["text", "binary", "any"].includes(storage))
    return (_kind, bytes, start, end) => {
      const json = bytes.subarray(start, end);
      return stringField(json.toString(storage === "binary" ? "hex" : "utf8"));
    };
  // PostgreSQL would read the object {} as an empty array.
  if (type.kind === "json" && storage === "array")
    return (kind, bytes, start, end) =>
      kind === FieldKind.object || (end - start === 4 && bytes[start + 1] === OPEN_BRACE)
        ? mismatch(column, "an object")
        : undefined;
  const cast = scalarCast(source, storage, column);
  if (!cast) return undefined;
  return (kind, bytes, start, end) =>
    cast(kind === FieldKind.string ? readText(bytes, start, end) : bytes.toString("utf8", start, end), kind);
}

/** For a field without a type: converts the numbers, booleans and documents that these columns would read as digits. */
export function castByKind(column: ColumnInfo): Converter | undefined {
  if (!["binary", "bitField", "bitString", "array"].includes(storageOf(column))) return undefined;
  const [number, boolean, json] = (["decimal", "boolean", "json"] as const).map((kind) =>
    castFor({ type: { kind } }, column),
  );
  return (kind, bytes, start, end) => {
    if (kind === FieldKind.string) return undefined;
    if (kind === FieldKind.number) return number?.(kind, bytes, start, end);
    return (kind === FieldKind.true || kind === FieldKind.false ? boolean : json)?.(kind, bytes, start, end);
  };
}

/**
 * For a field without a type: sources write bytes as hex, so a string for a binary column must be hex. If other text were
 * stored as its characters, "12345" would become five bytes, and "123456" three.
 */
export function hexCast(field: string, column: ColumnInfo): Converter | undefined {
  if (storageOf(column) !== "binary" || column.base === "vector") return undefined;

  return (kind, bytes, start, end) => {
    if (kind !== FieldKind.string) return undefined;

    const text = readString(bytes, start, end);
    const digits = text.replace(/^\\x/, "").toLowerCase();
    if (digits.length % 2 === 0 && !/[^0-9a-f]/.test(digits)) return digits === text ? undefined : stringField(digits);

    const hint = `write the bytes of ${field} as two hex digits each, as in "00ff", or change the column to text`;
    throw errors.INEXACT({ column: column.name, reason: "it is not hex, and the column is binary" }, { hint });
  };
}

export function storageOf({ neutral, base, type, portableType = "" }: ColumnInfo): Storage {
  if (BIT_TYPE.test(portableType)) return neutral?.kind === "string" ? "bitString" : "bitField";
  if (!neutral) return "any";
  switch (neutral.kind) {
    case "integer":
    case "float":
    case "decimal":
      return "number";
    case "string":
      return /char|text|clob|\.name$/i.test(base ?? type) ? "text" : "other";
    default:
      return neutral.kind;
  }
}

function scalarCast(source: SourceType, storage: Storage, column: ColumnInfo): Cast | undefined {
  const { type, native } = source;
  if (type.kind === "boolean") return booleanCast(storage, column);
  if (type.kind === "binary") return type.latin1 ? bitFieldCast(source, storage, column) : binaryCast(storage, column);
  if (type.kind === "string" && BIT_TYPE.test(native?.type ?? "")) {
    if (storage === "text" || storage === "bitString" || storage === "any") return undefined;
    return (digits) => fromBits(digits, storage, column);
  }
  if (storage === "binary") {
    const isPacked = type.kind === "uuid" && (column.neutral as { length?: number }).length === UUID_BYTES;
    return (text) => stringField(isPacked ? text.replaceAll("-", "") : Buffer.from(text).toString("hex"));
  }
  if (type.kind === "integer" || type.kind === "decimal" || type.kind === "float")
    return numberCast(type, storage, column);
  if (type.kind === "array" && storage === "json") return jsonArrayCast(type.element, column);
  if (storage === "bitField") return (text) => integerBits(text, storage, column);
  if (type.kind === "time" && (storage === "date" || storage === "timestamp")) return () => mismatch(column, "a time");
  if (type.kind === "timestamp" && type.precision > 6 && storage === "text")
    // The spelling of the values that were stored before the column was widened to text.
    return (text) => stringField(text.replace("T", " ").replace(/Z$/, "+00"));
  return storage === "text" && PADDED_TYPE.test(column.portableType ?? "") ? paddedCast(source, column) : undefined;
}

function booleanCast(storage: Storage, column: ColumnInfo): Cast {
  return (text) => {
    const value = BOOLEANS.get(text);
    // SQLite stores any value in a BOOLEAN column.
    if (!value) return storage === "binary" ? stringField(Buffer.from(text).toString("hex")) : undefined;
    if (storage === "json" || storage === "any") return value;
    if (storage === "other" || (storage === "text" && text.length > 1)) return undefined;
    return fromBits(value === TRUE ? "1" : "0", storage, column);
  };
}

function bitFieldCast({ native }: SourceType, storage: Storage, column: ColumnInfo): Cast | undefined {
  if (storage === "bitField" && column.neutral?.kind === "binary") return undefined;
  if (storage === "binary") return (text) => stringField(Buffer.from(text, "latin1").toString("hex"));
  const width = BIT_TYPE.exec(native?.type ?? "")?.[1];
  return (text) => fromBits(bitsOf(Buffer.from(text, "latin1")).slice(-Number(width ?? Infinity)), storage, column);
}

function binaryCast(storage: Storage, column: ColumnInfo): Cast {
  return (text, kind) => {
    const hex = kind === FieldKind.string ? HEX.exec(text)?.[1] : undefined;
    // SQLite stores any value in a BLOB column.
    if (hex === undefined) return undefined;
    const bytes = Buffer.from(hex, "hex");
    // PostGIS reads hex digits.
    if (/\.geo(?:metry|graphy)$/.test(column.base ?? "")) return stringField(hex);
    switch (storage) {
      case "any":
        return { kind: FieldKind.string, bytes, isBlob: true };
      case "text":
        return isUtf8(bytes) ? stringField(bytes.toString()) : mismatch(column, "binary data that is not UTF-8");
      case "uuid":
        return bytes.length === UUID_BYTES ? stringField(hex) : mismatch(column, "binary data of another length");
      case "bitField":
      case "bitString":
        return fromBits(bitsOf(bytes), storage, column);
      default:
        return mismatch(column, "binary data");
    }
  };
}

function numberCast(type: ColumnType, storage: Storage, column: ColumnInfo): Cast | undefined {
  if (storage === "bitField" || storage === "bitString") return (text) => integerBits(text, storage, column);
  if (storage === "time" || column.coercion?.type === "interval") return () => mismatch(column, "a number");
  // 20310405 is a date in the basic format of ISO 8601. It only gets its hyphens here, and the server reads it.
  if (storage === "date" || storage === "timestamp")
    return (text) => {
      const [, ...parts] = /^([1-9]\d{3})(\d\d)(\d\d)$/.exec(text) ?? [];
      return parts.length > 0 ? stringField(parts.join("-")) : mismatch(column, "a number");
    };
  if (type.kind !== "float" || type.bits !== 32 || column.neutral?.kind !== "decimal") return undefined;
  // An input may emit the 32-bit float 19.99 as 19.989999771118164, which no decimal(10,2) stores.
  return (text, kind) =>
    kind === FieldKind.number ? numberField(String(shortestFloat(Math.fround(Number(text))))) : undefined;
}

/** MySQL's JSON would round a long decimal, which keeps its digits as a string. */
function jsonArrayCast(element: ColumnType, { coercion }: ColumnInfo): Cast | undefined {
  if (element.kind !== "decimal" || coercion?.type !== "json" || !coercion.roundsNumbers) return undefined;
  return (text, kind) => (kind === FieldKind.array ? { kind, bytes: Buffer.from(quoteLongNumbers(text)) } : undefined);
}

/** A CHAR column does not keep trailing spaces. They are insignificant only if they are the padding of another CHAR. */
function paddedCast({ native }: SourceType, column: ColumnInfo): Cast | undefined {
  const { coercion, portableType } = column;
  const isPadding = PADDED_TYPE.test(native?.type ?? "") && !native?.unenforced;
  if (!coercion || (isPadding && coercion.type === "string" && native?.type === portableType)) return undefined;
  // A file has no CHAR type, so its values keep their padding. PostgreSQL returns them as they were.
  const paddedLength = !native && coercion.type === "string" && coercion.padded ? coercion.length : undefined;
  return (text) => {
    if (!text.endsWith(" ") || [...text].length === paddedLength) return undefined;
    if (isPadding) return stringField(text.replace(/(?<! ) +$/, ""));
    throw trailingSpaces(column.name);
  };
}

function integerBits(text: string, storage: Storage, column: ColumnInfo): Field {
  const digits = /^(\d{1,100})(?:\.0*)?$/.exec(text)?.[1];
  if (digits === undefined) return mismatch(column, "a value that is not an unsigned integer");
  return fromBits(BigInt(digits).toString(2), storage, column);
}

/** Converts binary digits, the most significant first. In a number column they are an unsigned integer. */
function fromBits(digits: string, storage: Storage, column: ColumnInfo): Field {
  if (storage === "text" || (digits === "" && storage === "binary")) return stringField(digits);
  if (digits === "") return mismatch(column, "empty");
  if (storage === "bitString") {
    const width = Number(/^bit\((\d+)\)$/.exec(column.portableType!)?.[1] ?? digits.length);
    return stringField(digits.replace(/^0+/, "").padStart(width, "0"));
  }
  const value = BigInt(`0b${digits}`);
  switch (storage) {
    case "binary":
      return stringField(value.toString(16).padStart(2 * Math.ceil(digits.length / 8), "0"));
    case "number":
    case "bitField":
    case "boolean":
    case "json":
    case "any":
      return numberField(String(value));
    default:
      return mismatch(column, "a boolean or bit value");
  }
}

/** Applies the conversion of a scalar to each element. Only PostgreSQL has array columns. */
function arrayCast({ native }: SourceType, element: ColumnType, column: ColumnInfo): Converter | undefined {
  const { neutral, coercion, portableType } = column;
  const innermost = (type: ColumnType): ColumnType => (type.kind === "array" ? innermost(type.element) : type);
  const target: ColumnInfo = {
    ...column,
    neutral: innermost(neutral!),
    portableType: portableType?.replace("[]", ""),
    coercion: coercion?.type === "array" ? coercion.element : undefined,
  };
  if (native && native.type === portableType) return undefined;
  const source = { type: innermost(element), native: native && { ...native, type: native.type.replace("[]", "") } };
  const cast = castFor(source, target);
  if (!cast) return undefined;
  const convert = (value: JsonValue): JsonValue => {
    if (value === null) return null;
    if (isJsonArray(value)) return value.map(convert);
    const json = Buffer.from(value instanceof JsonNumber ? value.text : writeJson(value));
    const field = cast(kindAt(json, 0), json, 0, json.length);
    const converted = field ? parseJson(field.bytes) : value;
    return target.neutral!.kind === "binary" ? `\\x${converted as string}` : converted;
  };
  return (kind, bytes, start, end) =>
    kind === FieldKind.array
      ? { kind, bytes: Buffer.from(writeJson(convert(parseJson(bytes.subarray(start, end))))) }
      : undefined;
}

function withoutHexPrefix(kind: Kind, bytes: Buffer, start: number, end: number): Field | undefined {
  if (kind !== FieldKind.string || bytes[start + 1] !== BACKSLASH) return undefined;
  return stringField(readString(bytes, start, end).replace(/^\\x/, ""));
}

function bitsOf(bytes: Buffer): string {
  return Array.from(bytes, (byte) => byte.toString(2).padStart(8, "0")).join("");
}

function numberField(text: string): Field {
  return { kind: FieldKind.number, bytes: Buffer.from(text) };
}

function mismatch({ name, portableType, type }: ColumnInfo, value: string): never {
  throw errors.INEXACT(
    { column: name, reason: `it is ${value}, and the column's type is ${portableType ?? type}` },
    { hint: "change the column's type, or let mqb create the table" },
  );
}
