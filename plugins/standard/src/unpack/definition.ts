import { defineMiddleware } from "@mqb/sdk";
import { unpackSchema } from "./config.ts";
import { UnpackingConsumer } from "./consumer.ts";

export const unpack = defineMiddleware({
  description: "Restores the messages that `pack` combined",
  schema: unpackSchema,
  readOnly: true,
  effects: () => ({
    writes: {
      payload: ["payload"],
      metadata: ["payload"],
      // A packed message may omit the ids.
      id: ["generated"],
      position: ["generated"],
    },
  }),
  counterpart: "pack",
  restoresMetadata: true,
  input: (inner, settings, context) => new UnpackingConsumer(inner, settings, context, !context.below.untrusted),
  inputCapabilities: (inner, { format }) => ({
    ...inner,
    // A packed message has one reply and one position for all of its messages.
    replies: false,
    positions: "none",
    stableIds: inner.stableIds && format === "mqb",
  }),
});
