import {
  type BacklogContext,
  type Checkpoint,
  cursorSource,
  errors,
  pollSource,
  resumeCursor,
  type Source,
  SOURCE_PREFIX,
  type SourceBacklog,
} from "@mqb/sdk";
import { isRoutePosition } from "@mqb/sdk/commands";
import { SOURCE_SNAPSHOT } from "@mqb/sdk/tables";
import { ChangeStep } from "@mqb/sdk/unstable";
import type { MongoClient } from "mongodb";
import { type Config, capturesChanges, isAggregation, modeOf, usesChangeStream } from "./config.ts";
import { checkpointOf, isStoredInSource, tracksPositions, withoutSnapshotProgress } from "./position.ts";
import type { Claimed } from "./queue.ts";

// The modules that import the driver are loaded when an endpoint opens.

const queue = pollSource<Config, MongoClient, Claimed>({
  capabilities: () => ({
    metadataKeys: ["*"],
    redelivery: "durable",
    orderedCommit: false,
    stableIds: true,
    replies: true,
    extendedJson: true,
    bounded: true,
  }),
  open: async (context) => (await import("./queue.ts")).openQueue(context),
  toMessage: ({ message }) => message,
});

/** Creates an adapter for one opening, whose reader gets the same checkpoint as the SDK. */
function capture(): Source<Config, MongoClient> {
  let checkpoint: Checkpoint | undefined;
  let hidesKeys = (): boolean => false;
  return cursorSource<Config, MongoClient>({
    capabilities(config) {
      const mode = modeOf(config);
      const restartsAtEnd = (mode === "capture_new" || mode === "subscriber") && !config.cursor_id;
      return {
        changes: capturesChanges(config),
        oldRows: config.old_values,
        extendedJson: true,
        advances: usesChangeStream(config) && Boolean(config.cursor_id),
        redelivery: restartsAtEnd ? "in-process" : "durable",
        // Each pass over a collection numbers its documents anew.
        positions: mode === "snapshot" || mode === "capture_all" ? "transient" : "replayable",
        tracksPositions: tracksPositions(config),
        originKeys: [`${SOURCE_PREFIX}mongodb_*`, SOURCE_SNAPSHOT],
        metadataKeys: ["*"],
        stableIds: true,
      };
    },
    checkpoint(...args) {
      checkpoint = checkpointOf(...args);
      return checkpoint && withoutSnapshotProgress(checkpoint, () => hidesKeys());
    },
    async open(context, position, partition) {
      hidesKeys = () => !isStoredInSource(context.config) && ChangeStep.hidesKeys(context);
      return (await import("./capture/open.ts")).openCapture(context, position, checkpoint, partition);
    },
  });
}

const aggregation: Source<Config, MongoClient> = {
  capabilities: () => ({
    redelivery: "durable",
    orderedCommit: false,
    order: "kept",
    bounded: true,
    advances: false,
    extendedJson: true,
    metadataKeys: [],
  }),
  open: async (...args) => (await import("./aggregate.ts")).openAggregation(...args),
};

function adapterOf(config: Config): Source<Config, MongoClient> {
  if (isAggregation(config)) return aggregation;
  return modeOf(config) === "delete" ? queue : capture();
}

/** Only a queue has a backlog that can be counted. */
export async function backlog({
  config,
  connect,
}: BacklogContext<Config, MongoClient>): Promise<SourceBacklog | undefined> {
  if (isAggregation(config) || modeOf(config) !== "delete") return undefined;
  return { messages: await (await import("./queue.ts")).countQueue(await connect()) };
}

export const source: Source<Config, MongoClient> = {
  capabilities: (config, context) => adapterOf(config).capabilities(config, context),
  readOnly: true,
  hints(config) {
    if (!usesChangeStream(config)) return modeOf(config) === "delete" ? { scaling: "shared" } : {};
    if (!config.cursor_id) return { durableSetting: "cursor_id" };

    return { scaling: "standby", checkpointStore: isStoredInSource(config) ? undefined : config.checkpoint_store };
  },
  open: (config, context, connect) => adapterOf(config).open(config, context, connect),
  checkpoint: checkpointOf,
  resume(written, id, store) {
    if (id === undefined || usesChangeStream(written)) return resumeCursor(written, id, store);
    // A queue needs no position, because it deletes the documents that were read.
    if (isRoutePosition(id)) return written;

    const reason = `consume: ${modeOf(written)} stores no position`;
    throw errors.INVALID_CONFIG({ target: "MongoDB", reason }, { hint: "omit --resume, or use consume: capture_all" });
  },
};
