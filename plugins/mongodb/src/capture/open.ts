import { type Checkpoint, type CursorReader, errors, sessionKey, type SourcePartition } from "@mqb/sdk";
import { collectionType } from "../collection.ts";
import { collectionOf, modeOf } from "../config.ts";
import { parsePosition, tracksPositions } from "../position.ts";
import { CaptureReader } from "./capture-reader.ts";
import type { Context } from "./context.ts";
import { awaitMajority, currentToken } from "./resume-token.ts";
import { greatestIds, idBeforeLast } from "./snapshot-reader.ts";

/** The position at which the route first opened the collection. */
const START = sessionKey<string>("start");

/** Opens a snapshot, a change stream, or one followed by the other. */
export async function openCapture(
  context: Context,
  restored: string | undefined,
  checkpoint: Checkpoint | undefined,
  partition: SourcePartition | undefined,
): Promise<CursorReader> {
  const { config, client, session } = context;
  const mode = modeOf(config);
  const collection = client
    .db(config.database, { readPreference: "primary" })
    .collection(collectionOf(config, context));
  // A change stream can wait for its collection, and a stored position can cover changes before a drop.
  const needsCollection = mode === "snapshot" || (context.drain !== undefined && restored === undefined);
  const type = needsCollection ? await collectionType(context, collection.collectionName) : undefined;
  if (needsCollection && type === undefined)
    throw errors.NOT_FOUND({ target: context.target }, { hint: "check the names of the database and the collection" });
  if (config.old_values) await requirePreImages(context, collection.collectionName);
  let start = restored ?? session.get(START);
  if (start === undefined) {
    const token = mode === "snapshot" ? {} : await currentToken(collection, config);
    const snapshot = mode === "snapshot" || mode === "capture_all" ? { index: 0 } : undefined;
    const after = config.last == null ? undefined : await idBeforeLast(context, collection, config.last);
    start = JSON.stringify({ ...token, snapshot: snapshot && { ...snapshot, after } });
    // Stored at once: a later attempt would start at a later token and miss the changes in between.
    await checkpoint?.write(start);
    session.set(START, start);
    if (!checkpoint && mode.startsWith("capture") && !context.drain && config.last == null)
      context.log.warn(`${context.target} has no checkpoint; set cursor_id to resume after a restart`);
  }
  const operationTime = await awaitMajority(client, collection);
  // A time series collection is also a view.
  const isView = mode === "snapshot" && type !== "collection";
  const tracked = tracksPositions(config) ? partition : undefined;
  // The change stream delivers the newer documents of a tail, so its snapshot would repeat them.
  const isTail = config.last != null && mode === "capture_all";
  const isBounded = (context.drain?.endsAtBacklog || isTail) && !isView && parsePosition(start).snapshot !== undefined;
  const [greatestId] = isBounded ? await greatestIds(context, collection, 0, 1) : [];
  const opened = { start, openedAt: operationTime, isView, partition: tracked, greatestId };
  return new CaptureReader(context, collection, opened);
}

/** A collection that does not exist yet is checked by the server, at its first update or delete. */
async function requirePreImages({ client, config, target }: Context, name: string): Promise<void> {
  const [info] = await client.db(config.database).listCollections({ name }, { nameOnly: false }).toArray();
  if (!info || info.options?.["changeStreamPreAndPostImages"]?.enabled) return;
  throw errors.INVALID_CONFIG(
    { target, reason: "old_values is set, but the collection does not record pre-images" },
    { hint: `run db.runCommand({ collMod: "${name}", changeStreamPreAndPostImages: { enabled: true } })` },
  );
}
