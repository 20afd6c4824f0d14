import { defineErrors, errorRow } from "@mqb/core/plugin";

/** Errors thrown while compiling or rendering a message template. */
export const templateErrors = defineErrors("MQB_TEMPLATE", {
  INVALID_TOKEN: errorRow<{ token: string; reason: string }>({
    kind: "config",
    message: (p) => `the template token ${p.token} cannot be used: ${p.reason}`,
    hint: "write `$${` for a literal `${`",
  }),
  INVALID_UTF8: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "a template inserts a part of the payload that is not valid UTF-8",
    hint: "use ${message:payload | base64} for binary payloads",
  }),
});
