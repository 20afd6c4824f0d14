import type { ColumnType } from "@mqb/sdk/tables";

const MAX_DECIMAL_DIGITS = 38;
const INTEGERS = { 8: "TINYINT", 16: "SMALLINT", 32: "INTEGER", 64: "BIGINT" };

const NEUTRAL_TYPES: Readonly<Record<string, ColumnType>> = {
  BOOLEAN: { kind: "boolean" },
  TINYINT: { kind: "integer", bits: 8 },
  SMALLINT: { kind: "integer", bits: 16 },
  INTEGER: { kind: "integer", bits: 32 },
  BIGINT: { kind: "integer", bits: 64 },
  UTINYINT: { kind: "integer", bits: 8, unsigned: true },
  USMALLINT: { kind: "integer", bits: 16, unsigned: true },
  UINTEGER: { kind: "integer", bits: 32, unsigned: true },
  UBIGINT: { kind: "integer", bits: 64, unsigned: true },
  HUGEINT: { kind: "decimal", precision: 39, scale: 0 },
  UHUGEINT: { kind: "decimal", precision: 39, scale: 0 },
  FLOAT: { kind: "float", bits: 32 },
  DOUBLE: { kind: "float", bits: 64 },
  BLOB: { kind: "binary" },
  UUID: { kind: "uuid" },
  JSON: { kind: "json" },
  DATE: { kind: "date" },
  TIME: { kind: "time", precision: 6 },
  TIMESTAMP_S: { kind: "timestamp", precision: 0, utc: false },
  TIMESTAMP_MS: { kind: "timestamp", precision: 3, utc: false },
  TIMESTAMP: { kind: "timestamp", precision: 6, utc: false },
  TIMESTAMP_NS: { kind: "timestamp", precision: 9, utc: false },
  "TIMESTAMP WITH TIME ZONE": { kind: "timestamp", precision: 6, utc: true },
};

/** Describes a DuckDB type for other systems. One that they lack, such as INTERVAL or a list, is copied as its text. */
export function neutralType(type: string): ColumnType {
  const decimal = /^DECIMAL\((\d+), ?(\d+)\)$/.exec(type);
  if (decimal) return { kind: "decimal", precision: Number(decimal[1]), scale: Number(decimal[2]) };
  return NEUTRAL_TYPES[type] ?? { kind: "string" };
}

/** Chooses the type of a new column. */
export function columnType(type: ColumnType): string {
  switch (type.kind) {
    case "integer":
      return (type.unsigned ? "U" : "") + INTEGERS[type.bits];
    case "float":
      return type.bits === 32 ? "FLOAT" : "DOUBLE";
    case "decimal": {
      // DOUBLE would lose digits of a longer number.
      const { precision = Infinity, scale = 0 } = type;
      return precision <= MAX_DECIMAL_DIGITS ? `DECIMAL(${precision},${scale})` : "VARCHAR";
    }
    case "timestamp":
      return type.utc ? "TIMESTAMP WITH TIME ZONE" : "TIMESTAMP";
    case "string":
      return "VARCHAR";
    case "binary":
      return "BLOB";
    case "array":
      return "JSON";
    default:
      // BOOLEAN, DATE, TIME, UUID and JSON have the same names in both.
      return type.kind.toUpperCase();
  }
}
