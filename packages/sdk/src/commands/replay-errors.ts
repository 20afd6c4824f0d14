import { defineErrors, errorRow } from "@mqb/core/plugin";

/** The errors of a dead letter that stays pending. */
export const replayErrors = defineErrors("MQB_REPLAY", {
  MAY_OVERWRITE: errorRow<{ target: string; reason?: string }>({
    kind: "permanent",
    message: (p) => `it could overwrite a newer record in ${p.target}: ${p.reason ?? "its key exists"}`,
    hint: "compare it with the stored record, and then discard it, or replay it with --force",
  }),
});
