import type { TableDescription } from "@mqb/sdk/tables";
import { listsAllFields } from "@mqb/sdk/unstable";
import { describeCopies } from "../renames.ts";
import type { LineFormat } from "./line-format.ts";
import type { ParseSettings } from "./options.ts";

/** Describes the results of the step, given the messages that it receives. */
export function describeParsed(
  table: TableDescription,
  format: LineFormat,
  { field, prefix = "" }: ParseSettings,
): TableDescription | undefined {
  const names = format.fields?.map((name) => prefix + name);
  const columns = format.columns?.map((column) => ({ ...column, name: prefix + column.name }));

  if (field === undefined) {
    if (columns) return { columns, primaryKey: [] };
    // The groups of a pattern are like the cells of a CSV file: a table infers their types from their text.
    return names && { columns: [], fields: names, primaryKey: [], untyped: true };
  }

  const kept = describeCopies(table, (name) => (name === field ? [] : [name]), names ?? []);
  const added = columns?.filter(({ name }) => !kept.columns.some((column) => column.name === name)) ?? [];
  if (!names || !listsAllFields(table))
    // Without `fields`, a sink takes the order from the rows.
    return { ...kept, columns: [...kept.columns, ...added], fields: undefined };

  const received = table.fields ?? table.columns.map(({ name }) => name);
  const fields = [...new Set(received.flatMap((name) => (name === field ? names : [name])))];
  return { ...kept, columns: [...kept.columns, ...added], fields, isComplete: true };
}
