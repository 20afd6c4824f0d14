import { pollSource } from "@mqb/sdk";
import type { Entry, PigeonholeClient } from "./client.ts";
import type { PigeonholeConfig } from "./config.ts";
import { toMessage } from "./convert.ts";

/** Limits the number of files that are open at the same time. */
const MAX_READS = 128;

export const source = pollSource<PigeonholeConfig, PigeonholeClient, Entry>({
  capabilities: () => ({ redelivery: "durable", orderedCommit: false, stableIds: true, bounded: true }),
  toMessage,
  async open({ client, config, drain }) {
    // A file stays in the directory until it is acked, so a crash loses nothing.
    const unacked = new Set<string>();
    let listed: string[] = [];
    return {
      intervalMs: config.poll_ms,
      // `mqb copy --drain` ends after this many messages, even if more arrive.
      backlogEnd: drain?.endsAtBacklog ? (await client.list()).length : undefined,
      async poll(max) {
        if (listed.length === 0) {
          // Copied first, because an ack can remove a file while the directory is being listed.
          const skipped = new Set(unacked);
          listed = (await client.list()).filter((name) => !skipped.has(name));
        }
        const names = listed.splice(0, Math.min(max, MAX_READS));
        for (const name of names) unacked.add(name);
        return await Promise.all(names.map((name) => client.read(name)));
      },
      locate: ({ name }) => `file ${name}`,
      async ack(entries) {
        await Promise.all(entries.map(({ name }) => client.remove(name)));
        for (const { name } of entries) unacked.delete(name);
      },
    };
  },
});
