import { defineMiddleware } from "@mqb/sdk";
import { packSchema } from "./config.ts";
import { packPublisher } from "./publisher.ts";

export const pack = defineMiddleware({
  description: "Combines the messages of a batch into packed messages, which `unpack` restores",
  schema: packSchema,
  readOnly: true,
  effects: () => ({
    writes: { "metadata:mqb.pack.count": ["generated"] },
    hazard: { reason: "may combine other messages on a replay", remedy: "remove it" },
  }),
  counterpart: "unpack",
  output: packPublisher,
  // One reply cannot serve several messages.
  outputCapabilities: (inner) => ({ ...inner, replies: false }),
});
