import { type Message, outgoingMetadata } from "@mqb/sdk";
import type { NewJob } from "./client.ts";

export function toJob(message: Message): NewJob {
  return { body: message.payload, headers: outgoingMetadata(message.metadata) };
}
