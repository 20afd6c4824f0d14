import { defineErrors, errorRow } from "@mqb/sdk";

type None = Record<string, never>;

/** Errors about messages contain field names and types, but never values. */
export const errors = defineErrors("MQB_TRANSFORM", {
  FAILED: errorRow<{ path: string; reason: string; text: string }>({
    kind: "permanent",
    message: (p) => `transform failed at ${p.path} [${p.reason}]: ${p.text}`,
  }),
  NOT_JSON: errorRow<{ middleware: string }>({
    kind: "permanent",
    message: (p) => `${p.middleware} requires a valid JSON payload`,
  }),
  EDIT_PATH: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `invalid field path "${p.path}"`,
    hint: 'write name, a.b, items[0].id, items[*].id, or ["a.b"] for a key with a dot',
  }),
  EDIT_BLOCKED: errorRow<{ path: string }>({
    kind: "permanent",
    message: (p) => `edit cannot set ${p.path}: its parent has another type, or the array is too short`,
  }),
  SPLIT_FAILED: errorRow<{ path: string; reason: string }>({
    kind: "permanent",
    message: (p) => `cannot split the field ${p.path}: ${p.reason}`,
  }),
  HANDLER_IMPORT: errorRow<{ file: string }>({
    kind: "config",
    message: (p) => `cannot import the handler ${p.file}`,
    hint: "a relative path starts at the working directory",
  }),
  HANDLER_EXPORT: errorRow<{ file: string; name: string }>({
    kind: "config",
    message: (p) => `the export "${p.name}" of ${p.file} is not a function`,
    hint: "write export default function (message) { … }, or select another export with export",
  }),
  HANDLER_FAILED: errorRow<{ file: string; id: string }>({
    kind: "retryable",
    message: (p) => `the handler ${p.file} failed for message ${p.id}`,
    hint: "add retry and dlq after the handler, or throw an error with retryable: false to reject the message",
  }),
  CONFLICTING_SCHEMAS: errorRow<None>({
    kind: "config",
    message: () => "transform.schema and transform.schema_file are mutually exclusive",
    hint: "keep one of them",
  }),
  SCHEMA: errorRow<{ path: string; reason: string; file?: string | undefined }>({
    kind: "config",
    message: (p) =>
      `the schema${p.file === undefined ? "" : ` in ${p.file}`} cannot be used: ${p.reason} (at ${p.path})`,
  }),
  SCHEMA_DEFAULT: errorRow<{ path: string; reason: string; file?: string | undefined }>({
    kind: "config",
    message: (p) =>
      `a default of the schema${p.file === undefined ? "" : ` in ${p.file}`} does not match the schema: at ${p.path}, ${p.reason}`,
  }),
  SCHEMA_IGNORED: errorRow<{ keywords: readonly string[] }>({
    kind: "config",
    message: (p) => `the schema has unsupported keywords: ${p.keywords.join(", ")} will not be checked`,
  }),
  SCHEMA_FILE: errorRow<{ file: string }>({
    kind: "config",
    message: (p) => `the schema file ${p.file} cannot be read`,
    hint: "a relative path starts at the working directory",
  }),
  SCHEMA_FILE_JSON: errorRow<{ file: string }>({
    kind: "config",
    message: (p) => `the schema file ${p.file} does not contain valid JSON`,
  }),
  MAPPING_KEY: errorRow<{ key: string }>({
    kind: "config",
    message: (p) => `"${p.key}" is not a valid field name: it has an empty segment`,
  }),
});
