// Finds the selected data that PostgreSQL's log lacks, so that a target does not silently differ from its source.

import { sessionKey } from "@mqb/sdk";
import { ColumnMap, sourceTableName, TABLE_SINKS, type TableSink } from "@mqb/sql/unstable";
import type { PublishedTable } from "../server/catalog.ts";
import type { SelectedTable } from "../server/selected-tables.ts";
import type { Resources } from "./resources.ts";

const CHECKED_COLUMNS = sessionKey<Set<string>>("checked generated columns");

/** Reports what the stream of these tables would omit. Returns those that can be published. */
export async function checkOmissions(resources: Resources, tables: readonly SelectedTable[]): Promise<SelectedTable[]> {
  for (const table of tables) {
    const name = sourceTableName(table);
    if (table.isUnlogged)
      resources.reportOmission({
        subject: `the table ${name}`,
        reason: table.isPartitioned ? "it has unlogged or foreign partitions" : "it is unlogged",
        hint: resources.exclusionHint(table, "*.*", "slot_name"),
      });
    // A table that only receives inserts needs no identity, and a mirror copies any other again.
    else if (resources.consume !== "mirror" && table.unloggedChanges)
      resources.reportOmission({
        subject: `the updates and deletes of ${name}`,
        reason: "the table has had some, but it has no usable replica identity",
        hint: `add a primary key${table.isPartitioned ? "" : " or set REPLICA IDENTITY FULL"}, and copy the table again if the route has run before`,
      });
  }

  const logged = tables.filter(({ isUnlogged }) => !isUnlogged);
  await checkGeneratedColumns(resources, logged);
  return logged;
}

export async function checkGeneratedColumns(resources: Resources, tables: readonly PublishedTable[]): Promise<void> {
  const { config, context } = resources;
  if (config.omit_generated_columns) return;

  const sinks = [...TABLE_SINKS.of(context)];
  // A mirror calls this at each refresh, when a query could wait for its own copy of the table.
  const checked = context.session.ensure(CHECKED_COLUMNS, () => new Set());
  for (const table of tables) {
    const name = sourceTableName(table);
    for (const column of table.omittedColumns) {
      const subject = `the generated column ${column} of ${name}`;
      if (checked.has(subject)) continue;

      const needs = await Promise.all(sinks.map((sink) => needsValue(sink, name, column)));
      if (sinks.length === 0 || needs.includes(true))
        resources.reportOmission({
          subject,
          reason: "PostgreSQL does not publish its values",
          hint: `${sinks.length > 0 ? "create the target table with the same generated column, or " : ""}set omit_generated_columns: true on the source`,
        });
      checked.add(subject);
    }
  }
}

/** A target needs no value for a column that it computes, or that it would omit anyway because of `columns: auto`. */
async function needsValue({ database, tableFor, changes }: TableSink, table: string, column: string): Promise<boolean> {
  const info = await database.describe(tableFor(table));
  if (!info) return true;
  if (new ColumnMap(info.columns, undefined).find(column)) return true;

  const isComputed = info.columns.some(({ name }) => name.toLowerCase() === column.toLowerCase());
  return !isComputed && (changes?.config.columns !== "auto" || changes.config.auto_create_table === true);
}
