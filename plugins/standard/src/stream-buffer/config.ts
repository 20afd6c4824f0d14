import { field, integer, MAX_TIMER_MS } from "@mqb/sdk";
import * as z from "zod";
import { DEFAULT_CAPACITY } from "../memory/config.ts";

export const streamBufferSchema = z.strictObject({
  topic: z
    .string()
    .min(1, { error: "expected the name of a topic" })
    .meta({ description: "Buffer name, shared by the inputs and outputs of one bridge." }),
  correlation_id: z
    .string()
    .min(1, { error: "expected a correlation id" })
    .nullish()
    .meta({
      description: "Input: the stream to read. An output uses the `correlation_id` of each message.",
      examples: ["req-123"],
      "x-mqb-side": "input",
    }),
  capacity: field(integer(1), DEFAULT_CAPACITY, {
    description: "Capacity of each stream in batches. A full stream blocks the sender.",
  }),
  idle_ttl_secs: field(integer(0, Math.floor(MAX_TIMER_MS / 1000)), 3600, {
    description: "Idle time after which a stream without a reader is discarded; 0 disables expiry.",
  }),
});

export type StreamBufferConfig = z.input<typeof streamBufferSchema>;
export type StreamBufferSettings = z.output<typeof streamBufferSchema>;
