import type { Metadata } from "@mqb/sdk";

/**
 * Metadata key with a JSON array of the columns that hold the JSON value `null`. A payload represents both that value
 * and SQL NULL as `null`.
 */
export const JSON_NULLS = "mqb.sql.json_nulls";

/** Whether the source reported that a column holds the JSON value `null`. */
export function isJsonNull(metadata: Metadata, column: string): boolean {
  try {
    const names: unknown = JSON.parse(metadata.get(JSON_NULLS) ?? "[]");
    return Array.isArray(names) && names.includes(column);
  } catch {
    return false;
  }
}
