import {
  type Checkpoint,
  type CheckpointContext,
  checkpointErrors,
  checkpointKey,
  cursorTable,
  stateStorage,
  storedCheckpoint,
  storeScheme,
} from "@mqb/sdk";
import type { MongoClient } from "mongodb";
import * as z from "zod";
import { type Config, collectionOf, usesChangeStream } from "./config.ts";
import { MongoStore } from "./store.ts";

/** A resume token, as mq-bridge stores it, and optional progress within the snapshot or a transaction. */
const position = z.object({
  _data: z
    .string()
    .regex(/^(?:[0-9A-Fa-f]{2}){9,}$/)
    .optional(),
  /** The last `_id` as canonical Extended JSON, the number of documents read, and whether a truncate preceded them. */
  snapshot: z.object({ after: z.string().optional(), index: z.int(), again: z.boolean().optional() }).optional(),
  /** The collection was dropped or renamed, and a mirror must copy the next one of its name. */
  invalidated: z.boolean().optional(),
  /** The cluster time of the last event, and its index among the events of that time. */
  time: z.string().optional(),
  ordinal: z.int().optional(),
});

export type Position = z.output<typeof position>;

export function parsePosition(text: string): Position {
  return position.parse(JSON.parse(text));
}

export function checkpointOf(
  config: Config,
  context: CheckpointContext,
  connect: () => Promise<MongoClient>,
): Checkpoint | undefined {
  if (!config.cursor_id || !usesChangeStream(config)) return undefined;
  const collection = collectionOf(config, context);
  const key = checkpointKey(collection, config.cursor_id);
  const location = config.checkpoint_store ?? cursorTable(collection);
  const open = async () => {
    if (storeScheme(location)) return context.openStore(location, { purpose: "checkpoint", namespace: collection });
    const cursors = (await connect()).db(config.database).collection(location.replace(/^\//, ""));
    return new MongoStore(cursors, "checkpoint", context.clock, async () => {});
  };
  const parse = (value: string): string => {
    try {
      if (parsePosition(value)._data) return value;
    } catch {
      // Reported below.
    }
    throw checkpointErrors.INVALID({ id: key, reason: 'it is not a resume token such as {"_data":"82…"}' });
  };
  const source = `mongodb_change_stream:${config.database}.${collection}`;
  return storedCheckpoint({ key, source, parse, open: () => open().then(stateStorage) }, () => context.clock.now());
}
