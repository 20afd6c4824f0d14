import type { ControlKey, Metadata } from "@mqb/core/plugin";
import { tryParseJson } from "@mqb/json";

/**
 * Metadata key with a JSON array of the columns that hold the JSON value `null`. A payload represents both that value
 * and SQL NULL as `null`.
 */
export const JSON_NULLS = "mqb.sql.json_nulls";

/** For the `controlMetadata` of a plugin whose sink calls {@link isJsonNull}. */
export const JSON_NULLS_CONTROL_KEY: ControlKey = {
  key: JSON_NULLS,
  effect: "stores a null field as the JSON value null",
  hostileValue: '["payload"]',
};

/** Whether the source reported that a column holds the JSON value `null`. */
export function isJsonNull(metadata: Metadata, column: string): boolean {
  const names = tryParseJson(metadata.get(JSON_NULLS) ?? "[]");
  return Array.isArray(names) && names.includes(column);
}
