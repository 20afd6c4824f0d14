import { CHANGE_CONTROL_KEYS, type ControlKey, type Metadata, SOURCE_PREFIX, tryParseJson } from "@mqb/sdk";

/** The metadata keys of a position in a cursor. */
export const TABLE_KEY = `${SOURCE_PREFIX}sqlx_table`;
export const CURSOR_KEY = `${SOURCE_PREFIX}sqlx_cursor`;

/**
 * Metadata key with a JSON array of the columns that hold the JSON value `null`. A payload represents both that value
 * and SQL NULL as `null`.
 */
export const JSON_NULLS = "mqb.sql.json_nulls";

/** The `controlMetadata` of a plugin that provides the `sqlx` endpoint. */
export const SQL_CONTROL_KEYS: readonly ControlKey[] = [
  ...CHANGE_CONTROL_KEYS,
  { key: JSON_NULLS, effect: "stores a null field as the JSON value null", hostileValue: '["payload"]' },
  {
    key: "mysql.operation",
    effect: "reads a string for a JSON column as JSON text, unless json_strings is set",
    hostileValue: "delete",
  },
  {
    key: "postgres.operation",
    effect: "stores a string for a JSON column as a JSON string, unless json_strings is set",
    hostileValue: "truncate",
  },
];

/** Whether the source reported that a column holds the JSON value `null`. */
export function isJsonNull(metadata: Metadata, column: string): boolean {
  const names = tryParseJson(metadata.get(JSON_NULLS) ?? "[]");
  return Array.isArray(names) && names.includes(column);
}
