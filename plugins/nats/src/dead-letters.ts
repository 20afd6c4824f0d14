import { codeOf, hasTokens } from "@mqb/sdk";
import type { RetainedLog } from "@mqb/sdk/commands";
import { CONNECTION_FIELDS, type NatsConfig } from "./config.ts";
import { natsErrors } from "./errors.ts";
import { hasWildcard } from "./subjects.ts";

export function deadLetterStore(config: NatsConfig, suffix: string): RetainedLog | string {
  const { stream_replicas, subject: letters } = config;
  if (config.no_jetstream || config.request_reply) return "core NATS retains no messages";
  if (letters == null || hasTokens(letters) || hasWildcard(letters)) return "it writes to more than one subject";
  // A suffix would be captured by the stream of the letters, and reach its consumers.
  const subject = suffix ? `mqb${suffix}.${letters}` : letters;
  const shared = { ...Object.fromEntries(CONNECTION_FIELDS.map((field) => [field, config[field]])), subject };
  return {
    input: { ...shared, subscriber_mode: true, peek: true },
    output: { ...shared, stream_replicas, stream: (letters + suffix).replace(/\W/g, "_"), stream_subject: subject },
    isMissing: (error) => codeOf(error) === natsErrors.NO_STREAM.code,
  };
}
