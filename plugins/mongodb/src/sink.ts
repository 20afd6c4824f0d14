import { batchSink, type CheckContext, hasTokens, templateParts, type Writer } from "@mqb/sdk";
import { declareEmptiness, declareUpserts } from "@mqb/sdk/tables";
import { type Idempotence, payloadPart } from "@mqb/sdk/unstable";
import type { MongoClient } from "mongodb";
import { type Config, changeModeOf, collectionOf, formatOf, isLookup, upsertsRows } from "./config.ts";
import { ignore, UNAUTHORIZED } from "./errors.ts";
import { analyzeLookup } from "./query.ts";

export const sink = batchSink<Config, MongoClient, unknown>({
  capabilities: (config, context) => ({
    confirms: true,
    savesMetadata: true,
    payloadOnly: formatOf(config, context) === "raw",
    appliesChanges: changeModeOf(config, context) === "apply",
    emptiesOnRecopy: changeModeOf(config, context) === "apply",
    completesUpdates: changeModeOf(config, context) === "apply",
    ordered: !isLookup(config) && !config.request_reply,
    keepsOrder: !isLookup(config) && upsertsRows(config, context, false) ? "replaces documents by key" : undefined,
    idempotent: idempotenceOf(config, context),
    hazard: {
      reason: "may write a repeated message twice",
      remedy: "set id_field to a business key, without request_reply",
    },
    load: config.load_mode ? { setting: "load_mode: replace", replaces: true } : undefined,
    readOnly: isLookup(config),
    replies: isLookup(config) || config.request_reply || config.report_outcome,
  }),
  hints: (config) => ({
    batchedReplies: isBatchedLookup(config),
    // Each write waits for the journal and for replication.
    defaultBatchSize: isLookup(config) || config.request_reply ? undefined : 1024,
  }),
  // The modules that import the driver are loaded when an endpoint opens.
  async open(context): Promise<Writer<unknown>> {
    if (isLookup(context.config)) return (await import("./lookup.ts")).openLookup(context);
    if (context.config.load_mode) return (await import("./load.ts")).openLoad(context);
    const { config, client, target } = context;
    const name = collectionOf(config, context);
    // Envelopes may be a work queue, and documents with a time to live expire.
    if (!hasTokens(name) && formatOf(config, context) === "raw" && config.ttl_seconds == null)
      declareEmptiness(context, target, async () => {
        const collection = client.db(config.database, { readPreference: "primary" }).collection(name);
        return (await collection.findOne({}, { projection: { _id: 1 } }).catch(ignore(UNAUTHORIZED))) === null;
      });
    declareUpserts(context, async () => {
      if (config.request_reply || !upsertsRows(config, context, false)) return false;
      if (config.id_field) return !config.id_field.includes("${metadata:");
      return (
        formatOf(config, context) === "raw" && Boolean((await context.tables.describeInput())[0]?.primaryKey?.length)
      );
    });
    return (await import("./writer.ts")).CollectionWriter.open(context);
  },
});

/** An ordinary message is inserted if its id is new. A change event or an upsert replaces the document. */
function idempotenceOf(config: Config, context: CheckContext): Idempotence | false {
  const { id_field: field, collection } = config;
  if (!field || config.request_reply || isLookup(config)) return false;
  const id = hasTokens(field) ? templateParts(field) : [payloadPart([field]), payloadPart(field.split("."))];
  const key = [...new Set([...id, ...templateParts(collection)])];
  const replaces = changeModeOf(config, context) === "apply" || upsertsRows(config, context, false);
  if (!replaces) return { key };
  return { key, values: formatOf(config, context) === "raw" ? ["payload"] : ["payload", "metadata"] };
}

function isBatchedLookup(config: Config): boolean {
  try {
    return isLookup(config) && analyzeLookup(config).keys !== undefined;
  } catch {
    // `check` reports the invalid query.
    return false;
  }
}
