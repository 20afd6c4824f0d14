import { batchSink, outgoingMetadata } from "@mqb/sdk";
import type { Config } from "./config.ts";
import { type NewRow, openDatabase } from "./database.ts";

/** Below SQLite's limit of 10^9 bytes per row. */
const MAX_PAYLOAD_BYTES = 512 * 1024 * 1024;

export const sink = batchSink<Config, string, NewRow>({
  capabilities: () => ({ confirms: true }),
  async open(context) {
    const shared = await openDatabase(context);
    return {
      limits: { messageBytes: MAX_PAYLOAD_BYTES },
      toRecord: (batch, index) => ({
        id: batch.id(index),
        metadata: JSON.stringify(outgoingMetadata(batch.metadata(index))),
        payload: batch.payload(index),
      }),
      write: async (rows) => shared.value.append(context.config.tree, rows),
      close: () => shared.release(),
    };
  },
});
