import type { RouteStatus } from "@mqb/core";
import * as z from "zod";

export const waitingSchema = z
  .object({
    messages: z.number().describe("The stored ones are those of all replicas together"),
    since_ms: z.number().optional().describe("When the oldest began to wait"),
  })
  .describe("For a route with retry: the messages that wait for an attempt, or behind one that does");

export function waitingOf({ waiting }: RouteStatus): z.output<typeof waitingSchema> | undefined {
  if (!waiting) return undefined;
  return { messages: waiting.messages, ...(waiting.since !== undefined && { since_ms: waiting.since }) };
}
