import { JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import { errors, type MqbError } from "@mqb/sdk";
import { conventionHint, unixTimeHint } from "@mqb/sdk/tables";
import { describeTable } from "./catalog.ts";
import type { Client, Settings } from "./client.ts";
import type { DescribedColumn } from "./column-types.ts";
import { parseType } from "./types.ts";
import { compileValidator, type Validator } from "./validate.ts";

const ARRAY_HINT =
  "change the column's type; a table that is created with nullable_arrays=json stores such arrays as text";

/** The server enables both by default. */
const STRICT_SETTINGS: Settings = { input_format_skip_unknown_fields: "0", input_format_null_as_default: "0" };

export interface Column extends DescribedColumn {
  readonly nullable: boolean;
  readonly validate: Validator;
}

export interface Table {
  readonly name: string;
  /** The columns that an insert can set. */
  readonly columns: ReadonlyMap<string, Column>;
  /** Whether fields without a column are allowed. */
  readonly skipsUnknownFields: boolean;
  /** See `ValidatorOptions.isLenient`. */
  readonly isLenient: boolean;
  /** The settings of an insert. */
  readonly settings: Settings;
  /** The time zone of the columns that declare none. */
  readonly timezone: string;
}

export async function loadTable(client: Client, name: string, isLenient: boolean, signal: AbortSignal): Promise<Table> {
  const settings = { ...(isLenient ? {} : STRICT_SETTINGS), ...client.settings };
  const { timezone } = client.server;
  const options = {
    timezone,
    isLenient,
    nullAsDefault: isEnabled(settings["input_format_null_as_default"] ?? "1"),
    wideDates: client.server.wideDates === 1,
  };
  const columns = new Map<string, Column>();
  for (const column of await describeTable(client, name, signal)) {
    const { type, default_type: kind } = column;
    if (kind !== "MATERIALIZED" && kind !== "ALIAS")
      columns.set(column.name, {
        ...column,
        nullable: parseType(type).nullable,
        validate: compileValidator(type, options),
      });
  }
  return {
    name,
    columns,
    timezone,
    isLenient,
    settings,
    skipsUnknownFields: isEnabled(settings["input_format_skip_unknown_fields"] ?? "1"),
  };
}

/** Whether the user's settings ask to omit the fields that have no column. */
export function asksToSkipFields(settings: Settings): boolean {
  return isEnabled(settings["input_format_skip_unknown_fields"] ?? "0");
}

function isEnabled(setting: string): boolean {
  return /^(?:1|true)$/i.test(setting);
}

/** Returns a field of the row that would be lost because the table has no column for it. */
export function unknownField(table: Table, fields: Iterable<string>): string | undefined {
  if (table.skipsUnknownFields) return undefined;
  for (const name of fields) if (!table.columns.has(name)) return JSON.stringify(name.slice(0, 100));
  return undefined;
}

function hasColumnFor({ columns }: Table, fields: Iterable<string>): boolean {
  for (const name of fields) if (columns.has(name)) return true;
  return false;
}

/** Returns a permanent error if the table cannot store the row unchanged. */
export function validateRow(table: Table, row: JsonObject, target: string): MqbError | undefined {
  // Skipping the unknown fields of a row without a known one would store only defaults.
  const fillsColumn = hasColumnFor(table, row.keys());
  const unknown = unknownField(fillsColumn ? table : { ...table, skipsUnknownFields: false }, row.keys());
  if (unknown) {
    const hint = fillsColumn
      ? "add the column, choose fields with columns, or add input_format_skip_unknown_fields=1 to the URL"
      : `no field has a column; for CSV without a header, add csv.header=false&csv.columns=${[...table.columns.keys()].join(",")} to the source, with the names in the order of its cells; otherwise rename the fields with '|edit?rename.FIELD=COLUMN'`;
    return errors.REJECTED({ target, reason: `the field ${unknown} has no writable column` }, { hint });
  }
  for (const [name, value] of row) {
    const column = table.columns.get(name);
    const problem = column?.validate(value);
    if (column && problem) return misfit(column, problem, target, hintFor(column, value));
  }
  return undefined;
}

function hintFor({ name, type }: Column, value: JsonValue): string | undefined {
  if (type.startsWith("Array(")) return ARRAY_HINT;

  const convention = typeof value === "string" && conventionHint(name, value, /Date/.test(type) ? "time" : "number");
  if (convention) return convention;
  if (/Decimal/.test(type)) return "create the table yourself, or alter it, with a wider type for this column";
  return value instanceof JsonNumber && /DateTime/.test(type) ? unixTimeHint(name, value.text) : undefined;
}

export function misfit({ name, type }: Column, problem: string, target: string, hint?: string): MqbError {
  return errors.REJECTED(
    { target, reason: `the field "${name}" does not fit ${type}: ${problem}` },
    { hint: hint ?? `convert the field with the step '|edit?compute.${name}=EXPRESSION'` },
  );
}
