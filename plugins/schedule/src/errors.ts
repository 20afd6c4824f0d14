import { defineErrors, errorRow } from "@mqb/sdk";

export const scheduleErrors = defineErrors("MQB_SCHEDULE", {
  STORE: errorRow<{ route: string }>({
    kind: "connection",
    message: ({ route }) => `the run of route "${route}" cannot start without the store of its schedule`,
    hint: "check schedule.store",
  }),
  RUN_DROPPED: errorRow<{ count: number; cause: string }>({
    kind: "permanent",
    message: ({ count, cause }) => `the run did not deliver ${count} messages: ${cause}`,
    hint: "for a run that succeeds despite such messages, add a dead_letter to the route",
  }),
});
