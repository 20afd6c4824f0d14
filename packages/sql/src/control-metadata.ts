import { CHANGE_CONTROL_KEYS, type ControlKey } from "@mqb/sdk";
import { JSON_NULLS } from "./json-nulls.ts";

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
