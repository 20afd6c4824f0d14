import { defineEndpoint, type OutputCapabilities, type Publisher, replied } from "@mqb/sdk";
import * as z from "zod";

const publisher: Publisher = {
  send: async (batch) => Array.from(batch, replied),
  close: async () => {},
  status: () => ({ healthy: true, target: "response" }),
};

export const response = defineEndpoint({
  description: "Returns each message to its sender as the reply",
  schema: z.strictObject({}).meta({ "x-mqb-replies": true }),
  structural: true,
  output: {
    capabilities: (): OutputCapabilities => ({
      confirms: true,
      replies: true,
      replyOnly: true,
      ordered: false,
      idempotent: false,
    }),
    open: () => publisher,
  },
  commands: {
    traits: () => ({ replies: true }),
    probe: async () => [
      { check: "reachable", ok: true, detail: "no connection is needed: the source delivers the replies" },
    ],
  },
});
