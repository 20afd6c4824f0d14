import type { CopyRequest } from "../commands/copy.ts";
import { CHANGE_METADATA } from "../change-event.ts";

/**
 * The default name of a copy's table or collection: that of the source's one table or collection without its schema, or that of
 * its one data file without the extension, if it consists of letters, digits and underscores. For a source of several tables
 * in one schema, it is a template.
 */
export function sourceName({ type, config, hasMiddlewares }: CopyRequest["peer"]): string | undefined {
  if (config["publication"] != null) return undefined;
  const { tables, path } = config;
  if (tables != null) {
    const key = type === "sqlx" ? CHANGE_METADATA.table : `${type.replace("_cdc", "")}.table`;
    return String(tables).includes(".") ? undefined : `\${metadata:${key}}`;
  }
  const name = config["consume"] === "snapshot" ? config["collection"] : config["table"];
  if (typeof name === "string") return /^(?:\w+\.)?(\w+)$/.exec(name)?.[1];
  const [, stem, extension] = /(?:^|\/)(\w+)\.([ct]sv|jsonl?|ndjson|parquet)(?:\.\w+)?$/.exec(String(path)) ?? [];
  // A middleware may decode JSON into change events, which name their own tables.
  return hasMiddlewares && extension?.includes("json") ? undefined : stem;
}
