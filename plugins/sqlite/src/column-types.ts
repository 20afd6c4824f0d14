import type { ColumnType } from "@mqb/sdk/tables";
import { affinityOf } from "./convert.ts";

/** The digits of a decimal number that survive a conversion to a double. */
const DOUBLE_DIGITS = 15;

/** Maps a declared type to its neutral type, or to `undefined` if the column may hold anything. SQLite enforces no sizes. */
export function neutralType(declared: string): ColumnType | undefined {
  if (/^json/i.test(declared)) return { kind: "json", serialized: true };
  if (/^(?:decimal|numeric)/i.test(declared)) return { kind: "decimal" };
  if (/blob|binary/i.test(declared)) return { kind: "binary" };
  const affinity = affinityOf(declared);
  if (affinity === "integer") return { kind: "integer", bits: 64 };
  if (affinity === "real") return { kind: "float", bits: 64 };
  if (affinity === "text") return { kind: "string" };
  if (/^bool/i.test(declared)) return { kind: "boolean" };
  if (/^(?:datetime|timestamp)/i.test(declared))
    return { kind: "timestamp", precision: 6, utc: /tz|with time zone/i.test(declared) };
  if (/^date$/i.test(declared)) return { kind: "date" };
  return /^time$/i.test(declared) ? { kind: "time", precision: 6 } : undefined;
}

/** Maps a neutral type to a declared type. A name that ends in TEXT keeps SQLite from converting values to doubles. */
export function sqliteType(type: ColumnType): string {
  switch (type.kind) {
    case "integer":
      return type.unsigned && type.bits === 64 ? "DECIMAL_TEXT" : "INTEGER";
    case "float":
      return "REAL";
    case "decimal":
      return (type.precision ?? Infinity) <= DOUBLE_DIGITS
        ? `DECIMAL(${type.precision},${type.scale ?? 0})`
        : "DECIMAL_TEXT";
    case "string":
    case "uuid":
      return "TEXT";
    case "binary":
      return "BLOB";
    case "timestamp":
      return type.utc ? "TIMESTAMPTZ" : "DATETIME";
    case "json":
    case "array":
      return "JSON_TEXT";
    default:
      return type.kind.toUpperCase();
  }
}
