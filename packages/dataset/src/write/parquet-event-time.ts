import { isJsonObject, JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import type { FieldType } from "@mqb/parquet";
import { formatIsoInstant, readDateTime } from "@mqb/sdk/tables";
import { hasFolder, readEventTime } from "./partition-levels.ts";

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

/** Whether the text is a timestamp that the column takes as it is written. */
export function isPlainTime(text: string): boolean {
  const time = readDateTime(text);
  return time?.hasTime === true && time.fitsDigits(TIMESTAMP.precision) && hasFolder(time);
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

  const time = readEventTime(text);
  const rounded = time ? formatIsoInstant(time.epochUnits(TIMESTAMP.precision) * 1000n) : null;
  return { row: new Map(row).set(name, rounded), original: time?.fitsDigits(TIMESTAMP.precision) ? undefined : value };
}
