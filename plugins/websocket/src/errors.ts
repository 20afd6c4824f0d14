import { defineErrors, errorRow } from "@mqb/sdk";

/** Errors of the listener. Everything else uses the SDK's common codes. */
export const websocketErrors = defineErrors("MQB_WEBSOCKET", {
  PATH_TAKEN: errorRow<{ address: string; path: string | undefined }>({
    kind: "config",
    message: (p) => `websocket: another route already listens on ${p.address} for ${p.path ?? "every path"}`,
    hint: "give each route its own `path`",
  }),
  LISTENER_DIFFERS: errorRow<{ address: string; field: string }>({
    kind: "config",
    message: (p) => `websocket: another route listens on ${p.address} with a different \`${p.field}\``,
    hint: "use the same value in both routes, or another port",
  }),
  LISTEN: errorRow<{ address: string; reason: string }>({
    kind: "connection",
    message: (p) => `websocket: cannot listen on ${p.address}: ${p.reason}`,
  }),
});
