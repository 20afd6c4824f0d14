import { field, integer, milliseconds } from "@mqb/sdk";
import { decimal } from "@mqb/sdk/unstable";
import * as z from "zod";

export const retrySchema = z.strictObject({
  max_attempts: field(integer(1), 3, {
    description: "The maximum number of attempts, including the first. 1 disables retries.",
  }),
  initial_interval_ms: field(milliseconds(), 100, { description: "The delay before the first retry." }),
  max_interval_ms: field(milliseconds(), 5_000, { description: "The maximum delay between attempts." }),
  multiplier: field(decimal(1), 2, { description: "The factor by which the delay grows after each attempt." }),
  jitter: field(decimal(0, 1), 0, {
    description: "Shortens each delay by a random fraction of up to this value, so that senders do not retry in step.",
  }),
  max_retry_after_ms: field(milliseconds(), 86_400_000, {
    description:
      "The longest delay that a server may request, for example with `Retry-After`. A longer request exhausts the retries immediately.",
  }),
});

export type RetryConfig = z.input<typeof retrySchema>;
export type RetrySettings = z.output<typeof retrySchema>;
