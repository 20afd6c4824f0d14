import type { ColumnType } from "@mqb/sdk/tables";

const INTEGER_BITS: ReadonlyMap<string, 8 | 16 | 32 | 64> = new Map([
  ["tinyint", 8],
  ["smallint", 16],
  ["mediumint", 32],
  ["int", 32],
  ["bigint", 64],
] as const);
/** The names of the type codes that the client protocol and the binary log share. Every other code is a string. */
const TYPE_NAMES: Readonly<Record<number, string>> = {
  1: "tinyint",
  2: "smallint",
  3: "int",
  4: "float",
  5: "double",
  7: "timestamp",
  8: "bigint",
  9: "mediumint",
  10: "date",
  11: "time",
  12: "datetime",
  13: "year",
  14: "date",
  16: "bit",
  17: "timestamp",
  18: "datetime",
  19: "time",
  245: "json",
  246: "decimal",
};

/** @param holdsBytes Whether a string type has the binary character set. */
export function baseOfCode(code: number, holdsBytes: boolean): string {
  return TYPE_NAMES[code] ?? (holdsBytes ? "blob" : "text");
}

export function isBytes(base: string): boolean {
  return /(?:blob|binary)$|^(?:vector|geom.*|(?:multi)?(?:point|linestring|polygon))$/.test(base);
}

/**
 * Maps a column type to its neutral type. `tinyint(1)` stays an integer, because it can hold values other than 0 and 1.
 * @param base The type's name, such as `decimal`. MariaDB's JSON columns have the base `json`.
 * @param declared The full type, such as `decimal(10,2) unsigned`.
 */
export function neutralType(base: string, declared: string): ColumnType {
  const [size = 0, scale = 0] = /\(([\d,]+)\)/.exec(declared)?.[1]?.split(",").map(Number) ?? [];
  const bits = INTEGER_BITS.get(base);
  if (bits) return { kind: "integer", bits, ...(/\bunsigned\b/i.test(declared) && { unsigned: true }) };
  switch (base) {
    case "year":
      return { kind: "integer", bits: 16 };
    case "float":
    case "double":
      return { kind: "float", bits: base === "float" ? 32 : 64 };
    case "decimal":
      return { kind: "decimal", precision: size, scale };
    case "char":
    case "varchar":
      return { kind: "string", length: size };
    case "binary":
    case "varbinary":
      return { kind: "binary", length: size };
    case "bit":
      return size === 1 ? { kind: "boolean" } : { kind: "binary", length: Math.ceil(size / 8), latin1: true };
    case "date":
    case "uuid":
      return { kind: base };
    case "time":
      return { kind: "time", precision: size };
    case "datetime":
    case "timestamp":
      return { kind: "timestamp", precision: size, utc: base === "timestamp" };
    case "json":
      return { kind: "json", serialized: true };
    default:
      return { kind: isBytes(base) ? "binary" : "string" };
  }
}

const INTEGER_NAMES = { 8: "tinyint", 16: "smallint", 32: "int", 64: "bigint" } as const;
/** InnoDB limits an index to 3072 bytes, and a character takes up to four. */
const KEY_CHARACTERS = 768;
/** Longer VARCHAR columns would soon exceed the row size limit. */
const MAX_INLINE = 255;

/**
 * Maps a neutral type to the MySQL type that stores its values. A decimal without a precision gets the largest one.
 * @param keyColumns The number of key columns if this is one of them, otherwise 0.
 */
export function mysqlType(type: ColumnType, keyColumns: number): string {
  switch (type.kind) {
    case "integer":
      return `${INTEGER_NAMES[type.bits]}${type.unsigned ? " unsigned" : ""}`;
    case "float":
      return type.bits === 32 ? "float" : "double";
    case "decimal": {
      const { precision = 65, scale = type.precision === undefined ? 30 : 0 } = type;
      return precision > 65 || scale > 30 ? "longtext" : `decimal(${precision},${scale})`;
    }
    case "string":
    case "binary": {
      const limit = keyColumns > 0 ? Math.floor(KEY_CHARACTERS / keyColumns) : MAX_INLINE;
      const length = type.length || Infinity;
      if (length > limit && keyColumns === 0) return type.kind === "string" ? "longtext" : "longblob";
      return `${type.kind === "string" ? "varchar" : "varbinary"}(${Math.min(length, limit)})`;
    }
    case "uuid":
      return "char(36)";
    case "time":
      return `time(${Math.min(type.precision, 6)})`;
    case "timestamp":
      // TIMESTAMP ends in 2038, so instants are stored in UTC.
      return `datetime(${Math.min(type.precision, 6)})`;
    case "array":
      return "json";
    default:
      return type.kind;
  }
}
