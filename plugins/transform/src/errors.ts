import { errors as commonErrors, defineErrors, errorRow, type MqbError, type MqbErrorOptions } from "@mqb/sdk";

/** Errors about messages contain field names and types, but never values. */
export const errors = defineErrors("MQB_TRANSFORM", {
  FAILED: errorRow<{ path: string; reason: string; text: string }>({
    kind: "permanent",
    message: (p) => `transform failed at ${p.path} [${p.reason}]: ${p.text}`,
  }),
  MASKED_KEY: errorRow<{ field: string; key: string }>({
    kind: "permanent",
    message: (p) => `edit cannot mask "${p.field}": ${p.key} repeats its value, and different keys would become equal`,
    hint: (p) =>
      `use hash instead, or give the message a new key in the same step, as in metadata.${p.key}=\${payload:id}`,
  }),
  BINARY_KEY: errorRow<{ field: string }>({
    kind: "permanent",
    message: (p) => `edit cannot hide "${p.field}": the record's key repeats its value in a binary form`,
    hint: "set record_key: hash in the step, or key on the target",
  }),
  INVALID_KEY: errorRow<{ key: string }>({
    kind: "permanent",
    message: (p) => `edit cannot search the record's key for hidden values: the metadata ${p.key} is not Base64`,
    hint: "set record_key: hash in the step",
  }),
  UNKNOWN_KEY: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () =>
      "edit cannot tell whether the record's key is personal data: the record has no hidden field that it repeats",
    hint: "if the topic's keys are personal data, set record_key: hash in the step, and otherwise record_key: keep",
  }),
  FIELDS_OMITTED: errorRow<{ fields: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `the selection omits ${p.fields.join(", ")}, which would be lost when the source deletes the record`,
    hint: (p) =>
      `select these fields too, add --peek to delete nothing, or discard them by appending '|edit?remove=${p.fields.join(",")}' to the target`,
  }),
});

export function invalidConfig(middleware: string, reason: string, options?: MqbErrorOptions): MqbError {
  return commonErrors.INVALID_CONFIG({ target: middleware, reason }, options);
}

/** Returns the error for a message that a middleware cannot process. */
export function rejected(middleware: string, reason: string, options?: MqbErrorOptions): MqbError {
  return commonErrors.REJECTED({ target: middleware, reason }, { ...options, subject: middleware });
}
