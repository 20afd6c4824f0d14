import { errors } from "@mqb/sdk";
import type { ColumnDescription, ColumnType } from "@mqb/sdk/tables";
import { quoteName, quoteString } from "./client.ts";
import { isSafeType } from "./foreign-sql.ts";
import { hasLeaf, holdsBytes, isStructured, parseType } from "./types.ts";

/**
 * Words in a column's comment. ClickHouse has one type for text and bytes, and its JSON type holds only objects, so the first
 * two tell what a String holds. The third allows a route to widen the column. The last two tell an inferred time of day
 * from other strings, and an inferred timestamp without a time zone from an instant.
 */
export const MARKS = {
  binary: "mqb:binary",
  json: "mqb:json",
  inferred: "mqb:inferred",
  time: "mqb:time",
  local: "mqb:local",
} as const;

/** A row of DESCRIBE. */
export interface DescribedColumn {
  readonly name: string;
  readonly type: string;
  readonly default_type?: string;
  readonly comment?: string | undefined;
}

const MAX_DECIMAL_DIGITS = 76;
const BINARY_COMMENT = ` COMMENT '${MARKS.binary}'`;

export function hasMark({ comment }: Pick<DescribedColumn, "comment">, mark: keyof typeof MARKS): boolean {
  return comment?.split(/\s+/).includes(MARKS[mark]) ?? false;
}

/** @param isBinary The strings of the column are read as hex digits. */
export function describeColumn(column: DescribedColumn, isBinary: boolean): ColumnDescription {
  const { name, type } = column;
  const isJsonText = !isBinary && hasMark(column, "json") && parseType(type).name === "String";
  // Only a query can have these types.
  const isStorable = !hasLeaf(type, (leaf) => /^(?:Nothing|Interval)/.test(leaf.name));
  return {
    name,
    type: isJsonText ? { kind: "json", serialized: true } : neutralType(type, isBinary),
    nullable: parseType(type).nullable,
    native: isStorable ? { system: "clickhouse", type: isBinary ? type + BINARY_COMMENT : type } : undefined,
  };
}

/** Whether the strings inside a Map or Tuple from ClickHouse are hex digits, which the neutral type cannot express. */
export function hasBinaryLeaves({ native }: ColumnDescription): boolean {
  return native?.system === "clickhouse" && native.type.endsWith(BINARY_COMMENT);
}

export function neutralType(declared: string, isBinary = false): ColumnType {
  const type = parseType(declared);
  const { name, args } = type;
  const [, unsigned, width] = /^(U?)Int(\d+)$/.exec(name) ?? [];
  const bits = ([8, 16, 32, 64] as const).find((one) => one === Number(width));
  if (bits) return { kind: "integer", bits, unsigned: unsigned === "U" };
  if (width) return { kind: "decimal", precision: width === "128" ? 39 : 78, scale: 0 };
  if (name.startsWith("Interval")) return { kind: "integer", bits: 64 };
  if (holdsBytes(type))
    return { kind: isBinary ? "binary" : "string", ...(name === "FixedString" && { length: Number(args[0]) }) };
  switch (name) {
    case "Bool":
      return { kind: "boolean" };
    case "BFloat16":
    case "Float32":
    case "Float64":
      return { kind: "float", bits: name === "Float64" ? 64 : 32 };
    case "Decimal":
      return { kind: "decimal", precision: Number(args[0]), scale: Number(args[1]) };
    case "UUID":
      return { kind: "uuid" };
    case "Date":
    case "Date32":
      return { kind: "date" };
    case "Time":
    case "Time64":
      return { kind: "time", precision: Number(args[0] ?? 0) };
    case "DateTime":
    case "DateTime64":
      return { kind: "timestamp", precision: name === "DateTime" ? 0 : Number(args[0]), utc: true };
    case "Array":
      return { kind: "array", element: neutralType(args[0]!, isBinary) };
    default:
      return { kind: isStructured(type) || name === "Variant" || name === "Dynamic" ? "json" : "string" };
  }
}

/** Returns a column's name, type and comment, for CREATE TABLE and ALTER TABLE. */
export function columnDefinition({ name, type, nullable, native }: ColumnDescription, isInferred = false): string {
  if (native?.system === "clickhouse" && !(type.kind === "json" && type.serialized)) {
    const declared = native.type.endsWith(BINARY_COMMENT) ? native.type.slice(0, -BINARY_COMMENT.length) : native.type;
    if (isSafeType(declared)) return `${quoteName(name)} ${native.type}`;
    const reason = `the column ${JSON.stringify(name)} of the source has the unknown type ${JSON.stringify(declared.slice(0, 200))}`;
    throw errors.INVALID_CONFIG({ target: "ClickHouse", reason }, { hint: "create the table or column yourself" });
  }
  // An Array cannot be NULL, so a nullable one is stored as JSON text.
  const isJsonText = type.kind === "array" && (nullable || leafType(type).kind === "json");
  const stored: ColumnType = isJsonText ? { kind: "json" } : type;
  const { kind } = leafType(stored);
  const marks = [
    ...(kind === "binary" || kind === "json" ? [MARKS[kind]] : []),
    ...(isInferred ? inferredMarks(stored) : []),
  ];
  const comment = marks.length > 0 ? ` COMMENT ${quoteString(marks.join(" "))}` : "";
  return `${quoteName(name)} ${clickHouseType(stored, nullable)}${comment}`;
}

function inferredMarks(type: ColumnType): string[] {
  if (type.kind === "time") return [MARKS.inferred, MARKS.time];
  return type.kind === "timestamp" && !type.utc ? [MARKS.inferred, MARKS.local] : [MARKS.inferred];
}

/** Returns the type of the innermost elements of an array, or the type itself. */
export function leafType(type: ColumnType): ColumnType {
  return type.kind === "array" ? leafType(type.element) : type;
}

/** A decimal without a precision gets the same digits as in MySQL. */
export function digitsOf({ precision, scale = 0 }: Extract<ColumnType, { kind: "decimal" }>): {
  precision: number;
  scale: number;
} {
  return precision === undefined ? { precision: 65, scale: 30 } : { precision, scale };
}

export function clickHouseType(type: ColumnType, nullable: boolean): string {
  if (type.kind === "array") return `Array(${clickHouseType(type.element, true)})`;
  if (nullable) return `Nullable(${clickHouseType(type, false)})`;
  switch (type.kind) {
    case "boolean":
      return "Bool";
    case "integer":
      return `${type.unsigned ? "U" : ""}Int${type.bits}`;
    case "float":
      return `Float${type.bits}`;
    case "decimal": {
      const { precision, scale } = digitsOf(type);
      return precision > MAX_DECIMAL_DIGITS || scale < 0 || scale > precision
        ? "String"
        : `Decimal(${precision}, ${scale})`;
    }
    case "uuid":
      return "UUID";
    case "date":
      return "Date32";
    case "timestamp":
      return `DateTime64(${type.precision}, 'UTC')`;
    default:
      return "String";
  }
}
