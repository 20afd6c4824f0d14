import type { ColumnDescription, ColumnType } from "@mqb/core/plugin";
import { JsonNumber, type JsonValue } from "@mqb/json";
import type { SchemaTree, TimeUnit } from "hyparquet";
import type { SchemaElement } from "hyparquet-writer";
import { FRACTION_DIGITS, shortestFloat } from "./to-json.ts";

/** The Parquet form of a neutral type. */
export interface Leaf {
  readonly element: Omit<SchemaElement, "name">;
  /** Converts a value to the input of the Parquet library. Returns `undefined` if the type cannot store it exactly. */
  readonly convert: (value: JsonValue) => unknown;
}

export const MAX_PRECISION = 38;
const DAY_MS = 86_400_000;
const DATE = /^\d{4}-\d\d-\d\d$/;
const TIME = /^([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d+))?$/;
const TIMESTAMP = /^(.{10})[T ]([\d:.]+)(Z|([+-])(\d\d)(?::?(\d\d))?)?$/;

/** Returns `undefined` for arrays, JSON, and decimals whose scale is unknown. */
export function leafOf(type: ColumnType): Leaf | undefined {
  switch (type.kind) {
    case "boolean":
      return { element: { type: "BOOLEAN" }, convert: toBoolean };
    case "integer":
      return integerLeaf(type.bits, type.unsigned === true);
    case "float":
      return {
        element: { type: type.bits === 32 ? "FLOAT" : "DOUBLE" },
        convert: (value) => toFloat(value, type.bits),
      };
    case "decimal":
      return (type.precision ?? Infinity) > MAX_PRECISION ? undefined : decimalLeaf(type.precision!, type.scale ?? 0);
    case "string":
      return stringLeaf({ type: "BYTE_ARRAY", converted_type: "UTF8" }, (text) =>
        /\p{Surrogate}/u.test(text) ? undefined : text,
      );
    case "binary":
      return stringLeaf({ type: "BYTE_ARRAY" }, (text) => {
        const hex = text.replace(/^\\x/, "");
        return hex.length % 2 === 0 && !/[^0-9a-f]/.test(hex) ? Buffer.from(hex, "hex") : undefined;
      });
    case "uuid":
      return stringLeaf({ type: "FIXED_LEN_BYTE_ARRAY", type_length: 16, logical_type: { type: "UUID" } }, (text) =>
        /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(text) ? text : undefined,
      );
    case "date":
      return stringLeaf({ type: "INT32", converted_type: "DATE" }, toDays);
    case "time": {
      const unit = unitOf(type.precision);
      const element = { type: "INT64", logical_type: { type: "TIME", isAdjustedToUTC: false, unit } } as const;
      return stringLeaf(element, (text) => toTicks(text, FRACTION_DIGITS[unit]));
    }
    case "timestamp": {
      const unit = type.precision === 3 ? "MILLIS" : unitOf(type.precision);
      const element = { type: "INT64", logical_type: { type: "TIMESTAMP", isAdjustedToUTC: type.utc, unit } } as const;
      return stringLeaf(element, (text) => toTimestamp(text, FRACTION_DIGITS[unit], type.utc));
    }
    default:
      return undefined;
  }
}

function unitOf(precision: number): "NANOS" | "MICROS" {
  return precision > 6 ? "NANOS" : "MICROS";
}

export function decimalLeaf(precision: number, scale: number): Leaf {
  return {
    element: { type: "FIXED_LEN_BYTE_ARRAY", type_length: 16, converted_type: "DECIMAL", precision, scale },
    convert(value) {
      const digits = decimalDigits(value);
      if (!digits || digits.integer.length > precision - scale || /[1-9]/.test(digits.fraction.slice(scale)))
        return undefined;
      return BigInt(`${digits.sign}0${digits.integer}${digits.fraction.slice(0, scale).padEnd(scale, "0")}`);
    },
  };
}

/** Splits a number or numeric string. `integer` has no leading zero. */
export function decimalDigits(value: JsonValue): { sign: string; integer: string; fraction: string } | undefined {
  let text = value;
  if (value instanceof JsonNumber) text = /e/i.test(value.text) ? value.canonical() : value.text;
  const match = typeof text === "string" ? /^(-?)(?:0|([1-9]\d*))(?:\.(\d+))?$/.exec(text) : null;
  return match ? { sign: match[1]!, integer: match[2] ?? "", fraction: match[3] ?? "" } : undefined;
}

function stringLeaf(element: Leaf["element"], convert: (text: string) => unknown): Leaf {
  return { element, convert: (value) => (typeof value === "string" ? convert(value) : undefined) };
}

function integerLeaf(bits: 8 | 16 | 32 | 64, unsigned: boolean): Leaf {
  const isPlain = !unsigned && bits >= 32;
  return {
    element: {
      type: bits === 64 ? "INT64" : "INT32",
      ...(!isPlain && { converted_type: `${unsigned ? "U" : ""}INT_${bits}` as const }),
    },
    convert(value) {
      const text = value instanceof JsonNumber ? value.text : value;
      if (typeof text !== "string" || !/^(?:0|-?[1-9]\d{0,19})$/.test(text)) return undefined;
      const integer = BigInt(text);
      if ((unsigned ? BigInt.asUintN(bits, integer) : BigInt.asIntN(bits, integer)) !== integer) return undefined;
      return bits === 64 ? integer : Number(integer);
    },
  };
}

function toBoolean(value: JsonValue): boolean | undefined {
  const text = value instanceof JsonNumber ? value.text : value;
  if ([true, "true", "t", "1", "\u0001"].includes(text as string)) return true;
  return [false, "false", "f", "0", "\u0000"].includes(text as string) ? false : undefined;
}

function toFloat(value: JsonValue, bits: 32 | 64): number | undefined {
  if (typeof value === "string") return /^(?:NaN|-?Infinity)$/.test(value) ? Number(value) : undefined;
  if (!(value instanceof JsonNumber)) return undefined;
  const number = value.toNumber();
  if (!Number.isFinite(number) || !JsonNumber.of(number).equals(value)) return undefined;
  const single = Math.fround(number);
  return bits === 64 || single === number || shortestFloat(single) === number ? number : undefined;
}

function toDays(text: string): number | undefined {
  const date = DATE.test(text) ? new Date(text) : undefined;
  return date?.getUTCDate() === Number(text.slice(8)) ? date.getTime() / DAY_MS : undefined;
}

function toTicks(text: string, digits: number): bigint | undefined {
  const [, hours, minutes, seconds, fraction = ""] = TIME.exec(text) ?? [];
  if (hours === undefined || /[1-9]/.test(fraction.slice(digits))) return undefined;
  const whole = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
  return BigInt(`${whole}${fraction.slice(0, digits).padEnd(digits, "0")}`);
}

function toTimestamp(text: string, digits: number, utc: boolean): bigint | undefined {
  const [, date = "", time = "", zone, sign, hours = "0", minutes = "0"] = TIMESTAMP.exec(text) ?? [];
  const [days, ticks] = [toDays(date), toTicks(time, digits)];
  if (days === undefined || ticks === undefined || (zone !== undefined && !utc)) return undefined;
  const offset = (sign === "-" ? -60 : 60) * (Number(hours) * 60 + Number(minutes));
  const result = BigInt(days * 86_400 - offset) * 10n ** BigInt(digits) + ticks;
  return BigInt.asIntN(64, result) === result ? result : undefined;
}

/** Describes a top-level field. Returns `undefined` for a field of the null type. */
export function describeField(node: SchemaTree): ColumnDescription | undefined {
  const { name, repetition_type: repetition, logical_type: logical } = node.element;
  if (logical?.type === "NULL") return undefined;
  const type = repetition === "REPEATED" ? undefined : neutralType(node);
  return {
    name,
    type: type ?? { kind: "json" },
    nullable: repetition !== "REQUIRED",
    // A Parquet sink infers the nested structure again, instead of writing JSON.
    native: type ? undefined : { system: "parquet", type: "group" },
  };
}

/** Returns `undefined` for structs and maps, and for lists of them. */
function neutralType({ element, children }: SchemaTree): ColumnType | undefined {
  const { converted_type: converted, logical_type: logical } = element;
  const type = logical?.type ?? converted ?? "";
  if (children.length > 0) {
    const [item, other] = children[0]!.children;
    const inner = type === "LIST" && item && !other ? neutralType(item) : undefined;
    return inner && { kind: "array", element: inner };
  }
  if (type.startsWith("TIME")) {
    const { unit, isAdjustedToUTC: utc } =
      logical?.type === "TIME" || logical?.type === "TIMESTAMP"
        ? logical
        : { unit: type.slice(-6) as TimeUnit, isAdjustedToUTC: true };
    const precision = FRACTION_DIGITS[unit];
    return type.startsWith("TIMESTAMP") ? { kind: "timestamp", precision, utc } : { kind: "time", precision };
  }
  switch (type) {
    case "STRING":
    case "UTF8":
    case "ENUM":
    case "NULL":
      return { kind: "string" };
    case "JSON":
      return { kind: "json" };
    case "DATE":
      return { kind: "date" };
    case "UUID":
      return { kind: "uuid" };
    case "FLOAT16":
      return { kind: "float", bits: 32 };
    case "DECIMAL": {
      const { precision = MAX_PRECISION, scale = 0 } = logical?.type === "DECIMAL" ? logical : element;
      return { kind: "decimal", precision, scale };
    }
  }
  return physicalType(element);
}

/** Returns the type of a column that has no annotation, or that of an integer. */
function physicalType(element: SchemaTree["element"]): ColumnType {
  const { converted_type: converted, logical_type: logical, type: physical } = element;
  if (physical === "BOOLEAN") return { kind: "boolean" };
  if (physical === "INT96") return { kind: "timestamp", precision: 9, utc: false };
  if (physical === "FLOAT" || physical === "DOUBLE") return { kind: "float", bits: physical === "FLOAT" ? 32 : 64 };
  if (physical?.endsWith("BYTE_ARRAY")) return { kind: "binary" };
  const width = logical?.type === "INTEGER" ? logical.bitWidth : Number(/\d+$/.exec(converted ?? physical ?? "")?.[0]);
  const unsigned = logical?.type === "INTEGER" ? !logical.isSigned : converted?.startsWith("UINT") === true;
  return {
    kind: "integer",
    bits: ([8, 16, 32] as const).find((bits) => bits === width) ?? 64,
    ...(unsigned && { unsigned }),
  };
}
