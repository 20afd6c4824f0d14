import { codeOf, errors, hasTokens } from "@mqb/sdk";
import type { ConsumingQueue, RetainedLog } from "@mqb/sdk/commands";
import type { Config } from "./config.ts";

/** The broker holds these messages, not this process. */
const MAX_HELD = 1_000_000;

export function deadLetterStore(config: Config, suffix: string): RetainedLog | ConsumingQueue | string {
  const { url, username, password, tls, queue, arguments: given } = config;
  if (queue == null || hasTokens(queue) || config.subscribe_mode || config.routing_key != null)
    return "it does not publish to one named queue";
  const shared = { url, username, password, tls, queue: queue + suffix };
  const input = { ...shared, no_declare_queue: true };
  const isMissing = (error: unknown): boolean => codeOf(error) === errors.NOT_FOUND.code;
  if (given?.["x-queue-type"] === "stream") {
    const output = { ...shared, arguments: { "x-queue-type": "stream" } };
    return { input: { ...input, stream_offset: 0 }, output, isMissing };
  }
  return {
    peek: { ...input, peek: true, peek_limit: MAX_HELD },
    take: { ...input, selective: true, peek_limit: MAX_HELD },
    effect: 'the messages of the queue are hidden meanwhile, and become "redelivered"',
    isMissing,
  };
}
