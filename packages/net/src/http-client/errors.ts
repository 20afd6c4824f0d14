import { defineErrors, errorRow, type Failure } from "@mqb/sdk";

/** Errors of the HTTP client that have no common code. */
export const httpErrors = defineErrors("MQB_HTTP", {
  SERVER_ERROR: errorRow<Failure>({ kind: "retryable", message: (p) => `${p.target} failed: ${p.reason}` }),
});
