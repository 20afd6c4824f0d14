import { formatPath, nearest, type Problem, type Registry } from "@mqb/core";
import { readDuration } from "@mqb/sdk/tables";
import type { Source } from "../document/source-map.ts";
import { isSecretName } from "../redact/secret-names.ts";
import { redactUri } from "../redact/uri.ts";
import { keyOfPath } from "./coerce.ts";
import type { Field } from "./field.ts";
import { createSchemas } from "./schemas.ts";
import { type VisitedValue, walkRoute } from "./walk.ts";

interface Explanation {
  readonly message: string;
  readonly hint?: string;
}

/** The origin of a value, for messages. */
interface ValueOrigin {
  readonly source?: Source;
  readonly variables: readonly string[];
  /** The value as written, which may differ from its parsed form, as `0510` and `1.10` do. */
  readonly text?: string | undefined;
}

const MAX_VALUE_LENGTH = 60;

/**
 * Describes the actual and expected value of an invalid field. Returns undefined if type and range are valid, in which
 * case the schema's own message applies.
 */
export function explainInvalidValue(visited: VisitedValue, origin: ValueOrigin): Explanation | undefined {
  const { field, owner, value } = visited;
  if (!field || !owner || field.types.size === 0 || value === undefined) return undefined;
  if (matchesSchema(value, field)) return undefined;
  const name = formatPath(owner.path);
  const subject = name === "" ? `"${owner.name}"` : `"${name}" of "${owner.name}"`;
  const hint = hintFor(visited, field, origin);
  const isNumberForString = !visited.isSecret && typeof value === "number" && field.types.has("string");
  return {
    message: `${subject} takes ${describeExpected(field)}, not ${isNumberForString ? "the number " : ""}${formatValue(visited, origin)}`,
    ...(hint === undefined ? {} : { hint }),
  };
}

/** The hint for a string in a route option, which has no schema. */
export function routeOptionHint(
  { path, value, isSecret }: VisitedValue,
  { variables }: ValueOrigin,
): string | undefined {
  if (path.length !== 1 || typeof value !== "string" || isSecret || path[0] === "schedule") return undefined;
  if (variables.length > 0) return `its value comes from ${variables.join(", ")}`;
  return /^\d+$/.test(value) ? "write it without quotes" : unitHint(value, String(path[0]));
}

/** Formats a value for a message: truncated, without secrets, and with the variables it came from. */
function formatValue({ value, isSecret }: Pick<VisitedValue, "value" | "isSecret">, origin: ValueOrigin): string {
  const names = [...origin.variables, ...(origin.source && "variable" in origin.source ? [origin.source.name] : [])];
  const from = origin.variables.length > 0 ? ` (from ${origin.variables.join(", ")})` : "";
  if (isSecret || names.some(isSecretVariable)) return `${typeName(value)}${from}`;
  if (typeof value === "string") {
    const redacted = redactUri(truncate(value));
    return `${JSON.stringify(redacted)}${from}`;
  }
  const isScalar = ["number", "bigint", "boolean"].includes(typeof value);
  return `${isScalar ? truncate(asWritten(value, origin)) : typeName(value)}${from}`;
}

/** The text of a number or boolean. An alias or a tag is not its text. */
function asWritten(value: unknown, { text }: ValueOrigin): string {
  return text !== undefined && /^[\w.+-]+$/.test(text) ? text : String(value);
}

function truncate(text: string): string {
  return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text;
}

function isSecretVariable(name: string): boolean {
  return isSecretName(name.split("__").at(-1)!.toLowerCase());
}

function matchesSchema(value: unknown, field: Field): boolean {
  return field.options.some((option) => {
    const types = typeof option.type === "string" ? [option.type] : ((option.type as readonly string[]) ?? []);
    if (types.length > 0 && !types.some((type) => hasType(value, type))) return false;
    const listed = option.enum ?? ("const" in option ? [option["const"]] : undefined);
    if (listed && !listed.includes(value)) return false;
    if (typeof value !== "number") return true;
    const [min, max] = rangeOf(option);
    return value >= min && value <= max;
  });
}

function hasType(value: unknown, type: string): boolean {
  if (type === "integer") return Number.isInteger(value);
  if (type === "array") return Array.isArray(value);
  if (type === "null") return value === null;
  if (type === "object") return typeof value === "object" && value !== null && !Array.isArray(value);
  return typeof value === type;
}

function describeExpected(field: Field): string {
  const parts: string[] = [];
  const choices = new Set<string>();
  for (const option of field.options) {
    const listed = option.enum ?? ("const" in option ? [option["const"]] : undefined);
    const types = typeof option.type === "string" ? [option.type] : ((option.type as readonly string[]) ?? []);
    if (listed) for (const choice of listed) choices.add(String(choice));
    else if (types.includes("boolean")) for (const choice of ["true", "false"]) choices.add(choice);
    else for (const type of types) if (type !== "null") parts.push(describeType(type, option));
  }
  choices.delete("null");
  return joinWithOr([...new Set([...choices, ...parts])]);
}

function describeType(type: string, option: Readonly<Record<string, unknown>>): string {
  if (type === "integer" || type === "number") {
    const [min, max] = rangeOf(option);
    const what = type === "integer" ? "an integer" : "a number";
    const isUnbounded = max >= Number.MAX_SAFE_INTEGER;
    if (min <= Number.MIN_SAFE_INTEGER) return isUnbounded ? what : `${what} of at most ${max}`;
    if (isUnbounded && option["exclusiveMinimum"] === min) return `${what} > ${min}`;
    return isUnbounded ? `${what} of at least ${min}` : `${what} from ${min} to ${max}`;
  }
  if (type === "string") return "a string";
  return type === "array" ? "a list" : "a map";
}

function rangeOf(option: Readonly<Record<string, unknown>>): readonly [number, number] {
  const number = (key: string): number | undefined => (typeof option[key] === "number" ? option[key] : undefined);
  return [
    number("minimum") ?? number("exclusiveMinimum") ?? Number.NEGATIVE_INFINITY,
    number("maximum") ?? number("exclusiveMaximum") ?? Number.POSITIVE_INFINITY,
  ];
}

function hintFor({ value, isSecret, owner }: VisitedValue, field: Field, origin: ValueOrigin): string | undefined {
  const accepts = (type: string): boolean => field.types.has(type);
  const typeHint = field.annotations["type-hint"];
  if (typeof typeHint === "string" && ![...field.types].some((type) => hasType(value, type))) return typeHint;

  if (accepts("array") && field.options.some((option) => isListOf(option, value))) return "write it as a list: [ … ]";
  if (typeof value === "string") return isSecret ? undefined : hintForString(value, field, String(owner?.path.at(-1)));
  if (accepts("string") && field.choices.length === 0 && ["number", "bigint", "boolean"].includes(typeof value)) {
    const text = asWritten(value, origin);
    return isSecret || text.length > MAX_VALUE_LENGTH ? "put it in quotes" : `write "${text}"`;
  }
  const isUnbounded = field.options.every((option) => rangeOf(option)[1] >= Number.MAX_SAFE_INTEGER);
  if (typeof value === "bigint" && value > 0 && isUnbounded && (accepts("number") || accepts("integer"))) {
    return `the largest supported integer is ${Number.MAX_SAFE_INTEGER}`;
  }
  return undefined;
}

function hintForString(value: string, field: Field, name: string): string | undefined {
  const accepts = (type: string): boolean => field.types.has(type);
  const elsewhere = (field.annotations["value-hints"] as Readonly<Record<string, string>> | undefined)?.[value];
  if (elsewhere !== undefined) return elsewhere;
  const near = nearest(value, field.choices) ?? field.choices.find((choice) => equalsLoosely(choice, value));
  if (near !== undefined) return `did you mean "${near}"?`;
  if (accepts("boolean") && /^(?:yes|on|y|true)$/i.test(value)) return "write true";
  if (accepts("boolean") && /^(?:no|off|n|false)$/i.test(value)) return "write false";
  const isNumber = value.trim() !== "" && Number.isFinite(Number(value));
  if (isNumber && (accepts("number") || accepts("integer"))) return "write it without quotes";
  return accepts("number") || accepts("integer") ? unitHint(value, name) : undefined;
}

function isListOf(option: Readonly<Record<string, unknown>>, value: unknown): boolean {
  const items = option["items"] as { readonly type?: unknown } | undefined;
  return option["type"] === "array" && items?.type === typeof value;
}

function equalsLoosely(a: string, b: string): boolean {
  const plain = (text: string): string => text.toLowerCase().replace(/[^a-z0-9]/g, "");
  return plain(a) === plain(b);
}

function typeName(value: unknown): string {
  if (value === null) return "nothing (null)";
  if (Array.isArray(value)) return "a list";
  if (typeof value === "object") return "a map";
  if (typeof value === "bigint") return "a number";
  return typeof value === "string" ? "a string" : `a ${typeof value}`;
}

function joinWithOr(parts: readonly string[]): string {
  return parts.length < 2 ? (parts[0] ?? "nothing") : `${parts.slice(0, -1).join(", ")} or ${parts.at(-1)}`;
}

/** Adds the actual and expected value to the problems of a route that has no source document. Secrets are omitted. */
export function explainProblems(problems: readonly Problem[], route: unknown, registry: Registry): Problem[] {
  if (!problems.some(isInvalidValue)) return [...problems];
  const visited = new Map<string, VisitedValue>();
  walkRoute(route, registry, createSchemas(), (item) => visited.set(keyOfPath(item.path), item));
  return problems.map((problem) => {
    const item = isInvalidValue(problem) ? visited.get(keyOfPath(problem.path)) : undefined;
    const isLostTemplate = item?.value === "" && item.field?.annotations["template"] !== undefined;
    if (isLostTemplate) return { ...problem, hint: "a shell removes ${payload:…} unless it is in single quotes" };
    return { ...problem, ...(item && explainInvalidValue(item, { variables: [] })) };
  });
}

function isInvalidValue({ code }: Problem): boolean {
  return code === "MQB_CONFIG_VALUE";
}

const SIZES: Readonly<Record<string, number>> = {
  b: 1,
  kb: 1000,
  mb: 1000 ** 2,
  gb: 1000 ** 3,
  kib: 1024,
  mib: 1024 ** 2,
  gib: 1024 ** 3,
};

/** The unit implied by the suffix of a field name. */
const FIELD_UNITS: readonly {
  readonly suffix: RegExp;
  readonly unit: string;
  readonly read: (text: string) => number | undefined;
  readonly divisor: number;
}[] = [
  { suffix: /_ms$/, unit: "milliseconds", read: readDuration, divisor: 1 },
  { suffix: /_(?:secs?|seconds)$/, unit: "seconds", read: readDuration, divisor: 1000 },
  { suffix: /_bytes$/, unit: "bytes", read: readSize, divisor: 1 },
];

function readSize(text: string): number | undefined {
  const [, number, unit = ""] = /^(\d+(?:\.\d+)?)\s*([kmg]i?b|b)$/.exec(text) ?? [];
  const factor = SIZES[unit];
  return factor === undefined ? undefined : Number(number) * factor;
}

/** Suggests the number to use instead of a value such as `30s`. Returns undefined if the value has no unit. */
export function unitHint(text: string, field: string): string | undefined {
  const lowerCase = text.toLowerCase();
  if ((readDuration(lowerCase) ?? readSize(lowerCase)) === undefined) return undefined;
  const fieldUnit = FIELD_UNITS.find(({ suffix }) => suffix.test(field));
  if (!fieldUnit) return "write the number alone";

  const prefix = `"${field}" is in ${fieldUnit.unit}: write`;
  const value = (fieldUnit.read(lowerCase) ?? Number.NaN) / fieldUnit.divisor;
  return Number.isSafeInteger(value) ? `${prefix} ${value}` : `${prefix} the number alone`;
}
