import { pollSource } from "@mqb/sdk";
import type { Acme, Job } from "./client.ts";
import type { Config } from "./config.ts";
import { toMessage } from "./to-message.ts";

export const source = pollSource<Config, Acme, Job>({
  capabilities: () => ({ redelivery: "durable", orderedCommit: false, bounded: true, stableIds: true }),
  toMessage,
  open: async ({ client, config, drain }) => ({
    backlogEnd: drain?.endsAtBacklog ? await client.count(config.queue) : undefined,
    poll: (max) => client.reserve(config.queue, max),
    ack: (jobs) => client.delete(jobs),
  }),
});
