import { defineMiddleware, type OpenContext } from "@mqb/sdk";
import * as z from "zod";
import { limitedConsumer } from "./consumer.ts";
import { limitedPublisher } from "./publisher.ts";
import { RateLimiter } from "./rate-limiter.ts";

export const limiterSchema = z.strictObject({
  messages_per_second: z
    .number({ error: "expected a number > 0" })
    .gt(0, { error: ({ input }) => `expected a number > 0, not ${String(input)}` })
    .meta({
      description: "Average number of messages per second.",
      examples: [250, 0.5],
    }),
});

export type LimiterConfig = z.input<typeof limiterSchema>;

export const limiter = defineMiddleware({
  description: "Limits the message rate",
  schema: limiterSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  input: (inner, settings, context) =>
    limitedConsumer(inner, getRateLimiter(settings.messages_per_second, context), context),
  output: (inner, settings, context) =>
    limitedPublisher(inner, getRateLimiter(settings.messages_per_second, context), context),
});

/** Survives reconnects, which would otherwise allow a burst. */
function getRateLimiter(perSecond: number, { session, clock }: OpenContext): RateLimiter {
  const existing = session.get("rate limiter") as RateLimiter | undefined;
  if (existing) return existing;
  const rateLimiter = new RateLimiter(perSecond, clock);
  session.set("rate limiter", rateLimiter);
  return rateLimiter;
}
