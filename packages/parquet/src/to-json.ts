import { Decimal, doubleText, parseJson, shortestFloat, writeJson } from "@mqb/json";
import type { SchemaElement, SchemaTree, TimeUnit } from "hyparquet";
import { parquetErrors } from "./errors.ts";

/** Returns the JSON text of a value that the Parquet library decoded. */
export type Formatter = (value: never) => string;

/** A field as the library should decode it, and the formatter for the result. */
export interface FieldPlan {
  readonly elements: readonly SchemaElement[];
  readonly format: (value: unknown) => string;
}

export const FRACTION_DIGITS: Readonly<Record<TimeUnit, number>> = { MILLIS: 3, MICROS: 6, NANOS: 9 };
const DAYS_PER_400_YEARS = 146_097;
const MAX_SCALE = 1000;
const INT96_BYTES = 12;
const JULIAN_DAY_OF_1970 = 2_440_588;

/** The name under which the library sees a field. Real names such as `__proto__` or `a.b` would confuse it. */
export function alias(index: number): string {
  return `f${index}`;
}

/**
 * Plans the conversion of one field. The library rounds decimals and timestamps, so their annotations are removed and
 * the physical values are formatted here.
 */
export function planField(node: SchemaTree, index: number, source: string): FieldPlan {
  const { converted_type: converted, logical_type: logical, ...physical } = node.element;
  const type = logical?.type ?? converted;
  if (type === "VARIANT") throw parquetErrors.UNSUPPORTED_COLUMN({ source, column: node.path.join("."), type });
  const element: SchemaElement = { ...physical, name: alias(index) };
  let children = node.children.map((child, at) => planField(child, at, source));
  const descendants = children.flatMap((child) => child.elements);
  let format: Formatter;
  const [entry] = node.children;
  const isWrapper = node.children.length === 1 && entry!.element.repetition_type === "REPEATED";
  if (!entry) format = planLeaf(node.element, element);
  else if (isWrapper && hasItemField(node)) {
    element.converted_type = "LIST";
    format = arrayOf(planField(entry.children[0]!, 0, source).format);
  } else if (isWrapper && type === "LIST") format = (list: { f0: unknown }) => children[0]!.format(list.f0);
  else if (isWrapper && (type === "MAP" || type === "MAP_KEY_VALUE") && entry.children.length === 2) {
    children = entry.children.map((child, at) => planField(child, at, source));
    format = mapOf(children[0]!, children[1]!);
  } else format = structOf(node, children);
  if (element.repetition_type === "REPEATED") format = arrayOf(nullable(format));
  return { elements: [element, ...descendants], format: nullable(format) };
}

/**
 * Whether the repeated group of a list only wraps the item. In a legacy list, that group is the item. A map without
 * values is a list of its keys.
 */
export function hasItemField({ element, children: [entry] }: SchemaTree): boolean {
  const type = element.logical_type?.type ?? element.converted_type;
  if (entry?.children.length !== 1) return false;
  if (type !== "LIST") return type === "MAP" || type === "MAP_KEY_VALUE";
  return entry.element.name !== "array" && entry.element.name !== `${element.name}_tuple`;
}

function nullable(format: Formatter): FieldPlan["format"] {
  return (value) => (value == null ? "null" : format(value as never));
}

function arrayOf(item: FieldPlan["format"]): Formatter {
  return (items: readonly unknown[]) => `[${Array.from(items, (value) => item(value)).join(",")}]`;
}

function structOf(node: SchemaTree, fields: readonly FieldPlan[]): Formatter {
  const keys = node.children.map((child) => `${JSON.stringify(child.element.name)}:`);
  const aliases = fields.map((_, index) => alias(index));
  return (struct: Record<string, unknown>) =>
    `{${fields.map((field, index) => keys[index] + field.format(struct[aliases[index]!])).join(",")}}`;
}

function mapOf(key: FieldPlan, value: FieldPlan): Formatter {
  const member = (entry: { f0: unknown; f1: unknown }): string => {
    const name = key.format(entry.f0);
    return `${name.startsWith('"') ? name : JSON.stringify(name)}:${value.format(entry.f1)}`;
  };
  return (map: { f0: { f0: unknown; f1: unknown }[] }) => `{${map.f0.map(member).join(",")}}`;
}

/** Copies the annotations that the library applies exactly from `declared` to `decoded`. */
function planLeaf(declared: SchemaElement, decoded: SchemaElement): Formatter {
  const { converted_type: converted, logical_type: logical, type: physical } = declared;
  const type = logical?.type ?? converted;
  switch (type) {
    case "STRING":
    case "UTF8":
    case "ENUM":
      decoded.converted_type = "UTF8";
      return (text: string) => JSON.stringify(text);
    case "JSON":
      return (bytes: Uint8Array) => writeJson(parseJson(bytes)).toString();
    case "DECIMAL":
      return decimalOf((logical?.type === "DECIMAL" ? logical.scale : declared.scale) ?? 0);
    case "DATE":
      return (days: number) => `"${dateText(days)}"`;
    case "TIME_MILLIS":
    case "TIME_MICROS":
    case "TIME": {
      const unit = logical?.type === "TIME" ? logical.unit : (type.slice(-6) as TimeUnit);
      return (ticks: number | bigint) => `"${timeText(BigInt(ticks), FRACTION_DIGITS[unit])}"`;
    }
    case "TIMESTAMP_MILLIS":
    case "TIMESTAMP_MICROS":
    case "TIMESTAMP":
      return logical?.type === "TIMESTAMP"
        ? timestampOf(logical.unit, logical.isAdjustedToUTC)
        : timestampOf(type.slice(-6) as TimeUnit, true);
    case "UUID":
      decoded.logical_type = { type };
      return (text: string) => `"${text}"`;
    case "FLOAT16":
      decoded.logical_type = { type };
      return floatText;
  }
  if (physical === "INT96") {
    // The library loses the day if the time is negative.
    decoded.type = "FIXED_LEN_BYTE_ARRAY";
    decoded.type_length = INT96_BYTES;
    const format = timestampOf("NANOS", false);
    return (bytes: Uint8Array) => format(int96Nanoseconds(bytes));
  }
  if (physical === "FLOAT") return (value: number) => floatText(shortestFloat(value));
  if (physical === "DOUBLE") return floatText;
  if (physical?.endsWith("BYTE_ARRAY")) return (bytes: Uint8Array) => `"${hex(bytes)}"`;
  const isUnsigned = logical?.type === "INTEGER" ? !logical.isSigned : converted?.startsWith("UINT");
  if (!isUnsigned) return String;
  return physical === "INT64" ? (n: bigint) => String(BigInt.asUintN(64, n)) : (n: number) => String(n >>> 0);
}

/** JSON has no NaN or infinity, so they become strings. */
function floatText(value: number): string {
  return Number.isFinite(value) ? doubleText(value) : `"${value}"`;
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
}

function decimalOf(scale: number): Formatter {
  if (!(scale >= 0 && scale <= MAX_SCALE)) throw new RangeError(`invalid decimal scale ${scale}`);
  return (value: number | bigint | Uint8Array) => {
    const unscaled =
      typeof value === "object" ? BigInt.asIntN(value.length * 8, BigInt(`0x0${hex(value)}`)) : BigInt(value);
    return String(new Decimal(unscaled, scale));
  };
}

/** Spark computes the Julian day in 64-bit microseconds, which overflow for distant years, and reverses that on reading. */
function int96Nanoseconds(bytes: Uint8Array): bigint {
  const view = new DataView(bytes.buffer, bytes.byteOffset, INT96_BYTES);
  const days = BigInt(view.getInt32(8, true) - JULIAN_DAY_OF_1970);
  const nanoseconds = days * 86_400_000_000_000n + view.getBigInt64(0, true);
  return BigInt.asIntN(64, nanoseconds / 1000n) * 1000n + (nanoseconds % 1000n);
}

function timestampOf(unit: TimeUnit, isUtc: boolean): (ticks: bigint) => string {
  const digits = FRACTION_DIGITS[unit];
  const ticksPerDay = 86_400n * 10n ** BigInt(digits);
  return (ticks: bigint) => {
    const time = ((ticks % ticksPerDay) + ticksPerDay) % ticksPerDay;
    return `"${dateText(Number((ticks - time) / ticksPerDay))}T${timeText(time, digits)}${isUtc ? "Z" : ""}"`;
  };
}

/** The calendar repeats every 400 years, which extends the range of `Date` to that of Parquet. */
function dateText(days: number): string {
  const cycles = Math.floor(days / DAYS_PER_400_YEARS);
  const date = new Date((days - cycles * DAYS_PER_400_YEARS) * 86_400_000);
  const year = date.getUTCFullYear() + cycles * 400;
  let sign = year > 9999 ? "+" : "";
  if (year < 0) sign = "-";
  return `${sign}${String(Math.abs(year)).padStart(4, "0")}${date.toISOString().slice(4, 10)}`;
}

/** The fraction has 0, 3, 6 or 9 digits, as in mq-bridge. */
function timeText(ticks: bigint, digits: number): string {
  const perSecond = 10n ** BigInt(digits);
  const seconds = Number(ticks / perSecond);
  const parts = [seconds / 3600, (seconds / 60) % 60, seconds % 60];
  const clock = parts.map((part) => String(Math.floor(part)).padStart(2, "0")).join(":");
  const fraction = String(ticks % perSecond).padStart(digits, "0");
  const significant = fraction.replace(/(?:000)+$/, "");
  return significant === "" ? clock : `${clock}.${significant}`;
}
