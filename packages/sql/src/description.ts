import type { TableDescription } from "@mqb/sdk";
import type { Dialect, TableInfo } from "./contract.ts";

/** Converts the result of a driver's catalog query to the description that `Consumer.describe` returns. */
export function toDescription(table: TableInfo, system: Dialect, name?: string): TableDescription {
  return {
    name,
    columns: table.columns
      .filter(({ neutral }) => neutral)
      .map((column) => ({
        name: column.name,
        type: column.neutral!,
        nullable: !column.notNull,
        native: column.portableType === undefined ? undefined : { system, type: column.portableType },
      })),
    primaryKey: table.primaryKey ?? [],
  };
}
