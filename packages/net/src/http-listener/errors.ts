import { defineErrors, errorRow } from "@mqb/core/plugin";

/** Errors of the HTTP listener that have no common code. */
export const listenerErrors = defineErrors("MQB_LISTENER", {
  ADDRESS_IN_USE: errorRow<{ address: string }>({
    kind: "connection",
    message: (p) => `the address ${p.address} is already in use`,
    hint: "stop the other program, or use another port",
  }),
});
