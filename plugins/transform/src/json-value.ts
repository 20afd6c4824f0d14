import { JsonNumber, type JsonValue } from "@mqb/json";

/** Converts a configuration value to JSON. Functions and undefined become null. */
export function toJsonValue(value: unknown): JsonValue {
  if (typeof value === "string" || typeof value === "boolean") return value;
  if (typeof value === "bigint" || (typeof value === "number" && Number.isFinite(value))) return JsonNumber.of(value);
  if (Array.isArray(value)) return value.map(toJsonValue);
  if (typeof value !== "object" || value === null) return null;
  return new Map(Object.entries(value).map(([key, item]) => [key, toJsonValue(item)]));
}
