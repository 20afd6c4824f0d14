import { errors as commonErrors, defineErrors, errorRow, MqbError, type MqbErrorOptions } from "@mqb/sdk";

interface DatabaseFailure {
  /** Database and table, without credentials. */
  readonly target: string;
  /** The database's message. */
  readonly reason: string;
}

const NO_COLUMNS = {
  message: (p: { readonly fields: readonly string[] }) => `the table has no column for ${p.fields.join(", ")}`,
  hint: "add the columns to the table",
};

/** Returns `MQB_INVALID_CONFIG` for an error that concerns an option rather than a server. */
export function invalidConfig(message: string, options?: MqbErrorOptions): MqbError {
  const { code, kind } = commonErrors.INVALID_CONFIG;
  return new MqbError(code, kind, message, options);
}

/** Returns `MQB_INVALID_CONFIG` for a feature that needs an optional part of a driver. */
export function notImplemented(
  dialect: { readonly name: string },
  feature: string,
  options?: MqbErrorOptions,
): MqbError {
  return invalidConfig(`${feature} is not supported by the ${dialect.name} driver`, options);
}

/** Returns `MQB_REJECTED` for a value whose table is not known, or for a statement, which may be a read. */
export function rejected(message: string, options?: MqbErrorOptions): MqbError {
  const { code, kind } = commonErrors.REJECTED;
  return new MqbError(code, kind, message, options);
}

/** Returns `MQB_REJECTED` for a statement that failed because of a row. */
export function rejectedStatement({ target, reason }: DatabaseFailure, options?: MqbErrorOptions): MqbError {
  return rejected(`${target} rejected the statement: ${reason}`, options);
}

/** The errors of the `sqlx` endpoint that have no common code. None includes credentials or a value of a row. */
export const errors = defineErrors("MQB_SQL", {
  DRIVER: errorRow<{ scheme: string; package: string }>({
    kind: "config",
    message: (p) => `no installed plugin supports ${p.scheme}: databases`,
    hint: (p) => `install ${p.package}`,
  }),
  STATEMENT: errorRow<{ field: string; reason: string }>({
    kind: "config",
    message: (p) => `${p.field} cannot be used: ${p.reason}`,
  }),
  NO_TABLE: errorRow<{ target: string }>({
    kind: "config",
    message: (p) => `there is no table ${p.target}`,
    hint: "create it first, or check the name and its schema",
  }),
  DEFINITION: errorRow<DatabaseFailure>({
    kind: "config",
    message: (p) => `cannot define the table ${p.target}: ${p.reason}`,
    hint: "reshape the messages with a transform, or create the table first; auto_create_table without columns creates a queue table for any payload",
  }),
  TABLE_IN_USE: errorRow<{ target: string; sql: string }>({
    kind: "config",
    message: (p) =>
      `cannot add columns to ${p.target} while another query, possibly that of the source, uses the table`,
    hint: (p) => `run this first: ${p.sql}`,
  }),
  BLOCKS_SOURCE: errorRow<{ target: string; waiter: string }>({
    kind: "connection",
    message: (p) =>
      `stopped reading ${p.target} to release its locks: the target is stalled, and ${p.waiter} needs them`,
    hint: "a mirror continues by itself; if a copy fails, run it again when the target accepts rows",
  }),
  LOAD: errorRow<DatabaseFailure>({
    kind: "config",
    message: (p) => `cannot load ${p.target}: ${p.reason}`,
  }),
  NO_DESTINATION: errorRow<{ target: string }>({
    kind: "config",
    message: (p) => `the target ${p.target} has no table, and the source does not name one`,
    hint: "set table, or apply_changes: true if the source forwards change events",
  }),
  MISSING_COLUMNS: errorRow<{ fields: readonly string[] }>({
    kind: "config",
    message: NO_COLUMNS.message,
    hint: "to add the columns, set add_columns=true on the target",
  }),
  UNKNOWN_FIELDS: errorRow<{ fields: readonly string[] }>({ kind: "permanent", ...NO_COLUMNS }),
  FIELD_NAME: errorRow<{ field: string; reason: string }>({
    kind: "permanent",
    message: (p) => `cannot create a column for the field ${JSON.stringify(p.field.slice(0, 80))}: ${p.reason}`,
    hint: "rename or remove the field with a transform, or collect new fields with extra_column",
  }),
  NO_COLUMN: errorRow<{ field: string; column: string; target: string; columns: readonly string[] }>({
    kind: "config",
    message: (p) => `${p.field} names "${p.column}", which is not a column of ${p.target}`,
    hint: (p) => `it has ${p.columns.join(", ")}`,
  }),
  NO_UNIQUE_KEY: errorRow<{ key: readonly string[]; target: string }>({
    kind: "config",
    message: (p) => `key names ${p.key.join(", ")}, and ${p.target} has no unique index on exactly these columns`,
    hint: "create one: without it, an upsert duplicates rows or replaces the wrong ones",
  }),
  CURSOR_TYPE: errorRow<{ column: string; target: string; type: string }>({
    kind: "permanent",
    message: (p) => `cursor_column ${p.column} of ${p.target} has the type ${p.type}, which cannot be a cursor`,
    hint: "use a monotonically increasing integer or string column",
  }),
  CURSOR_BLOCKED: errorRow<{ target: string; blocker: string; waitMs: number }>({
    kind: "permanent",
    message: (p) =>
      `new rows of ${p.target} have waited ${p.waitMs} ms for ${p.blocker}, which may still commit smaller cursor values`,
    hint: "end the transaction or raise cursor_wait_ms; cursor_safety: none does not wait, and skips late rows",
  }),
  CURSOR_DUPLICATES: errorRow<{ column: string; target: string; max: number }>({
    kind: "permanent",
    message: (p) =>
      `${p.target} has more than ${p.max} rows with the same ${p.column}: a batch must hold all rows of one value`,
    hint: "raise batch_size, or give the table a primary key of integers, strings or UUIDs",
  }),
  CURSOR_POSITION: errorRow<{ column: string; target: string }>({
    kind: "permanent",
    message: (p) =>
      `${p.column} of ${p.target} is not a valid position: source_metadata needs unique, non-negative integers`,
    hint: "remove source_metadata; for a target that writes files or objects, set name_by: write_time",
  }),
  NOT_AN_OBJECT: errorRow<{ what: string }>({
    kind: "permanent",
    message: (p) => `fields are read from a JSON object, and the payload is ${p.what}`,
    hint: "to store each payload as text, append '|edit?wrap=payload' to the target",
  }),
  KEY_MISSING: errorRow<{ column: string; remedy?: string }>({
    kind: "permanent",
    message: (p) => `the payload has no value for the key column ${p.column}${p.remedy ? `; ${p.remedy}` : ""}`,
  }),
  OUT_OF_RANGE: errorRow<{ column: string }>({
    kind: "permanent",
    message: (p) => `a value is out of range for column ${p.column}`,
  }),
  INEXACT: errorRow<{ column: string; reason: string }>({
    kind: "permanent",
    message: (p) => `column ${p.column} cannot store the value exactly: ${p.reason}`,
    hint: "widen the column, or round the value with a transform",
  }),
  UNSTORABLE: errorRow<{ target: string; column: string; value: string; option: string; modes: string }>({
    kind: "permanent",
    // The remedy is in the message, because an error that wraps this one has its own hint.
    message: (p) =>
      `column ${p.column} of ${p.target} cannot store ${p.value}; to convert such values, set ${p.option} to ${p.modes}`,
  }),
  CHANGE: errorRow<{ operation: string; reason: string; hint: string }>({
    kind: "permanent",
    message: (p) => `cannot apply the ${p.operation} event: ${p.reason}`,
    hint: (p) => p.hint,
  }),
  MIRROR: errorRow<{ source: string; target: string; reason: string; hint: string }>({
    kind: "config",
    message: (p) => `cannot mirror ${p.source} into ${p.target}: ${p.reason}`,
    hint: (p) => p.hint,
  }),
  SHADOWED_TABLE: errorRow<{ target: string; schema: string; table: string; visibleSchema: string }>({
    kind: "config",
    message: (p) =>
      `the rows would go to a new table ${p.schema}.${p.table}, although ${p.target} already has ${p.visibleSchema}.${p.table}; choose with the option schema`,
    hint: (p) =>
      `to fill the existing tables, add schema=${p.visibleSchema} to the target; for separate ones, add schema=${p.schema}, or create ${p.schema}.${p.table} first`,
  }),
  SCHEMA_CHANGED: errorRow<{ target: string }>({
    kind: "retryable",
    message: (p) => `the definition of ${p.target} changed during a write`,
  }),
  ENVIRONMENT: errorRow<DatabaseFailure>({
    kind: "connection",
    message: (p) => `cannot use ${p.target}: ${p.reason}`,
    hint: "check the privileges, the table definition and that the database is writable",
  }),
  FENCED: errorRow<{ target: string; route: string }>({
    kind: "connection",
    message: (p) => `another process has taken over the writes of route ${p.route} to ${p.target}`,
    hint: "this is expected after a failover or a rebalance; routes that are not replicas of each other need different names",
  }),
  ACCESS_DENIED: errorRow<DatabaseFailure>({
    kind: "config",
    message: (p) => `${p.target} rejected the connection settings: ${p.reason}`,
    hint: "check the user, the password and the name of the database",
  }),
  ROW: errorRow<DatabaseFailure>({
    kind: "permanent",
    message: (p) => `a row of ${p.target} cannot be read: ${p.reason}`,
  }),
  STORE_VALUE: errorRow<{ key: string; reason: string }>({
    kind: "permanent",
    message: (p) => `the state store cannot store "${p.key}": ${p.reason}`,
  }),
});
