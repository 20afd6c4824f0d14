import type { InputCapabilities, TableDescription } from "@mqb/sdk";
import {
  changeCapabilities,
  type Dialect,
  type SourceTable,
  sourceTableName,
  type TableInfo,
  toDescription,
} from "@mqb/sql";

/** The values of the `consume` option of a CDC endpoint. */
export const CONSUME_MODES = ["capture_new", "capture_all", "snapshot", "mirror"] as const;
type ConsumeMode = (typeof CONSUME_MODES)[number];

/** Returns the `consume` option of a CDC endpoint, or its default. */
export function consumeOf(config: {
  readonly consume?: ConsumeMode | null | undefined;
  readonly tables?: unknown;
}): ConsumeMode {
  return config.consume ?? (config.tables == null ? "capture_new" : "mirror");
}

/** Whether the raw options of a CDC endpoint stream the changes of `tables`, which requires a stored position. */
export function selectsChangedTables(options: Readonly<Record<string, unknown>>): boolean {
  return options["tables"] != null && options["consume"] !== "snapshot";
}

/** Only the key is described as NOT NULL, because the source can drop a column or its constraint at any time. */
export function describeChangedTable(name: SourceTable, info: TableInfo, dialect: Dialect): TableDescription {
  const columns = info.columns.map((column) => ({
    ...column,
    notNull: info.primaryKey?.includes(column.name) === true,
  }));
  return toDescription({ ...info, columns }, dialect, sourceTableName(name));
}

export function captureCapabilities(config: Parameters<typeof consumeOf>[0]): Partial<InputCapabilities> {
  const consume = consumeOf(config);
  return { ...changeCapabilities({ hasSnapshot: consume !== "capture_new" }), advances: consume !== "snapshot" };
}
