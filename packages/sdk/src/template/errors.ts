import { defineErrors, errorRow } from "@mqb/core/plugin";

/** Errors thrown while compiling a message template. */
export const templateErrors = defineErrors("MQB_TEMPLATE", {
  INVALID_TOKEN: errorRow<{ token: string; reason: string }>({
    kind: "config",
    message: (p) => `the template token ${p.token} cannot be used: ${p.reason}`,
    hint: "write `$${` for a literal `${`",
  }),
});
