import { batchSink, freshId } from "@mqb/sdk";
import type { Entry, PigeonholeClient } from "./client.ts";
import type { PigeonholeConfig } from "./config.ts";
import { toBytes } from "./convert.ts";

export const sink = batchSink<PigeonholeConfig, PigeonholeClient, Entry>({
  capabilities: () => ({ confirms: true }),
  open: ({ client }) => ({
    limits: { messages: 128 },
    // New ids are ordered by time, so sorting the file names restores the order of the messages.
    toRecord: (batch, index) => ({ name: freshId(), bytes: toBytes(batch.at(index)) }),
    write: (entries) => client.write(entries),
  }),
});
