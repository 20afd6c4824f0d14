import { type BacklogContext, Message, pollSource, sessionKey, type SourceBacklog } from "@mqb/sdk";
import type { CopyDefinition } from "@mqb/sdk/commands";
import type { Config } from "./config.ts";
import { type Context, Cursor, type Database, openDatabase, type Row } from "./database.ts";

const POLL_BYTES = 16 * 1024 * 1024;
/** Writes wake the reader; this interval only detects a database that was removed. */
const IDLE_CHECK_MS = 500;
const TOPIC_POSITION = sessionKey<{ databaseId: number; cursor: Cursor }>("topic position");
const READER = sessionKey<{ database: Database; unsettled: ReadonlySet<number> }>("open reader");

export const copy: CopyDefinition = {
  source: (written, { peek }) => ({
    config: { read_from_start: true, ...written, ...(peek && { delete_after_read: false }) },
    starts: "the oldest message",
    ends: "the last message that existed at the start",
    effect: "deletes the messages that it reads",
    deletes: true,
    honorsLast: "scan",
  }),
};

export const source = pollSource<Config, string, Row>({
  capabilities: (config) => ({
    redelivery: config.delete_after_read || config.read_from_start ? "durable" : "in-process",
    orderedCommit: false,
    order: config.delete_after_read ? "single-reader" : "kept",
    metadataKeys: ["*"],
    stableIds: true,
    bounded: true,
    advances: config.delete_after_read === true,
  }),
  readOnly: true,
  hints: () => ({ durableSetting: "delete_after_read: true" }),
  toMessage: ({ id, metadata, payload }) =>
    new Message(payload, new Map(JSON.parse(metadata) as [string, string][]), id),
  async open(context) {
    const { tree, delete_after_read: isQueue } = context.config;
    const shared = await openDatabase(context);
    const database = shared.value;
    let cursor: Cursor;
    try {
      cursor = isQueue ? database.queueCursor(tree) : topicCursor(context, database);
    } catch (error) {
      await shared.release();
      throw error;
    }
    /** The keys that this reader has taken from the cursor and not acknowledged. */
    const unsettled = new Set<number>();
    context.session.set(READER, { database, unsettled });
    return {
      intervalMs: 0,
      backlogEnd: context.drain?.endsAtBacklog ? database.count(tree, isQueue ? undefined : cursor.after) : undefined,
      async poll(max, signal) {
        let rows = database.take(tree, cursor, max, POLL_BYTES);
        if (rows.length === 0 && !context.drain) {
          await database.changed.wait(signal, IDLE_CHECK_MS);
          if (!signal.aborted) rows = database.take(tree, cursor, max, POLL_BYTES);
        }
        for (const { key } of rows) unsettled.add(key);
        return rows;
      },
      ack(rows) {
        if (isQueue) database.delete(rows);
        for (const { key } of rows) {
          cursor.inFlight.delete(key);
          unsettled.delete(key);
        }
      },
      locate: ({ key }) => `entry ${key} of tree ${tree}`,
      details: () => ({ inflight: cursor.inFlight.size }),
      close() {
        for (const key of unsettled) {
          cursor.inFlight.delete(key);
          cursor.after = Math.min(cursor.after, key - 1);
        }
        context.session.delete(READER);
        database.changed.notify();
        return shared.release();
      },
    };
  },
});

/** Counts the messages of a queue, or those after the acknowledged ones of a topic. */
export async function backlog({ config, session, connect }: BacklogContext<Config, string>): Promise<SourceBacklog> {
  const reader = session.get(READER);
  const opened = reader ? undefined : await openDatabase(await connect());
  const database = reader?.database ?? opened!.value;
  try {
    if (config.delete_after_read) return { messages: database.count(config.tree) };
    const position = session.get(TOPIC_POSITION);
    if (position?.databaseId !== database.id)
      return { messages: position || config.read_from_start ? database.count(config.tree) : 0 };
    return { messages: database.count(config.tree, position.cursor.after) + (reader?.unsettled.size ?? 0) };
  } finally {
    await opened?.release();
  }
}

/** Returns the position of a topic reader, which survives reconnects but not the end of the route. */
function topicCursor({ session, config }: Context, database: Database): Cursor {
  const previous = session.get(TOPIC_POSITION);
  if (previous?.databaseId === database.id) return previous.cursor;
  // Everything in a database that replaced the previous one is new.
  const cursor = new Cursor(previous || config.read_from_start ? 0 : database.lastKey());
  session.set(TOPIC_POSITION, { databaseId: database.id, cursor });
  return cursor;
}
