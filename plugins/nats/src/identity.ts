import { addressOf, type EndpointIdentity, type RawConfig } from "@mqb/sdk/commands";
import type { NatsConfig } from "./config.ts";

export function identity({ url, domain, stream, subject }: NatsConfig): EndpointIdentity {
  // A subject belongs to one stream, so naming that stream changes nothing. A wildcard can match several.
  const isLiteral = subject != null && !/[*>]/.test(subject);
  return { server: addressOf(url, 4222).server, domain, subject, stream: isLiteral ? undefined : stream };
}

export function restartWarning(written: RawConfig): string | undefined {
  if (written["no_jetstream"] === true)
    return "core NATS retains no messages, so the route misses those that are published while it is stopped; capture the subject in a stream and remove no_jetstream";

  const option = ["subscriber_mode", "peek"].find((name) => written[name] === true);
  return option && `${option} stores no position, so a restart repeats or misses messages; remove it`;
}
