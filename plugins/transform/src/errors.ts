import { errors as commonErrors, defineErrors, errorRow, type MqbError, type MqbErrorOptions } from "@mqb/sdk";

/** Errors about messages contain field names and types, but never values. */
export const errors = defineErrors("MQB_TRANSFORM", {
  FAILED: errorRow<{ path: string; reason: string; text: string }>({
    kind: "permanent",
    message: (p) => `transform failed at ${p.path} [${p.reason}]: ${p.text}`,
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
