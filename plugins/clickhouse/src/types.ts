/** Parses ClickHouse's type names, and walks JSON values by them. */
import { isJsonArray, isJsonObject, type JsonValue } from "@mqb/json";
import type { ValueConverter } from "@mqb/sdk/tables";

export interface ParsedType {
  readonly name: string;
  readonly args: readonly string[];
  readonly nullable: boolean;
}

export type Converter = ValueConverter<JsonValue>;

const GEOMETRY = "Point|Ring|LineString|MultiLineString|Polygon|MultiPolygon|Geometry";
const STRUCTURED = new RegExp(`^(?:Array|Tuple|Map|Nested|JSON|${GEOMETRY})$`);

/** Splits a type into its name and arguments, and removes wrappers that do not affect its values. */
export function parseType(text: string): ParsedType {
  const [, name = "", inner = ""] = /^\s*(\w+)(?:\((.*)\))?\s*$/s.exec(text) ?? [];
  const args = [""];
  let depth = 0;
  for (const [piece] of inner.matchAll(/'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`|./gs)) {
    if (piece === "(") depth++;
    if (piece === ")") depth--;
    if (piece === "," && depth === 0) args.push("");
    else args[args.length - 1] += piece;
  }
  if (name === "Nullable") return { ...parseType(inner), nullable: true };
  if (name === "LowCardinality" || name === "SimpleAggregateFunction") return parseType(args.at(-1)!);
  return { name, args: inner ? args.map((arg) => arg.trim()) : [], nullable: name === "Variant" || name === "Dynamic" };
}

/** Returns the elements of a Tuple or Nested. Those of an unnamed tuple have no `name`. */
export function tupleElements({ args }: ParsedType): { name: string | undefined; type: string }[] {
  return args.map((arg) => {
    const [, plain, quoted, type = arg] = /^(?:(\w+)|`(.*?)`)\s+(.*)$/s.exec(arg) ?? [];
    return { name: plain ?? quoted, type };
  });
}

/** Whether values are JSON arrays or objects. */
export function isStructured({ name }: ParsedType): boolean {
  return STRUCTURED.test(name);
}

/** Whether values are arbitrary bytes. */
export function holdsBytes({ name }: ParsedType): boolean {
  return name === "String" || name === "FixedString" || name === "AggregateFunction";
}

export function isDateTime({ name }: ParsedType): boolean {
  return name === "DateTime" || name === "DateTime64";
}

/** Returns the time zone of a DateTime or DateTime64, or `undefined` for UTC. */
export function localZone({ args }: ParsedType, serverZone: string): string | undefined {
  const zone = /^'(.*)'$/.exec(args.at(-1) ?? "")?.[1] ?? serverZone;
  return /^(?:Etc\/)?UTC$/.test(zone) ? undefined : zone;
}

/** Whether the type, or a type inside its arrays, maps and tuples, satisfies the predicate. */
export function hasLeaf(type: string, predicate: (leaf: ParsedType) => boolean): boolean {
  return compileLeaves(type, (leaf) => (predicate(leaf) ? (value) => value : undefined)) !== undefined;
}

/**
 * Applies converters to the values inside arrays, maps and tuples, and to the keys of maps. Null, and a value that does not
 * have the type's structure, is unchanged.
 * @returns `undefined` if no leaf has a converter.
 */
export function compileLeaves(text: string, leaf: (type: ParsedType) => Converter | undefined): Converter | undefined {
  const type = parseType(text);
  const convert = compileNotNull(type, leaf);
  return convert && ((value) => (value === null ? null : convert(value)));
}

function compileNotNull(type: ParsedType, leaf: (type: ParsedType) => Converter | undefined): Converter | undefined {
  const { name, args } = type;
  if (name === "Array" || name === "Nested") {
    const item = compileLeaves(name === "Array" ? args[0]! : `Tuple(${args.join()})`, leaf);
    return item && ((value) => (isJsonArray(value) ? value.map((one) => item(one)) : value));
  }
  if (name === "Map") {
    const [key, item] = args.map((arg) => compileLeaves(arg, leaf));
    if (!key && !item) return undefined;
    return (value) =>
      isJsonObject(value) ? new Map(Array.from(value, ([k, v]) => [String(apply(key, k)), apply(item, v)])) : value;
  }
  if (name !== "Tuple") return leaf(type);
  const elements = tupleElements(type).map((one) => ({ ...one, convert: compileLeaves(one.type, leaf) }));
  if (!elements.some(({ convert }) => convert)) return undefined;
  const named = new Map(elements.map((one) => [one.name, one.convert]));
  return (value) => {
    if (isJsonArray(value)) return value.map((item, i) => apply(elements[i]?.convert, item));
    return isJsonObject(value) ? new Map(Array.from(value, ([k, v]) => [k, apply(named.get(k), v)])) : value;
  };
}

function apply(convert: Converter | undefined, value: JsonValue): JsonValue {
  return convert ? convert(value) : value;
}
