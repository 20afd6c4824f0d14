import type { OpenContext } from "@mqb/sdk";
import type { TableInfo } from "../contract/table.ts";
import { invalidConfig } from "../errors.ts";
import { ColumnMap } from "./rows/column-map.ts";
import { hasUniqueKey } from "./schema/keys.ts";
import type { Sink, TableSetup } from "./table-setup.ts";

/** Returns the columns by which rows are upserted if `key` is not set. Without any, they are inserted. */
export function defaultKey(sink: Sink, info: TableInfo): readonly string[] {
  const { on_conflict: policy } = sink.config;
  if (policy == null || sink.mode === "apply") return inheritedKey(sink, info);
  if (policy === "fail" || (policy === "skip" && info.uniqueKeys.length > 0)) return [];
  const key = info.primaryKey?.length ? info.primaryKey : info.uniqueKeys[0];
  if (key && (info.primaryKey?.length || info.uniqueKeys.length === 1)) return key;
  throw invalidConfig(`on_conflict is ${policy}, and ${sink.target} has no primary key`, {
    hint: "set key=COLUMN; a table that exists needs a unique index on it, and a missing one is created with that key",
  });
}

/** The key by which `columns: detect` upserts the rows of a cursor: the source's primary key, if the table has it. */
function inheritedKey({ config, context, schema, warnings }: Sink, info: TableInfo): string[] {
  const { columns, uniqueKeys } = info;
  if (!inheritsKey(config, context)) return [];
  const map = new ColumnMap(columns, undefined);
  const key = schema.sourceKey.map((name) => map.find(name)?.name ?? name);
  if (key.length > 0 && hasUniqueKey(info, key)) return key;
  if (uniqueKeys.length === 0)
    warnings.warn(
      "a source row that is updated is added a second time; to update it, create a unique index and set key=COLUMN",
    );
  return [];
}

/** Whether a row that the input reads again replaces itself in the table. */
export async function upsertsRows({
  config,
  context,
  database,
  table,
}: Pick<TableSetup, "config" | "context" | "database" | "table">): Promise<boolean> {
  const idempotent = context.declared?.idempotent;
  if (config.exactly_once || config.on_conflict === "fail") return false;
  if (idempotent) return idempotent.key.length > 0 && idempotent.key.every((part) => part.startsWith("payload"));
  if (!inheritsKey(config, context) || config.load_mode != null) return false;
  const key = (await context.tables.describeInput())[0]?.primaryKey ?? [];
  if (key.length === 0) return false;
  const info = await database.describe(table);
  if (!info) return config.auto_create_table === true;
  const map = new ColumnMap(info.columns, undefined);
  return hasUniqueKey(
    info,
    key.map((name) => map.find(name)?.name ?? name),
  );
}

function inheritsKey({ columns, bulk_copy }: TableSetup["config"], { routeInput }: OpenContext): boolean {
  return columns === "detect" && !bulk_copy && routeInput?.rereadsRows === true;
}
