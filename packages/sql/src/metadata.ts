import { type ControlKey, SOURCE_PREFIX } from "@mqb/sdk";
import { CHANGE_CONTROL_KEYS, JSON_NULLS_CONTROL_KEY } from "@mqb/sdk/tables";

/** The metadata keys of a position in a cursor. */
export const TABLE_KEY = `${SOURCE_PREFIX}sqlx_table`;
export const CURSOR_KEY = `${SOURCE_PREFIX}sqlx_cursor`;

/** The `controlMetadata` of a plugin that provides the `sqlx` endpoint. */
export const SQL_CONTROL_KEYS: readonly ControlKey[] = [
  ...CHANGE_CONTROL_KEYS,
  JSON_NULLS_CONTROL_KEY,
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
