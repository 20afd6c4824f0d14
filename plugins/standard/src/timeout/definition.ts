import { defineMiddleware, milliseconds } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import * as z from "zod";
import { timeoutPublisher } from "./publisher.ts";

export const timeoutSchema = z
  .strictObject({
    timeout_ms: milliseconds(1).meta({
      description: "Timeout for one send. Messages that are unconfirmed by then fail with a retryable error.",
      examples: [30_000],
      "x-mqb-send-timeout": true,
    }),
  })
  .meta({
    "x-mqb-order": [
      { side: "output", others: ["retry"], handles: "after", consequence: "all attempts share one timeout" },
    ],
  });

export type TimeoutConfig = z.input<typeof timeoutSchema>;

export const timeout = defineMiddleware({
  description: "Fails a send with a retryable error if it does not finish in time",
  schema: timeoutSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  // A late send still references its buffers, but its messages are nacked, and nacked buffers are not recycled.
  unsafeBufferReuse: true,
  output: (inner, settings, context) => timeoutPublisher(inner, settings.timeout_ms, context),
});
