import { checkUniqueId, type TableDescription } from "@mqb/sdk/tables";
import { keyNames } from "../../options/config.ts";
import type { TableInfo } from "../../contract/table.ts";
import { ColumnMap } from "../rows/column-map.ts";
import type { SchemaSetup } from "./setup.ts";

/**
 * Checks that the key by which rows replace each other in the target also identifies them in the source.
 * @param info The target table, if it exists.
 */
export function checkSourceKey(setup: SchemaSetup, source: TableDescription, info: TableInfo | undefined): void {
  const { config, context, mode, target } = setup;
  const appliesChanges = mode === "apply" && source.name !== undefined;
  const replacesRows = appliesChanges || config.on_conflict === "update";
  const key = config.key == null ? (replacesRows && info?.primaryKey) || [] : keyNames(config.key);
  if (key.length === 0) return;

  // A field and its column may differ in case.
  const map = new ColumnMap(info?.columns ?? [], undefined);
  const columnOf = (name: string): string => map.find(name)?.name ?? name.toLowerCase();
  const names = [...source.primaryKey, ...(source.fields ?? source.columns.map(({ name }) => name))];
  const fields = key.map((column) => names.find((name) => columnOf(name) === columnOf(column)) ?? column);

  const option = config.key == null ? "the table's primary key" : "key";
  const remedy = `use the source's key (${source.primaryKey.join(", ")})`;
  const warning = checkUniqueId({ option, fields, remedy, appliesChanges }, source, { ...context, target });
  if (warning !== undefined) context.log.warn(`${target}: ${warning}`);
}
