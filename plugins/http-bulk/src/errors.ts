import { defineErrors, errorRow, type Failure } from "@mqb/sdk";

/** Errors of the source that have no common code. */
export const readErrors = defineErrors("MQB_HTTP_BULK", {
  INVALID_RESPONSE: errorRow<Failure>({
    kind: "permanent",
    message: (p) => `cannot read from ${p.target}: ${p.reason}`,
    hint: "compare the read block with the server's response",
  }),
});
