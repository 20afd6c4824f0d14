import { defineErrors, errorRow } from "@mqb/sdk";

/** Errors of the MCP server. */
export const mcpErrors = defineErrors("MQB_MCP", {
  CANNOT_LISTEN: errorRow<{ address: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot serve MCP at ${p.address}: ${p.reason}`,
    hint: "choose another host:port with --bind",
  }),
  TOKEN_REQUIRED: errorRow<{ address: string }>({
    kind: "config",
    message: (p) => `${p.address} is not a loopback address, so a token is required`,
    hint: "set MQB_MCP_TOKEN to a long random string",
  }),
});
