import { defineErrors, errorRow } from "@mqb/core/plugin";

/** Errors of the HTTP listener. */
export const errors = defineErrors("MQB_LISTENER", {
  INVALID_ADDRESS: errorRow<{ url: string; reason: string }>({
    kind: "config",
    message: (p) => `"${p.url}" is not a valid listen address: ${p.reason}`,
    hint: "write host:port, e.g. 127.0.0.1:8080, or 0.0.0.0:8080 for every interface",
  }),
  ADDRESS_IN_USE: errorRow<{ address: string }>({
    kind: "connection",
    message: (p) => `the address ${p.address} is already in use`,
    hint: "stop the other program, or use another port",
  }),
  BIND_FAILED: errorRow<{ address: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot listen on ${p.address}: ${p.reason}`,
  }),
  REUSE_PORT: errorRow<{ variable: string; version: string }>({
    kind: "config",
    message: (p) => `${p.variable} is set, and Node ${p.version} cannot share a port between processes`,
    hint: "use Node 22.12, 23.1 or newer, or unset it",
  }),
  SETTINGS_CONFLICT: errorRow<{ address: string; route: string; other: string; field: string }>({
    kind: "config",
    message: (p) => `the routes "${p.other}" and "${p.route}" share the listener ${p.address} and differ in ${p.field}`,
    hint: "use the same value in both routes, or different ports",
  }),
  MOUNT_CONFLICT: errorRow<{ address: string; what: string; route: string; other: string }>({
    kind: "config",
    message: (p) => `the routes "${p.other}" and "${p.route}" both handle ${p.what} on ${p.address}`,
    hint: "change one of: url, path, method",
  }),
});
