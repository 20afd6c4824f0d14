import { isJsonArray, isJsonObject, type JsonValue, parseJson } from "@mqb/json";
import { type ColumnType, InvalidValue } from "@mqb/sdk/tables";

/** The type of a field without values. In a description, it leaves the type to inference. */
export const NULL_TYPE = { kind: "null" } as const;

type IntegerType = Extract<ColumnType, { kind: "integer" }> & {
  /** A value is beyond 2^53. Readers would round it if later files made the column a double. */
  readonly isLarge?: boolean;
};

export type ScalarType = Exclude<ColumnType, { kind: "array" | "integer" }> | IntegerType | typeof NULL_TYPE;
export type Fields = ReadonlyMap<string, FieldType>;

/** The type of a Parquet column or of a part of one. */
export type FieldType =
  | ScalarType
  | { readonly kind: "array"; readonly element: FieldType }
  | { readonly kind: "struct"; readonly fields: Fields };

export const MAX_PRECISION = 38;
/** A double preserves every decimal of up to this many digits. */
export const DOUBLE_DIGITS = 15;

const INTEGER_DIGITS = { 8: 3, 16: 5, 32: 10, 64: 19 } as const;
const INTEGER_BITS = [8, 16, 32, 64] as const;
/** Follows the name of an integer type in a stored schema. */
const LARGE_SUFFIX = " beyond 2^53";

const NAME = /^([a-z_]+?)(8|16|32|64)?(?:\( ?(\d+) ?(?:, ?(\d+) ?)?\))?$/;
const ALIASES = new Map([
  ["bool", "boolean"],
  ["integer", "int"],
  ["bigint", "int"],
  ["double", "float"],
  ["numeric", "decimal"],
  ["text", "string"],
  ["varchar", "string"],
  ["bytes", "binary"],
  ["timestamptz", "timestamp"],
]);
const EXPECTED =
  "boolean, int8 to int64, uint8 to uint64, float32, double, decimal(PRECISION,SCALE) of up to 38 digits, string, binary, uuid, date, time, timestamp, local_timestamp, json or list<TYPE>";

/**
 * Parses the option `schema`: a map from field names to type names, maps (structs) or lists of one type. A dot in a name
 * selects the field of a struct, unless it follows a backslash.
 * @throws An `InvalidValue` that names the field.
 * @example parseDeclaration({ at: "timestamp", "address.city": "string", items: [{ price: "decimal(10,2)" }] })
 */
export function parseDeclaration(declaration: Readonly<Record<string, unknown>>): Fields {
  return parseFields(JSON.stringify(declaration));
}

/** Parses the result of `formatFields`. @throws An `InvalidValue`, or an error for invalid JSON. */
export function parseFields(json: string): Fields {
  const value = parseJson(Buffer.from(json));
  if (!isJsonObject(value)) throw new InvalidValue("it is not a map of fields");
  return fieldsOf(value, "");
}

/** Returns JSON in the syntax of the option `schema`. */
export function formatFields(fields: Fields): string {
  const key = (name: string): string => JSON.stringify(name.replace(/[.\\]/g, "\\$&"));
  return `{${Array.from(fields, ([name, type]) => `${key(name)}:${formatType(type)}`).join(",")}}`;
}

function formatType(type: FieldType): string {
  if (type.kind === "struct") return formatFields(type.fields);
  if (type.kind === "integer" && type.isLarge) return `"${typeName(type)}${LARGE_SUFFIX}"`;
  return type.kind === "array" ? `[${formatType(type.element)}]` : `"${typeName(type)}"`;
}

/** Scalar types with equal names have the same Parquet form. */
export function typeName(type: FieldType): string {
  switch (type.kind) {
    case "integer":
      return `${type.unsigned ? "u" : ""}int${type.bits}`;
    case "float":
      return type.bits === 32 ? "float32" : "double";
    case "decimal":
      return type.precision === undefined ? "decimal" : `decimal(${type.precision},${type.scale ?? 0})`;
    case "time":
      return `time(${fractionDigits(type)})`;
    case "timestamp":
      return `${type.utc ? "" : "local_"}timestamp(${fractionDigits(type)})`;
    case "array":
      return `list<${typeName(type.element)}>`;
    default:
      return type.kind;
  }
}

/** Returns the fractional digits of the unit in which a time or timestamp is stored. */
export function fractionDigits({ kind, precision }: { readonly kind: string; readonly precision: number }): 3 | 6 | 9 {
  if (precision > 6) return 9;
  return kind === "timestamp" && precision === 3 ? 3 : 6;
}

export function isScalar(type: FieldType): type is ScalarType {
  return type.kind !== "array" && type.kind !== "struct";
}

export function isNumeric({ kind }: FieldType): boolean {
  return kind === "integer" || kind === "decimal" || kind === "float";
}

/** Includes the decimals that Parquet has no type for, such as PostgreSQL's `numeric(2,-3)`. */
export function isUnboundedDecimal(type: ScalarType): boolean {
  if (type.kind !== "decimal") return false;
  const { precision = Infinity, scale = 0 } = type;
  return precision > MAX_PRECISION || scale < 0 || scale > precision;
}

/** Returns the type to which a reader converts files of both types, or `undefined` if that could change a value. */
export function widerType(first: ScalarType, second: ScalarType): ScalarType | undefined {
  const integer = first.kind === "integer" && second.kind === "integer" ? widerInteger(first, second) : undefined;
  if (integer) return integer;
  if (typeName(first) === typeName(second)) return first;
  if (first.kind === "float" || second.kind === "float")
    return fitsDouble(first) && fitsDouble(second) ? { kind: "float", bits: 64 } : undefined;

  const [left, right] = [digitsOf(first), digitsOf(second)];
  const scale = Math.max(left.scale, right.scale);
  const precision = Math.max(left.integer, right.integer) + scale;
  return precision <= MAX_PRECISION ? { kind: "decimal", precision, scale } : undefined;
}

function widerInteger(first: IntegerType, second: IntegerType): IntegerType | undefined {
  const unsigned = first.unsigned === true && second.unsigned === true;
  const needed = Math.max(...[first, second].map((type) => (type.unsigned && !unsigned ? type.bits + 1 : type.bits)));
  const bits = INTEGER_BITS.find((width) => width >= needed);
  return bits && { kind: "integer", bits, unsigned, isLarge: first.isLarge === true || second.isLarge === true };
}

function fitsDouble(type: ScalarType): boolean {
  if (type.kind === "decimal") return (type.precision ?? Infinity) <= DOUBLE_DIGITS;
  return type.kind === "float" || (type.kind === "integer" && !type.isLarge);
}

/** The digits before and after the point. A type that no decimal holds has infinitely many. */
function digitsOf(type: ScalarType): { readonly integer: number; readonly scale: number } {
  if (type.kind === "integer")
    return { integer: INTEGER_DIGITS[type.bits] + (type.unsigned && type.bits === 64 ? 1 : 0), scale: 0 };
  if (type.kind !== "decimal") return { integer: Infinity, scale: 0 };
  const { precision = Infinity, scale = 0 } = type;
  return { integer: precision - scale, scale };
}

/** Two schemas give different types to one field. */
export class TypeConflict extends InvalidValue {
  readonly field: string;
  readonly first: string;
  readonly second: string;

  constructor(field: string, first: FieldType, second: FieldType) {
    super(`the field "${field}" is both ${typeName(first)} and ${typeName(second)}`);
    this.field = field;
    this.first = typeName(first);
    this.second = typeName(second);
  }
}

/**
 * Returns the fields of `first`, followed by those that only `second` has, at every depth.
 * @param unite Returns the type of a scalar that both have, or `undefined` for a conflict. By default they must be equal.
 * @throws A `TypeConflict`.
 */
export function uniteFields(first: Fields, second: Fields, unite: UniteScalars = equalType, prefix = ""): Fields {
  const fields = new Map(first);
  for (const [name, type] of second) {
    const known = fields.get(name);
    fields.set(name, known ? uniteTypes(known, type, unite, prefix + name) : type);
  }
  return fields;
}

type UniteScalars = (first: ScalarType, second: ScalarType) => ScalarType | undefined;

function equalType(first: ScalarType, second: ScalarType): ScalarType | undefined {
  return typeName(first) === typeName(second) ? first : undefined;
}

/**
 * A declared type must equal the stored one, or be a wider number.
 * @throws A `TypeConflict`.
 */
export function checkDeclaration(stored: Fields, declared: Fields): void {
  uniteFields(stored, declared, (first, second) => {
    const wider = widerType(first, second);
    return wider && equalType(wider, second);
  });
}

function uniteTypes(first: FieldType, second: FieldType, unite: UniteScalars, path: string): FieldType {
  if (first.kind === "null") return second;
  if (second.kind === "null") return first;
  if (first.kind === "struct" && second.kind === "struct")
    return { kind: "struct", fields: uniteFields(first.fields, second.fields, unite, `${path}.`) };
  if (first.kind === "array" && second.kind === "array")
    return { kind: "array", element: uniteTypes(first.element, second.element, unite, `${path}[]`) };
  const united = isScalar(first) && isScalar(second) ? unite(first, second) : undefined;
  if (!united) throw new TypeConflict(path, first, second);
  return united;
}

function fieldsOf(members: ReadonlyMap<string, JsonValue>, prefix: string): Fields {
  const fields = new Map<string, FieldType>();
  for (const [key, value] of members) {
    const [name = "", ...nested] = splitPath(key);
    const type = nested.reduceRight<FieldType>(
      (inner, step) => ({ kind: "struct", fields: new Map([[step, inner]]) }),
      typeOf(value, prefix + key),
    );
    const known = fields.get(name);
    fields.set(name, known ? uniteTypes(known, type, equalType, prefix + name) : type);
  }
  return fields;
}

function splitPath(key: string): string[] {
  const steps = [""];
  for (const [token] of key.matchAll(/\\[.\\]|./gs)) {
    if (token === ".") steps.push("");
    else steps[steps.length - 1] += token.at(-1)!;
  }
  return steps;
}

function typeOf(value: JsonValue, path: string): FieldType {
  if (isJsonObject(value) && value.size > 0) return { kind: "struct", fields: fieldsOf(value, `${path}.`) };
  if (isJsonArray(value) && value.length === 1) return { kind: "array", element: typeOf(value[0]!, `${path}[]`) };
  if (typeof value !== "string")
    throw new InvalidValue(`the field "${path}" needs a type name, a map of fields, or a list of one type`);
  const text = value.trim().toLowerCase();
  const element = /^list<(.+)>$/.exec(text)?.[1] ?? /^(.+)\[\]$/.exec(text)?.[1];
  if (element !== undefined) return { kind: "array", element: typeOf(element, path) };
  const type = scalarOf(text.replace(LARGE_SUFFIX, ""));
  if (type?.kind === "integer" && text.endsWith(LARGE_SUFFIX)) return { ...type, isLarge: true };
  if (!type) throw new InvalidValue(`the field "${path}" has the unknown type "${value}"; expected ${EXPECTED}`);
  return type;
}

function scalarOf(text: string): ScalarType | undefined {
  const [, written = "", width, precision, scale] = NAME.exec(text) ?? [];
  const name = ALIASES.get(written) ?? written;
  if (precision !== undefined)
    return width === undefined ? withPrecision(name, Number(precision), Number(scale ?? 0)) : undefined;
  const bits = Number(width ?? 64) as 8 | 16 | 32 | 64;
  if (name === "int" || name === "uint") return { kind: "integer", bits, ...(name === "uint" && { unsigned: true }) };
  if (name === "float") return bits === 32 || bits === 64 ? { kind: "float", bits } : undefined;
  if (width !== undefined || name === "decimal") return undefined;
  const kind = (["boolean", "string", "binary", "uuid", "date", "json", "null"] as const).find(
    (known) => known === name,
  );
  return kind ? { kind } : withPrecision(name, 6, 0);
}

function withPrecision(name: string, precision: number, scale: number): ScalarType | undefined {
  if (name === "decimal")
    return precision >= Math.max(scale, 1) && precision <= MAX_PRECISION ? { kind: name, precision, scale } : undefined;
  if (precision > 9 || scale > 0) return undefined;
  if (name === "time") return { kind: name, precision };
  const utc = name === "timestamp";
  return utc || name === "local_timestamp" ? { kind: "timestamp", precision, utc } : undefined;
}
