import { isJsonObject, JsonNumber, type JsonValue } from "@mqb/json";
import type { FieldType } from "@mqb/parquet";
import { toIsoTime } from "./partition-levels.ts";

const TIMESTAMP = { kind: "timestamp", precision: 6, utc: true } as const;

/** Returns the path of the field that `partition_time` names, unless it is a template of something else. */
export function eventTimePath(partitionTime: string | null | undefined): string[] | undefined {
  const field = partitionTime?.replace(/^\$\{payload:([^|}]+)\}$/, "$1");
  return field && !field.includes("${") ? field.split(".") : undefined;
}

/** Returns the type with a timestamp at this path, or `undefined` if it has a type there. */
export function withEventTime(type: FieldType | undefined, [name, ...rest]: readonly string[]): FieldType | undefined {
  const isOpen = !type || type.kind === "null";
  if (name === undefined) return isOpen ? TIMESTAMP : undefined;
  if (!isOpen && type.kind !== "struct") return undefined;

  const fields = new Map(isOpen ? [] : type.fields);
  const inner = withEventTime(fields.get(name), rest);
  return inner && { kind: "struct", fields: fields.set(name, inner) };
}

/** Spells the time at this path in ISO 8601. Returns the same value if there is nothing to change. */
export function decodeEventTime(value: JsonValue, [name, ...rest]: readonly string[]): JsonValue {
  if (name === undefined)
    return typeof value === "string" || value instanceof JsonNumber ? (toIsoTime(String(value)) ?? value) : value;
  if (!isJsonObject(value)) return value;

  const member = value.get(name) ?? null;
  const decoded = decodeEventTime(member, rest);
  return decoded === member ? value : new Map(value).set(name, decoded);
}
