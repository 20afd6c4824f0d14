import { defineMiddleware } from "@mqb/sdk";
import { bufferSchema } from "./config.ts";
import { bufferedConsumer } from "./consumer.ts";
import { BufferedPublisher } from "./publisher.ts";

export const buffer = defineMiddleware({
  description: "Combines small batches into larger ones",
  schema: bufferSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  input: (inner, settings, context) => bufferedConsumer(inner, settings, context),
  output: (inner, settings, { clock }) => new BufferedPublisher(inner, settings, clock),
});
