import type { SqlxConfig } from "../config.ts";

/** Whether the sink writes each change event to the table that the event names. */
export function isMirror(config: SqlxConfig): boolean {
  return config.table == null && config.insert_query == null && config.lookup_query == null;
}

/** Whether the table's name depends on the message. */
export function isTemplated({ table }: SqlxConfig): boolean {
  return table?.includes("${") ?? false;
}

/** Whether the sink may write fields to columns. */
export function writesColumns(config: SqlxConfig): boolean {
  return config.columns != null || isMirror(config);
}

/** Whether change events are applied to the table, by `key` or else by its primary key, instead of being appended. */
export function appliesChanges(config: SqlxConfig): boolean {
  return config.apply_changes ?? (config.key != null || config.columns === "detect" || isMirror(config));
}
