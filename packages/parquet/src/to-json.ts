import { Decimal, parseJson, shortestFloat, writeJson } from "@mqb/json";
import type { SchemaElement, SchemaTree, TimeUnit } from "hyparquet";
import { parquetErrors } from "./errors.ts";
import { timestampWriter, timeWriter, type Writer, writeDate, writeDouble, writeInteger } from "./json-scalars.ts";
import type { TextPool } from "./text-pool.ts";

/** A field as the library should decode it, and the writer for the result. */
export interface FieldPlan {
  readonly elements: readonly SchemaElement[];
  readonly write: Writer<unknown>;
}

export const FRACTION_DIGITS: Readonly<Record<TimeUnit, number>> = { MILLIS: 3, MICROS: 6, NANOS: 9 };
const QUOTE = 0x22;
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
 * @param strings Has the strings, which the library must decode to their ids.
 */
export function planField(node: SchemaTree, index: number, source: string, strings: TextPool): FieldPlan {
  const { converted_type: converted, logical_type: logical, ...physical } = node.element;
  const type = logical?.type ?? converted;
  if (type === "VARIANT") throw parquetErrors.UNSUPPORTED_COLUMN({ source, column: node.path.join("."), type });
  const element: SchemaElement = { ...physical, name: alias(index) };
  let children = node.children.map((child, at) => planField(child, at, source, strings));
  const descendants = children.flatMap((child) => child.elements);
  let write: Writer<never>;
  const [entry] = node.children;
  const isWrapper = node.children.length === 1 && entry!.element.repetition_type === "REPEATED";
  if (!entry) write = planLeaf(node.element, element, strings);
  else if (isWrapper && hasItemField(node)) {
    element.converted_type = "LIST";
    write = arrayOf(planField(entry.children[0]!, 0, source, strings).write);
  } else if (isWrapper && type === "LIST") write = (list: { f0: unknown }, out) => children[0]!.write(list.f0, out);
  else if (isWrapper && (type === "MAP" || type === "MAP_KEY_VALUE") && entry.children.length === 2) {
    children = entry.children.map((child, at) => planField(child, at, source, strings));
    write = mapOf(children[0]!, children[1]!);
  } else write = structOf(node, children);
  if (element.repetition_type === "REPEATED") write = arrayOf(nullable(write));
  return { elements: [element, ...descendants], write: nullable(write) };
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

function nullable(write: Writer<never>): Writer<unknown> {
  return (value, out) => (value == null ? out.ascii("null") : write(value as never, out));
}

function arrayOf(writeItem: Writer<unknown>): Writer<ArrayLike<unknown>> {
  return (items, out) => {
    out.ascii("[");
    for (let index = 0; index < items.length; index++) {
      if (index > 0) out.ascii(",");
      writeItem(items[index], out);
    }
    out.ascii("]");
  };
}

/** The bytes before the value of an object's member. */
export function memberPrefix({ element }: SchemaTree, index: number): Uint8Array {
  return Buffer.from(`${index > 0 ? "," : ""}${JSON.stringify(element.name)}:`);
}

function structOf(node: SchemaTree, fields: readonly FieldPlan[]): Writer<Record<string, unknown>> {
  const members = node.children.map((child, index) => ({
    prefix: memberPrefix(child, index),
    name: alias(index),
    write: fields[index]!.write,
  }));
  return (struct, out) => {
    out.ascii("{");
    for (const { prefix, name, write } of members) {
      out.put(prefix);
      write(struct[name], out);
    }
    out.ascii("}");
  };
}

function mapOf(key: FieldPlan, value: FieldPlan): Writer<{ f0: { f0: unknown; f1: unknown }[] }> {
  return (map, out) => {
    out.ascii("{");
    for (const [index, entry] of map.f0.entries()) {
      if (index > 0) out.ascii(",");

      // A key of another type becomes a string of its JSON.
      const start = out.length;
      key.write(entry.f0, out);
      if (out.bytes[start] !== QUOTE) {
        const json = out.written(start).toString();
        out.length = start;
        out.text(JSON.stringify(json));
      }

      out.ascii(":");
      value.write(entry.f1, out);
    }
    out.ascii("}");
  };
}

/** Copies the annotations that the library applies exactly from `declared` to `decoded`. */
function planLeaf(declared: SchemaElement, decoded: SchemaElement, strings: TextPool): Writer<never> {
  const { converted_type: converted, logical_type: logical, type: physical } = declared;
  const type = logical?.type ?? converted;
  switch (type) {
    case "STRING":
    case "UTF8":
    case "ENUM":
      decoded.converted_type = "UTF8";
      return (id: number, out) => strings.write(id, out);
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
      decoded.logical_type = { type };
      return (text: string, out) => out.ascii(`"${text}"`);
    case "FLOAT16":
      decoded.logical_type = { type };
      return writeDouble;
  }
  if (physical === "INT96") {
    // The library loses the day if the time is negative.
    decoded.type = "FIXED_LEN_BYTE_ARRAY";
    decoded.type_length = INT96_BYTES;
    const write = timestampWriter(FRACTION_DIGITS.NANOS, false);
    return (bytes: Uint8Array, out) => write(int96Nanoseconds(bytes), out);
  }
  if (physical === "BOOLEAN") return (value: boolean, out) => out.ascii(value ? "true" : "false");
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
  const view = new DataView(bytes.buffer, bytes.byteOffset, INT96_BYTES);
  const days = BigInt(view.getInt32(8, true) - JULIAN_DAY_OF_1970);
  const nanoseconds = days * 86_400_000_000_000n + view.getBigInt64(0, true);
  return BigInt.asIntN(64, nanoseconds / 1000n) * 1000n + (nanoseconds % 1000n);
}
