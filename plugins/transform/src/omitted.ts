import { isJsonArray, isJsonObject, type JsonObject, tryParse } from "@mqb/json";
import type { Metadata } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";

/**
 * The fields that an update omits because it did not change them, such as large values in PostgreSQL. Sinks keep the stored
 * values, so a middleware must neither fill such a field in nor write a result that lacks it.
 */
export function omittedFields(metadata: Metadata, payload: Uint8Array): string[] {
  const names = tryParse(Buffer.from(metadata.get(CHANGE_METADATA.unchanged) ?? ""));
  if (names === undefined || !isJsonArray(names)) return [];
  const row = fieldsOf(payload);
  // An earlier middleware may have assigned one of them.
  return names.filter((name): name is string => typeof name === "string" && (row.get(name) ?? null) === null);
}

/** Lists the omitted fields in the metadata of an update. */
export function setUnchanged(metadata: Map<string, string>, names: readonly string[]): void {
  if (names.length > 0) metadata.set(CHANGE_METADATA.unchanged, JSON.stringify([...new Set(names)]));
  else metadata.delete(CHANGE_METADATA.unchanged);
}

/** Empty if the payload is not a JSON object. */
export function fieldsOf(payload: Uint8Array): JsonObject {
  const value = tryParse(payload);
  return value !== undefined && isJsonObject(value) ? value : new Map();
}
