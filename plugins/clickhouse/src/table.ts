import type { JsonObject } from "@mqb/json";
import { errors, type MqbError } from "@mqb/sdk";
import { type Client, quoteTable } from "./client.ts";
import { compileValidator, parseType, type Validator } from "./convert.ts";

export interface Column {
  readonly type: string;
  readonly nullable: boolean;
  readonly comment?: string | undefined;
  readonly validate: Validator;
}

export interface Table {
  readonly name: string;
  /** The columns that an insert can set. */
  readonly columns: ReadonlyMap<string, Column>;
  /** Whether the user has allowed fields without a column. */
  readonly skipsUnknownFields: boolean;
}

export async function loadTable(client: Client, name: string, signal: AbortSignal): Promise<Table> {
  const isEnabled = (setting: string) => /^(?:1|true)$/i.test(client.settings[setting] ?? "");
  const options = {
    nullAsDefault: isEnabled("input_format_null_as_default"),
    wideDates: client.server.wideDates === 1,
  };
  const described = await client.objects<{ name: string; type: string; default_type: string; comment: string }>(
    `DESCRIBE TABLE ${quoteTable(name)}`,
    { signal, settings: { print_pretty_type_names: "0" } },
  );
  const columns = new Map<string, Column>();
  for (const { name, type, comment, default_type: kind } of described) {
    if (kind !== "MATERIALIZED" && kind !== "ALIAS")
      columns.set(name, {
        type,
        comment,
        nullable: parseType(type).nullable,
        validate: compileValidator(type, options),
      });
  }
  return { name, columns, skipsUnknownFields: isEnabled("input_format_skip_unknown_fields") };
}

/** Returns a field of the row that would be lost because the table has no column for it. */
export function unknownField(table: Table, fields: Iterable<string>): string | undefined {
  if (table.skipsUnknownFields) return undefined;
  for (const name of fields) if (!table.columns.has(name)) return JSON.stringify(name.slice(0, 100));
  return undefined;
}

/** Returns a permanent error if the table cannot store the row unchanged. */
export function validateRow(table: Table, row: JsonObject, target: string): MqbError | undefined {
  const unknown = unknownField(table, row.keys());
  if (unknown) {
    const hint = "add the column, choose fields with columns, or add input_format_skip_unknown_fields=1 to the URL";
    return errors.REJECTED({ target, reason: `the field ${unknown} has no writable column` }, { hint });
  }
  for (const [name, value] of row) {
    const column = table.columns.get(name);
    const problem = column?.validate(value);
    if (problem) {
      const reason = `the field "${name}" does not fit ${column!.type}: ${problem}`;
      return errors.REJECTED(
        { target, reason },
        { hint: "change the column's type, or convert the field with a transform middleware" },
      );
    }
  }
  return undefined;
}
