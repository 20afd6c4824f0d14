import { batchSink, type Writer } from "@mqb/sdk";
import type { MongoClient } from "mongodb";
import { type Config, isLookup } from "./config.ts";
import { analyzeLookup } from "./query.ts";

export const sink = batchSink<Config, MongoClient, unknown>({
  capabilities: (config) => ({
    confirms: true,
    ordered: !isLookup(config) && !config.request_reply,
    idempotent: Boolean(config.id_field) && !config.request_reply,
    replies: isLookup(config) || config.request_reply || config.report_outcome,
  }),
  hints: (config) => ({ batchedReplies: isBatchedLookup(config) }),
  // The modules that import the driver are loaded when an endpoint opens.
  async open(context): Promise<Writer<unknown>> {
    if (isLookup(context.config)) return (await import("./lookup.ts")).openLookup(context);
    return (await import("./writer.ts")).CollectionWriter.open(context);
  },
});

function isBatchedLookup(config: Config): boolean {
  try {
    return isLookup(config) && analyzeLookup(config).keys !== undefined;
  } catch {
    // `check` reports the invalid query.
    return false;
  }
}
