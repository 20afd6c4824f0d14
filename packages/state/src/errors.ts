import { defineErrors, errorRow } from "@mqb/core/plugin";

/** Errors of the memory and file stores. */
export const stateErrors = defineErrors("MQB_STATE", {
  INVALID_URL: errorRow<{ url: string; reason: string }>({
    kind: "config",
    message: (p) => `the state store "${p.url}" cannot be used: ${p.reason}`,
  }),
  CORRUPT: errorRow<{ path: string; reason: string }>({
    kind: "config",
    message: (p) => `the state file ${p.path} is not usable: ${p.reason}`,
    hint: "the file was not modified; run `mqb state repair`, or move it away to start with empty state",
  }),
  LOCKED: errorRow<{ path: string; holder: string }>({
    kind: "connection",
    message: (p) => `the state file ${p.path} could not be written: it is locked by ${p.holder}`,
  }),
  IO: errorRow<{ path: string; action: string }>({
    kind: "connection",
    message: (p) => `the state file ${p.path} could not be ${p.action}`,
  }),
  CLOSED: errorRow<Record<string, never>>({
    kind: "connection",
    message: () => "the state store is closed",
  }),
});
