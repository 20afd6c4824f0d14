import { defineErrors, errorRow } from "@mqb/core/plugin";

export const adminErrors = defineErrors("MQB_ADMIN", {
  ADDRESS: errorRow<{ address: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot serve the console at ${p.address}: ${p.reason}`,
    hint: "set ui_addr to another host:port, or pass --no-ui",
  }),
  REPLICA: errorRow<{ address: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot reach the replica ${p.address}: ${p.reason}`,
    hint: "the replica may have been replaced; MQB_UI_REPLICAS lists the host:port of the consoles",
  }),
  UNAUTHORIZED: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "a valid token is required",
    hint: "send the value of MQB_UI_TOKEN as a bearer token, or as the password of any user",
  }),
  READ_ONLY: errorRow<{ operation: string }>({
    kind: "permanent",
    message: (p) => `the read-only token does not allow ${p.operation}`,
    hint: "use the value of MQB_UI_TOKEN",
  }),
  SAME_TOKENS: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "the read-only token equals the token with full access",
    hint: "set MQB_UI_READ_TOKEN and MQB_UI_TOKEN to different values",
  }),
  TOKEN_NOT_SET: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "only the metrics and probes are served, because the address is not loopback and there is no token",
    hint: "set MQB_UI_TOKEN and restart mqb",
  }),
  FOREIGN_HOST: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "the Host header is not allowed",
    hint: "add the host name to MQB_UI_ALLOWED_HOSTS",
  }),
  CROSS_ORIGIN: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "cross-origin requests are not allowed",
    hint: "a reverse proxy must preserve the Host header",
  }),
  INVALID_REQUEST: errorRow<{ reason: string }>({
    kind: "permanent",
    message: (p) => p.reason,
    hint: "see /api/v1/openapi.json",
  }),
});
