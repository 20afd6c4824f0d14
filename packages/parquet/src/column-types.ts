import type { ColumnDescription, ColumnType } from "@mqb/sdk/tables";
import type { SchemaTree, TimeUnit } from "hyparquet";
import { type FieldType, formatFields, MAX_PRECISION, NULL_TYPE, parseFields } from "./field-type.ts";
import { FRACTION_DIGITS } from "./json-values.ts";
import { hasItemField } from "./to-json.ts";

const NATIVE_KEY = "type";

/** Describes a top-level field. Returns `undefined` for a field of the null type. */
export function describeField(node: SchemaTree): ColumnDescription | undefined {
  const { name, repetition_type: repetition, logical_type: logical } = node.element;
  if (logical?.type === "NULL") return undefined;
  const nullable = repetition !== "REQUIRED";
  const type = fieldType(node);
  if (isNeutral(type)) return { name, type, nullable };
  // A Parquet sink restores the nested structure, instead of writing JSON.
  const native = { system: "parquet", type: formatFields(new Map([[NATIVE_KEY, type]])) };
  return { name, type: { kind: "json" }, nullable, native };
}

/** Returns the type in which a column of the input is written. */
export function describedType({ type, native }: ColumnDescription): FieldType {
  return native?.system === "parquet" ? parseFields(native.type).get(NATIVE_KEY)! : type;
}

function isNeutral(type: FieldType): type is ColumnType {
  return type.kind === "array" ? isNeutral(type.element) : type.kind !== "struct" && type.kind !== "null";
}

/** Maps and legacy lists are left to inference. */
function fieldType(node: SchemaTree): FieldType {
  const { element, children } = node;
  if (element.repetition_type === "REPEATED") return NULL_TYPE;
  if (children.length === 0) return scalarType(element);
  if (hasItemField(node)) return { kind: "array", element: fieldType(children[0]!.children[0]!) };
  if (element.logical_type ?? element.converted_type) return NULL_TYPE;
  const fields = new Map<string, FieldType>();
  for (const child of children) {
    const inner = fieldType(child);
    fields.set(child.element.name, isTooWide(inner) ? NULL_TYPE : inner);
  }
  return { kind: "struct", fields };
}

/** Only the values show whether such a decimal can be written. */
function isTooWide(type: FieldType): boolean {
  return type.kind === "array" ? isTooWide(type.element) : type.kind === "decimal" && type.precision! > MAX_PRECISION;
}

function scalarType(element: SchemaTree["element"]): ColumnType {
  const { converted_type: converted, logical_type: logical } = element;
  const type = logical?.type ?? converted ?? "";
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
