import { defineErrors, errorRow } from "@mqb/core/plugin";

interface DatabaseFailure {
  /** Database and table, without credentials. */
  readonly target: string;
  /** The database's message. */
  readonly reason: string;
}

const NO_COLUMNS = {
  message: (p: { readonly fields: readonly string[] }) => `the table has no column for ${p.fields.join(", ")}`,
  hint: "add the columns, collect such fields with extra_column=NAME, or set columns=auto to omit them",
};

/** The errors of the `sqlx` endpoint for all databases. None includes credentials or a value of a row. */
export const errors = defineErrors("MQB_SQL", {
  INVALID_OPTION: errorRow<{ field: string; reason: string }>({
    kind: "config",
    message: (p) => `${p.field}: ${p.reason}`,
  }),
  DRIVER: errorRow<{ scheme: string; package: string }>({
    kind: "config",
    message: (p) => `no installed plugin supports ${p.scheme}: databases`,
    hint: (p) => `install ${p.package}`,
  }),
  SCHEME: errorRow<{ scheme: string }>({
    kind: "config",
    message: (p) => `unknown SQL database scheme "${p.scheme}:"`,
    hint: "use postgres, postgresql, mysql, mariadb or sqlite",
  }),
  NAME: errorRow<{ field: string; name: string; rule: string }>({
    kind: "config",
    message: (p) => `${p.field} is "${p.name}": ${p.rule}`,
  }),
  OPTION_CONFLICT: errorRow<{ first: string; second: string; reason: string }>({
    kind: "config",
    message: (p) => `${p.first} cannot be combined with ${p.second}: ${p.reason}`,
  }),
  OPTION_REQUIRED: errorRow<{ field: string; needs: string }>({
    kind: "config",
    message: (p) => `${p.field} needs ${p.needs}`,
  }),
  UNSUPPORTED: errorRow<{ field: string; reason: string }>({
    kind: "config",
    message: (p) => `${p.field} is not supported: ${p.reason}`,
  }),
  TOKEN: errorRow<{ field: string; token: string; reason: string }>({
    kind: "config",
    message: (p) => `${p.field} contains ${p.token}: ${p.reason}`,
    hint: "tokens are ${payload:field} and ${metadata:key}; $${ writes ${ itself",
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
  NO_DESTINATION: errorRow<{ target: string }>({
    kind: "config",
    message: (p) => `the output ${p.target} has no table, and the input does not name one`,
    hint: "set table, or apply_changes: true if the input forwards the change events of a CDC input",
  }),
  DESTINATION: errorRow<DatabaseFailure>({
    kind: "permanent",
    message: (p) => `the message names no valid table of ${p.target}: ${p.reason}`,
  }),
  SAME_DESTINATION: errorRow<{ target: string; table: string; sources: readonly string[] }>({
    kind: "config",
    message: (p) => `${p.sources.join(" and ")} would both be written to the table ${p.table} of ${p.target}`,
    hint: "mirror each schema into a database of its own",
  }),
  INFERRED: errorRow<{ column: string; type: string }>({
    kind: "permanent",
    message: (p) =>
      `column ${p.column} cannot store the value exactly: its type, ${p.type}, was inferred from earlier rows`,
    hint: "create the table first, with a text column for this field",
  }),
  REINTERPRETED: errorRow<{ column: string; reason: string }>({
    kind: "permanent",
    message: (p) => `column ${p.column} cannot store the value exactly: ${p.reason}`,
    hint: "change the column to text, or set columns=auto to let the database convert such values",
  }),
  MISSING_COLUMNS: errorRow<{ fields: readonly string[] }>({ kind: "config", ...NO_COLUMNS }),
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
  KEY_NOT_FILLED: errorRow<{ table: string }>({
    kind: "config",
    message: (p) =>
      `required_delivery is effectively_once, but insert_query fills no unique key of ${p.table} with values of the message`,
    hint: "create a unique index on the columns that identify a message, and bind each of them to a token",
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
    hint: "remove source_metadata; for a file or object_store output, set name_by: write_time",
  }),
  INTERRUPTED: errorRow<{ target: string; rows: number }>({
    kind: "permanent",
    message: (p) => `reading ${p.target} failed after ${p.rows} rows, and starting over would repeat them`,
    hint: "run the copy again into an empty target, or set cursor_column to the primary key, which makes it resumable",
  }),
  RESUME: errorRow<{ reason: string }>({
    kind: "config",
    message: (p) => `this input cannot resume: ${p.reason}`,
  }),
  NOT_AN_OBJECT: errorRow<{ what: string }>({
    kind: "permanent",
    message: (p) => `fields are read from a JSON object, and the payload is ${p.what}`,
  }),
  NO_FIELD: errorRow<{ target: string }>({
    kind: "permanent",
    message: (p) => `no field of the payload has a column of ${p.target}`,
  }),
  KEY_TOKEN_MISSING: errorRow<{ token: string }>({
    kind: "permanent",
    message: (p) => `the message has no value for the key ${p.token}, so a replay would insert it again`,
    hint: "correct the message, or add a dlq",
  }),
  KEY_MISSING: errorRow<{ column: string }>({
    kind: "permanent",
    message: (p) => `the payload has no value for the key column ${p.column}`,
  }),
  NUL: errorRow<{ what: string }>({
    kind: "permanent",
    message: (p) => `${p.what} contains a NUL character, which the database cannot store in a string`,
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
  SURROGATE: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "a string contains an unpaired UTF-16 surrogate, which cannot be stored as UTF-8",
    hint: "check whether the producer truncates strings in the middle of a character",
  }),
  EXTRA_COLUMN: errorRow<{ column: string }>({
    kind: "permanent",
    message: (p) =>
      `fields cannot be collected in extra_column ${p.column}: the payload's own value for it is not an object`,
    hint: "rename that field, or choose another extra_column",
  }),
  VECTOR: errorRow<{ column: string }>({
    kind: "permanent",
    message: (p) => `the value for the vector column ${p.column} is not an array of 32-bit floating-point numbers`,
  }),
  CHANGE: errorRow<{ operation: string; reason: string; hint: string }>({
    kind: "permanent",
    message: (p) => `cannot apply the ${p.operation} event: ${p.reason}`,
    hint: (p) => p.hint,
  }),
  SELF_MIRROR: errorRow<{ table: string }>({
    kind: "config",
    message: (p) => `the route would write to its own source table ${p.table}`,
    hint: "use another database or table as the target",
  }),
  VERIFY: errorRow<{ reason: string }>({
    kind: "config",
    message: (p) => `cannot compare the tables: ${p.reason}`,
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
  REJECTED: errorRow<DatabaseFailure>({
    kind: "permanent",
    message: (p) => `${p.target} rejected the statement: ${p.reason}`,
  }),
  BUSY: errorRow<DatabaseFailure>({
    kind: "retryable",
    message: (p) => `${p.target} is temporarily unable to run the statement: ${p.reason}`,
  }),
  UNREACHABLE: errorRow<DatabaseFailure>({
    kind: "connection",
    message: (p) => `${p.target} is unreachable: ${p.reason}`,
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
  STORE_URL: errorRow<{ url: string; reason: string }>({
    kind: "config",
    message: (p) => `the state store ${p.url} cannot be opened: ${p.reason}`,
  }),
  STORE_VALUE: errorRow<{ key: string; reason: string }>({
    kind: "permanent",
    message: (p) => `the state store cannot store "${p.key}": ${p.reason}`,
  }),
});
