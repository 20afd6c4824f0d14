import { acceptMetadata, idFromText, Message } from "@mqb/sdk";
import type { Job } from "./client.ts";

export function toMessage(job: Job): Message {
  // `true` accepts mqb's own headers, such as those of a change event, but never a forged `mqb.src.*`.
  const metadata = acceptMetadata(job.headers ?? [], true);
  return new Message(job.body, metadata, idFromText(job.id));
}
