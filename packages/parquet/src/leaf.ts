import { JsonNumber, type JsonValue, powerOfTen, shortestFloat, writeJson } from "@mqb/json";
import {
  InvalidValue,
  readBoolean,
  readBytes,
  readDate,
  readDateTime,
  readDecimal,
  readFloat,
  readInteger,
  readTime,
  readTimestamp,
} from "@mqb/sdk/tables";
import type { SchemaElement } from "hyparquet-writer";
import { fractionDigits, MAX_PRECISION, type ScalarType } from "./field-type.ts";
import {
  type PlainReader,
  plainBoolean,
  plainDate,
  plainDouble,
  plainInteger,
  plainMicroseconds,
} from "./plain-values.ts";

/** A value as Parquet stores it. An `INT64` may be a number if that is exact, and a decimal is its unscaled integer. */
export type PhysicalValue = boolean | number | bigint | string | Uint8Array;

/** The Parquet form of a scalar type. */
export interface Leaf {
  readonly element: Omit<SchemaElement, "name">;
  /**
   * Converts a value, in any form that `ColumnType` allows, to what the column stores.
   * @throws An `InvalidValue` if the type cannot store it exactly.
   */
  readonly convert: (value: JsonValue) => PhysicalValue;
  /** A faster `convert` for the most common spelling. */
  readonly read?: PlainReader<PhysicalValue>;
}

export const LONE_SURROGATE = /\p{Surrogate}/u;
const UNITS = { 3: "MILLIS", 6: "MICROS", 9: "NANOS" } as const;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;
/** Every decimal of up to 15 digits survives a conversion to a double and back. */
const SHORT_NUMBER = /^-?[\d.]{1,15}$/;

export function leafOf(type: ScalarType): Leaf {
  switch (type.kind) {
    case "null":
      return { element: { type: "INT32", logical_type: { type: "NULL" } }, convert: rejectValue };
    case "boolean":
      return {
        element: { type: "BOOLEAN" },
        convert: (value) => readBoolean(typeof value === "string" ? value.toLowerCase() : value),
        read: plainBoolean,
      };
    case "integer":
      return integerLeaf(type.bits, type.unsigned === true);
    case "float":
      if (type.bits === 32) return { element: { type: "FLOAT" }, convert: toSingle };
      return { element: { type: "DOUBLE" }, convert: toDouble, read: plainDouble };
    case "decimal":
      return decimalLeaf(type.precision ?? MAX_PRECISION, type.scale ?? 0);
    case "string":
      return { element: { type: "BYTE_ARRAY", converted_type: "UTF8" }, convert: toText };
    case "binary":
      return { element: { type: "BYTE_ARRAY" }, convert: (value) => readBytes(value) };
    case "uuid":
      return {
        element: { type: "FIXED_LEN_BYTE_ARRAY", type_length: 16, logical_type: { type: "UUID" } },
        convert: toUuid,
      };
    case "date":
      return {
        element: { type: "INT32", converted_type: "DATE" },
        convert: (value) => Number(inRange(BigInt(readDate(value)), -(2n ** 31n), 2n ** 31n)),
        read: plainDate,
      };
    case "time": {
      const digits = fractionDigits(type);
      const day = 86_400n * powerOfTen(digits);
      return {
        element: { type: "INT64", logical_type: { type: "TIME", isAdjustedToUTC: false, unit: UNITS[digits] } },
        convert: (value) => inRange(readTime(value, digits), 0n, day),
      };
    }
    case "timestamp":
      return timestampLeaf(fractionDigits(type), type.utc);
    case "json":
      return {
        element: { type: "BYTE_ARRAY", converted_type: "JSON", logical_type: { type: "JSON" } },
        convert: (value) => writeJson(value),
      };
  }
}

function rejectValue(): never {
  throw new InvalidValue("it is not null");
}

/** @param end Exclusive. */
function inRange(value: bigint, start: bigint, end: bigint): bigint {
  if (value < start || value >= end) throw new InvalidValue("it is out of range");
  return value;
}

function integerLeaf(bits: 8 | 16 | 32 | 64, unsigned: boolean): Leaf {
  const isPlain = !unsigned && bits >= 32;
  const end = 2n ** BigInt(unsigned ? bits : bits - 1);
  const start = unsigned ? 0n : -end;
  const [min, max] = [Number(start), Number(end - 1n)];
  return {
    element: {
      type: bits === 64 ? "INT64" : "INT32",
      ...(!isPlain && { converted_type: `${unsigned ? "U" : ""}INT_${bits}` as const }),
    },
    convert(value) {
      const integer = inRange(readInteger(value), start, end);
      return bits === 64 ? integer : Number(integer);
    },
    read(bytes, from, to) {
      const integer = plainInteger(bytes, from, to);
      return integer !== undefined && integer >= min && integer <= max ? integer : undefined;
    },
  };
}

function decimalLeaf(precision: number, scale: number): Leaf {
  const end = powerOfTen(precision);
  return {
    element: { type: "FIXED_LEN_BYTE_ARRAY", type_length: 16, converted_type: "DECIMAL", precision, scale },
    convert(value) {
      const { coefficient, scale: digits } = readDecimal(value);
      const factor = powerOfTen(Math.abs(scale - digits));
      if (digits > scale && coefficient % factor !== 0n)
        throw new InvalidValue(`it has more than ${scale} fractional digits`);
      return inRange(digits > scale ? coefficient / factor : coefficient * factor, 1n - end, end);
    },
  };
}

function timestampLeaf(digits: 3 | 6 | 9, utc: boolean): Leaf {
  const limit = 2n ** 63n;
  return {
    element: { type: "INT64", logical_type: { type: "TIMESTAMP", isAdjustedToUTC: utc, unit: UNITS[digits] } },
    convert(value) {
      const ticks = inRange(readTimestamp(value, digits), -limit, limit);
      if (!utc && readDateTime(value as string)?.offset !== undefined) throw new InvalidValue("it has a time zone");
      return ticks;
    },
    read(bytes, start, end) {
      const microseconds = plainMicroseconds(bytes, start, end, utc);
      if (microseconds === undefined) return undefined;
      if (digits === 3) return microseconds % 1000 === 0 ? microseconds / 1000 : undefined;
      return digits === 6 ? microseconds : BigInt(microseconds) * 1000n;
    },
  };
}

function toDouble(value: JsonValue): number {
  if (value instanceof JsonNumber && SHORT_NUMBER.test(value.text)) return value.toNumber();
  const number = readFloat(value);
  if (!Number.isFinite(number)) return number;
  const written = value instanceof JsonNumber ? value : new JsonNumber(String(readDecimal(value)));
  if (!JsonNumber.of(number).equals(written)) throw new InvalidValue("it has more digits than a double");
  return number;
}

function toSingle(value: JsonValue): number {
  const number = toDouble(value);
  const single = Math.fround(number);
  if (Object.is(single, number) || shortestFloat(single) === number) return single;
  throw new InvalidValue("it has more digits than a 32-bit float");
}

function toText(value: JsonValue): string {
  if (value instanceof JsonNumber || typeof value === "boolean") return String(value);
  if (typeof value !== "string") throw new InvalidValue("it is not a string");
  if (LONE_SURROGATE.test(value)) throw new InvalidValue("it is not valid Unicode");
  return value;
}

function toUuid(value: JsonValue): Buffer {
  if (typeof value !== "string" || !UUID.test(value)) throw new InvalidValue("it is not a UUID");
  return Buffer.from(value.replaceAll("-", ""), "hex");
}
