import { hash } from "node:crypto";
import {
  type Checkpoint,
  type CheckpointContext,
  checkpointKey,
  stateStorage,
  storedCheckpoint,
  storeScheme,
} from "@mqb/sdk";
import { addressOf, type EndpointIdentity, type RawConfig, selectionTokens } from "@mqb/sdk/commands";
import { checkpointErrors, cursorTable } from "@mqb/sdk/unstable";
import type { MongoClient } from "mongodb";
import * as z from "zod";
import { type Config, collectionOf, usesChangeStream } from "./config.ts";
import { MongoStore } from "./store.ts";

const ORDINAL_BITS = 32n;

/** A resume token, as mq-bridge stores it, and optional progress within the snapshot or a transaction. */
const position = z.object({
  _data: z
    .string()
    .regex(/^(?:[0-9A-Fa-f]{2}){9,}$/)
    .optional(),
  /** Set if `_data` is only the cluster time of the last event. See {@link tokenPosition}. */
  event: z.string().optional(),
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

/** A token starts with a type byte and its cluster time. */
export function timeOf(token: string): bigint {
  return BigInt(`0x${token.slice(2, 18)}`);
}

/** A filter sees an updated document as it is when the event is read, so a replay could number the events differently. */
export function tracksPositions(config: Config): boolean {
  return usesChangeStream(config) && config.cursor_id != null && config.receive_query == null;
}

/** The events of one transaction have the same cluster time. */
export function offsetOf(time: string | bigint, ordinal: number): bigint {
  return (BigInt(time) << ORDINAL_BITS) + BigInt(ordinal);
}

/** Implements `CursorReader.offsetAfter`. */
export function offsetAfter(stored: string): bigint {
  const { _data, time, ordinal = 0 } = parsePosition(stored);
  const tokenTime = timeOf(_data!);
  return offsetOf(tokenTime, time === `${tokenTime}` ? ordinal + 1 : 0);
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
  const { server } = identity(config);
  return storedCheckpoint({ key, source, location: server, parse, open: () => open().then(stateStorage) }, () =>
    context.clock.now(),
  );
}

/** Whether the position is in the database that is read, whose readers know the ids of its documents anyway. */
export function isStoredInSource({ checkpoint_store: store }: Config): boolean {
  return store == null || !storeScheme(store);
}

/** While `applies` returns true, skips the positions that have an `_id`. An interrupted snapshot then starts over. */
export function withoutSnapshotProgress(checkpoint: Checkpoint, applies: () => boolean): Checkpoint {
  return {
    ...checkpoint,
    async write(value, detail) {
      if (!applies() || parsePosition(value).snapshot?.after === undefined) await checkpoint.write(value, detail);
    },
  };
}

export function identity({ url, database, collection, receive_query, pipeline }: Config): EndpointIdentity {
  const tokensOf = (json: unknown) =>
    selectionTokens(typeof json === "string" ? json : JSON.stringify(json ?? undefined));
  return {
    server: addressOf(url, 27017).server,
    database,
    collection,
    query: tokensOf(receive_query),
    pipeline: tokensOf(pipeline),
  };
}

export function restartWarning(written: RawConfig): string | undefined {
  if (written["consume"] !== "snapshot") return undefined;
  return "a snapshot has no position, so each start reads all documents again; remove consume to follow the collection, which needs a replica set";
}

/** The cluster time, the token's version and type, and the index in the transaction. The collection's UUID follows. */
const TOKEN_START = /^82[\dA-F]{16}(?:[\dA-F]{2})+?(?=5A1004)/;

/** The end of a token that precedes all events of its cluster time: version 1, no event, index 0, no invalidation. */
const HIGH_WATER_MARK = "2B0229296E04";

/**
 * Returns the position after a token. An event's token has the document's `_id`, which the route may hide from the readers of
 * another store, such as the target of a copy. Such a store gets the event's time and digest, from which the token is found again.
 */
export function tokenPosition(token: string, config: Config): Pick<Position, "_data" | "event"> {
  if (isStoredInSource(config) || !TOKEN_START.test(token)) return { _data: token };
  return { _data: token.slice(0, 18) + HIGH_WATER_MARK, event: eventPosition(token) };
}

/** Whether a position was made from this token. */
export function isAt(position: Position, token: string): boolean {
  return position._data === token || position.event === eventPosition(token);
}

/** The part of a resume token that sorts changes. The rest has the document's `_id` in hexadecimal, which a route may hide. */
export function eventOrder(token: string): string {
  return TOKEN_START.exec(token)?.[0] ?? token;
}

/** Like {@link eventOrder}, but unique, because several shards can log a change at one cluster time. */
export function eventPosition(token: string): string {
  return `${eventOrder(token)}-${hash("sha256", token).slice(0, 16)}`;
}
