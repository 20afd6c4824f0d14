/** Formats the physical values of a column by its logical type, without rounding decimals or timestamps. */
import { Decimal, parseJson, shortestFloat, writeJson } from "@mqb/json";
import type { SchemaElement, TimeUnit } from "hyparquet";
import { Damage } from "./damage.ts";
import { timestampWriter, timeWriter, type Writer, writeDate, writeDouble, writeInteger } from "./json-scalars.ts";
import type { PageMemory } from "./page-budget.ts";
import { ByteArrays, type PageValues, viewOf } from "./page-values.ts";
import { TextPool } from "./text-pool.ts";

/** Returns a writer of the value at an index of a page or dictionary. */
export type BindValues = (values: PageValues, memory: PageMemory) => Writer<number>;

export const FRACTION_DIGITS: Readonly<Record<TimeUnit, number>> = { MILLIS: 3, MICROS: 6, NANOS: 9 };
const MAX_SCALE = 1000;
const JULIAN_DAY_OF_1970 = 2_440_588;

/** Returns how the values of a column become JSON. */
export function planValues(element: SchemaElement): BindValues {
  const type = element.logical_type?.type ?? element.converted_type;
  if (type === "STRING" || type === "UTF8" || type === "ENUM") return bindStrings;

  const write = scalarWriter(element) as Writer<unknown>;
  return (values) => {
    if (!(values instanceof ByteArrays)) return (index, out) => write(values[index], out);
    return (index, out) => write(values.bytes.subarray(values.start(index), values.end(index)), out);
  };
}

function bindStrings(values: PageValues, memory: PageMemory): Writer<number> {
  if (!(values instanceof ByteArrays)) throw new Damage("a column of strings has another value");
  const pool = new TextPool(values, memory);
  return (index, out) => pool.write(index, out);
}

function scalarWriter(declared: SchemaElement): Writer<never> {
  const { converted_type: converted, logical_type: logical, type: physical } = declared;
  const type = logical?.type ?? converted;
  switch (type) {
    case "JSON":
      return (bytes: Uint8Array, out) => out.put(writeJson(parseJson(bytes)));
    case "DECIMAL":
      return decimalOf((logical?.type === "DECIMAL" ? logical.scale : declared.scale) ?? 0);
    case "DATE":
      return writeDate;
    case "TIME_MILLIS":
    case "TIME_MICROS":
    case "TIME": {
      const unit = logical?.type === "TIME" ? logical.unit : (type.slice(-6) as TimeUnit);
      return timeWriter(FRACTION_DIGITS[unit]);
    }
    case "TIMESTAMP_MILLIS":
    case "TIMESTAMP_MICROS":
    case "TIMESTAMP":
      return logical?.type === "TIMESTAMP"
        ? timestampWriter(FRACTION_DIGITS[logical.unit], logical.isAdjustedToUTC)
        : timestampWriter(FRACTION_DIGITS[type.slice(-6) as TimeUnit], true);
    case "UUID":
      return (bytes: Uint8Array, out) => out.ascii(`"${uuidText(hex(bytes))}"`);
    case "FLOAT16":
      return (bytes: Uint8Array, out) => writeDouble(viewOf(bytes).getFloat16(0, true), out);
  }
  if (physical === "INT96") {
    const write = timestampWriter(FRACTION_DIGITS.NANOS, false);
    return (bytes: Uint8Array, out) => write(int96Nanoseconds(bytes), out);
  }
  if (physical === "BOOLEAN") return (value: number, out) => out.ascii(value ? "true" : "false");
  if (physical === "FLOAT") return (value: number, out) => writeDouble(shortestFloat(value), out);
  if (physical === "DOUBLE") return writeDouble;
  if (physical?.endsWith("BYTE_ARRAY")) return (bytes: Uint8Array, out) => out.ascii(`"${hex(bytes)}"`);

  const isUnsigned = logical?.type === "INTEGER" ? !logical.isSigned : converted?.startsWith("UINT");
  if (!isUnsigned) return writeInteger;
  if (physical === "INT64") return (value: bigint, out) => writeInteger(BigInt.asUintN(64, value), out);
  return (value: number, out) => writeInteger(value >>> 0, out);
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
}

function uuidText(digits: string): string {
  return `${digits.slice(0, 8)}-${digits.slice(8, 12)}-${digits.slice(12, 16)}-${digits.slice(16, 20)}-${digits.slice(20, 32)}`;
}

function decimalOf(scale: number): Writer<never> {
  if (!(scale >= 0 && scale <= MAX_SCALE)) throw new RangeError(`invalid decimal scale ${scale}`);
  return (value: number | bigint | Uint8Array, out) => {
    const unscaled =
      typeof value === "object" ? BigInt.asIntN(value.length * 8, BigInt(`0x0${hex(value)}`)) : BigInt(value);
    out.ascii(String(new Decimal(unscaled, scale)));
  };
}

/** Spark computes the Julian day in 64-bit microseconds, which overflow for distant years, and reverses that on reading. */
function int96Nanoseconds(bytes: Uint8Array): bigint {
  const view = viewOf(bytes);
  const days = BigInt(view.getInt32(8, true) - JULIAN_DAY_OF_1970);
  const nanoseconds = days * 86_400_000_000_000n + view.getBigInt64(0, true);
  return BigInt.asIntN(64, nanoseconds / 1000n) * 1000n + (nanoseconds % 1000n);
}
