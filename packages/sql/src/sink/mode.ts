import { hasTokens, type OutputCapabilities } from "@mqb/sdk";
import { type ChangeMode, changeMode } from "@mqb/sdk/tables";
import { logsChangesByDefault } from "@mqb/sdk/unstable";
import type { SqlxConfig } from "../options/config.ts";

/** The options that say where a message is written. They need not be validated. */
type Destination = Partial<Record<"table" | "columns" | "insert_query" | "lookup_query", unknown>>;

/** Whether the sink writes each change event to the table that the event names. */
export function followsSourceTables(config: Destination): boolean {
  return config.table == null && config.insert_query == null && config.lookup_query == null;
}

/** Whether the table's name has tokens, and is resolved for each message. */
export function isTemplated({ table }: SqlxConfig): boolean {
  return table != null && hasTokens(table);
}

/** Whether the sink may write fields to columns. */
export function writesColumns(config: Destination): boolean {
  return config.columns != null || followsSourceTables(config);
}

/** What the sink does with a change event. Only a sink that writes columns can apply one, by `key` or the primary key. */
export function changeModeOf(config: SqlxConfig, context: Parameters<typeof changeMode>[1]): ChangeMode {
  if (!writesColumns(config)) return "append";

  const onlyInserts = config.table != null && config.key == null && config.on_conflict !== "update";
  return changeMode(config.apply_changes, context, onlyInserts);
}

/** Whether the sink could apply the events of a change stream, but inserts them because `apply_changes` is not set. */
export function logsChanges(config: SqlxConfig, context: Parameters<typeof changeMode>[1]): boolean {
  return writesColumns(config) && logsChangesByDefault(config.apply_changes, changeModeOf(config, context), context);
}

/** Whether the sink writes a drain as one unit. In a mirror, `replace` only concerns the first copy of each table. */
export function isLoad(config: SqlxConfig, context: Parameters<typeof changeMode>[1]): boolean {
  const isMirrored = context.routeInput?.mirrors === true && changeModeOf(config, context) === "apply";
  return config.load_mode != null && !isMirrored;
}

/** The sink stores positions on request, and always if it applies the events of a change source. */
export function storedPositionsOf(
  config: SqlxConfig,
  context: Parameters<typeof changeMode>[1],
): OutputCapabilities["storesPositions"] {
  if (isLoad(config, context)) return undefined;
  if (config.exactly_once) return { requiredBy: "exactly_once" };
  return context.routeInput?.changes && changeModeOf(config, context) === "apply" ? {} : undefined;
}
