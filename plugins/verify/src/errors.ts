import { defineErrors, errorRow } from "@mqb/sdk";

/** It shares the prefix of the other errors about SQL databases. */
export const errors = defineErrors("MQB_SQL", {
  VERIFY: errorRow<{ reason: string }>({
    kind: "config",
    message: (p) => `cannot compare the tables: ${p.reason}`,
  }),
});
