import type { ColumnType } from "@mqb/sdk/tables";

const SIMPLE_TYPES: ReadonlyMap<string, ColumnType> = new Map<string, ColumnType>([
  ["boolean", { kind: "boolean" }],
  ["smallint", { kind: "integer", bits: 16 }],
  ["integer", { kind: "integer", bits: 32 }],
  ["bigint", { kind: "integer", bits: 64 }],
  ["oid", { kind: "integer", bits: 32, unsigned: true }],
  ["real", { kind: "float", bits: 32 }],
  ["double precision", { kind: "float", bits: 64 }],
  ["bytea", { kind: "binary" }],
  ["date", { kind: "date" }],
  ["uuid", { kind: "uuid" }],
  ["json", { kind: "json" }],
  ["jsonb", { kind: "json" }],
]);

/** Maps a type as `format_type` prints it, such as `numeric(10,2)`, to its neutral type. */
export function neutralType(declared: string): ColumnType {
  if (declared.endsWith("[]")) return { kind: "array", element: neutralType(declared.slice(0, -2)) };
  const [size, scale = 0] = /\((.*)\)/.exec(declared)?.[1]?.split(",").map(Number) ?? [];
  const name = declared.replace(/\(.*\)/, "");
  switch (name) {
    case "numeric":
      return size === undefined || scale < 0 || scale > size
        ? { kind: "decimal" }
        : { kind: "decimal", precision: size, scale };
    case "character":
    case "character varying":
      return { kind: "string", ...(size !== undefined && { length: size }) };
    case "time without time zone":
      return { kind: "time", precision: size ?? 6 };
    case "timestamp with time zone":
    case "timestamp without time zone":
      return { kind: "timestamp", precision: size ?? 6, utc: !name.includes("without") };
    default:
      return SIMPLE_TYPES.get(name) ?? { kind: "string" };
  }
}

/** Maps a neutral type to the PostgreSQL type that stores all of its values. */
export function postgresType(type: ColumnType): string {
  switch (type.kind) {
    case "integer": {
      const bits = type.unsigned ? type.bits * 2 : type.bits;
      if (bits <= 16) return "smallint";
      if (bits === 32) return "integer";
      return bits === 64 ? "bigint" : "numeric(20,0)";
    }
    case "float":
      return type.bits === 32 ? "real" : "double precision";
    case "decimal":
      return type.precision === undefined ? "numeric" : `numeric(${type.precision},${type.scale ?? 0})`;
    case "string":
      return type.length ? `character varying(${type.length})` : "text";
    case "binary":
      return "bytea";
    case "time":
      return "time";
    case "timestamp":
      return type.utc ? "timestamptz" : "timestamp";
    case "json":
      return "jsonb";
    case "array":
      // The elements of a PostgreSQL array cannot be arrays of different lengths.
      return ["array", "json", "binary"].includes(type.element.kind) ? "jsonb" : `${postgresType(type.element)}[]`;
    default:
      return type.kind;
  }
}
