import { isJsonObject, JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import type { FieldType } from "@mqb/parquet";
import { toIsoTime } from "./partition-levels.ts";

const TIMESTAMP = { kind: "timestamp", precision: 6, utc: true } as const;
const PLAIN_TIME =
  /^(?!0000)(\d{4}-\d\d-(\d\d))[T ](?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{1,6})?(?:Z|[+-](?:0\d|1[0-4])(?::[0-5]\d)?)?$/;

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

/** A quick test for a valid time that the column takes as it is written. */
export function isPlainTime(text: string): boolean {
  const [, date, day] = PLAIN_TIME.exec(text) ?? [];
  return date !== undefined && new Date(date).getUTCDate() === Number(day);
}

interface DecodedRow {
  readonly row: JsonObject;
  /** The value as it was written, if the row no longer has all of it. */
  readonly original?: JsonValue | undefined;
}

/**
 * Replaces the value at this path with a timestamp of microseconds, or with null if it is no time, so that no value can give
 * the column another type. Returns the same row if there is nothing to change.
 * @param hasCells An empty string is an empty CSV cell.
 */
export function decodeEventTime(
  row: JsonObject,
  [name = "", ...rest]: readonly string[],
  hasCells: boolean,
): DecodedRow {
  const value = row.get(name) ?? null;
  if (rest.length > 0) {
    if (!isJsonObject(value)) return { row };
    const inner = decodeEventTime(value, rest, false);
    return inner.row === value ? { row } : { ...inner, row: new Map(row).set(name, inner.row) };
  }

  const text = typeof value === "string" || value instanceof JsonNumber ? String(value) : "";
  if (value === null || (value === "" && hasCells) || isPlainTime(text)) return { row };
  const time = toIsoTime(text);
  return { row: new Map(row).set(name, time?.iso ?? null), original: time?.isExact ? undefined : value };
}
