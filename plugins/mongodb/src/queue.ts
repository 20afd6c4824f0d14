import { type ConnectorContext, freshId, type Message, type PendingMessages, type Poller, sessionKey } from "@mqb/sdk";
import { MAX_COUNTED } from "@mqb/sdk/unstable";
import type { Collection, Document, MongoClient } from "mongodb";
import { checkQueueFormat, provisionCollection } from "./collection.ts";
import { type Config, collectionOf, unwrapOf } from "./config.ts";
import { toMessage, uuidOf, withoutCounter, wrap } from "./convert.ts";
import { ignore, UNAUTHORIZED } from "./errors.ts";
import { parseFilter } from "./query.ts";
import { copyValue, toFields } from "./to-bson.ts";
import { BsonValue } from "./to-json.ts";
import { destinationProblem } from "./url.ts";

export interface Claimed {
  readonly id: unknown;
  /** The `BsonValue.key` of the id. */
  readonly key: string;
  /** The id as JSON. */
  readonly label: string;
  readonly message: Message;
}

const CLAIM_TOKEN = sessionKey<string>("claim token");
/** Larger polls are no faster, and their documents outlive the young generation of the heap. */
const MAX_POLL_DOCUMENTS = 1024;
const MAX_POLL_BYTES = 16 << 20;
const COUNT_TIMEOUT_MS = 2000;
const ORDER = { insert_order: 1, _id: 1 } as const;
/** Locks are epoch seconds by the server's clock, so that the clocks of the consumers do not matter. */
const NOW_SECONDS = { $divide: [{ $toLong: "$$NOW" }, 1000] };
const AVAILABLE = {
  $or: [
    { locked_until: null },
    { locked_until: { $type: "number" }, $expr: { $lte: ["$locked_until", NOW_SECONDS] } },
    { locked_until: { $type: "date" }, $expr: { $lte: ["$locked_until", "$$NOW"] } },
  ],
};
/** A lock that is rolled back causes a late duplicate at worst, so it waits for replication only to keep an order. */
const UNREPLICATED = { writeConcern: { w: 1 } };
const REPLICATED = { writeConcern: { w: "majority" } } as const;

/** Opens a collection as a work queue: documents are locked while they are in flight and deleted when acknowledged. */
export async function openQueue(context: ConnectorContext<Config, MongoClient>): Promise<Poller<Claimed>> {
  const { config, client, clock, session } = context;
  const db = client.db(config.database, { readPreference: "primary" });
  const collection = db.collection<Document>(collectionOf(config, context));
  const selected = [toFields(parseFilter(config.receive_query)), withoutCounter(collection.collectionName)];
  const where = (...conditions: Document[]): Document => ({ $and: [...selected, ...conditions] });
  const withIds = (items: readonly Pick<Claimed, "id">[]): Document => ({ _id: { $in: items.map(({ id }) => id) } });
  const token = session.get(CLAIM_TOKEN) ?? freshId();
  const lockedUntil = { $toLong: { $ceil: { $add: [NOW_SECONDS, config.lock_timeout_ms / 1000] } } };
  const lockOptions = context.keepsOrder ? REPLICATED : UNREPLICATED;
  const lock = (filter: Document) =>
    collection.updateMany(filter, [{ $set: { locked_until: lockedUntil, claim_token: token } }], lockOptions);
  const unlockAll = () =>
    collection.updateMany(
      { locked_until: { $gt: 0 }, claim_token: token },
      { $set: { locked_until: null }, $unset: { claim_token: "" } },
      UNREPLICATED,
    );

  const lockedByOthers = { locked_until: { $gt: 0 }, claim_token: { $exists: true, $ne: token } };
  const locate = ({ label }: Claimed): string => `the document with _id ${label} of ${collection.namespace}`;

  await provisionCollection(context, collection.collectionName);
  await checkQueueFormat(collection);

  if (context.readOnly) {
    let skip = 0;
    return {
      locate,
      async poll(max) {
        const found = await collection.find(where(AVAILABLE), { sort: ORDER, skip, limit: max, raw: true }).toArray();
        skip += found.length;
        return found.map(toClaimed);
      },
    };
  }
  await collection.createIndexes([{ key: { locked_until: 1 } }, { key: ORDER }]).catch((error: unknown) => {
    ignore(UNAUTHORIZED)(error);
    context.log.warn(`not permitted to index ${context.target}; create the index { insert_order: 1, _id: 1 }`);
  });
  // The previous connection may have been lost while it held locks.
  if (session.has(CLAIM_TOKEN)) await unlockAll();
  session.set(CLAIM_TOKEN, token);
  const backlog = context.drain?.endsAtBacklog ? [await backlogFilter(collection)] : [];
  const drainDeadline = clock.monotonic() + config.lock_timeout_ms + 2000;

  async function candidates(max: number): Promise<Pick<Claimed, "id" | "key">[]> {
    const projection = { size: { $bsonSize: "$$ROOT" } };
    const found = await collection
      .find(where(AVAILABLE, ...backlog), { projection, sort: ORDER, limit: max, raw: true })
      .toArray();
    const items: Pick<Claimed, "id" | "key">[] = [];
    let bytes = 0;
    for (const raw of found) {
      const members = BsonValue.document(raw).members();
      const id = members.get("_id")!;
      items.push({ id: copyValue(id), key: id.key });
      bytes += Number(members.get("size")!.json("plain"));
      if (bytes >= MAX_POLL_BYTES) break;
    }
    return items;
  }

  function toClaimed(raw: unknown): Claimed {
    const members = BsonValue.document(raw).members();
    members.delete("locked_until");
    members.delete("claim_token");
    const message = toMessage(members, collection.namespace, config.json_mode ?? "compatible", unwrapOf(config));
    const id = members.get("_id")!;
    return { id: copyValue(id), key: id.key, label: id.json("plain"), message };
  }

  return {
    intervalMs: config.polling_interval_ms ?? undefined,
    locate,
    pendingMessages: pendingDocuments(collection, where(lockedByOthers, { $nor: [AVAILABLE] }), config.lock_timeout_ms),
    async poll(max, signal) {
      // Repeats if other consumers locked all candidates first.
      while (!signal.aborted) {
        const items = await candidates(Math.min(max, MAX_POLL_DOCUMENTS));
        if (items.length === 0) break;
        if ((await lock(where(withIds(items), AVAILABLE))).matchedCount === 0) continue;
        const own = collection.find({ ...withIds(items), claim_token: token }, { raw: true, batchSize: max + 1 });
        const order = new Map(items.map(({ key }, i) => [key, i]));
        const claimed = (await own.toArray()).map(toClaimed).map((item) => ({ item, i: order.get(item.key)! }));
        return claimed.sort((a, b) => a.i - b.i).map(({ item }) => item);
      }
      return [];
    },
    ack: (items) => collection.deleteMany({ ...withIds(items), claim_token: token }),
    lease: {
      renewEveryMs: config.lock_timeout_ms / 3,
      async renew(items) {
        const { matchedCount } = await lock({ ...withIds(items), claim_token: token });
        return matchedCount === items.length;
      },
    },
    async reply({ message: request }, reply) {
      const name = request.metadata.get("reply_to");
      if (name === undefined) return;
      const problem = destinationProblem(name);
      if (problem)
        return context.log.warn(`cannot reply to message ${request.id}, its reply_to is invalid: ${problem}`);
      const metadata = { correlation_id: request.metadata.get("correlation_id"), reply_to: undefined };
      const id = uuidOf(freshId());
      await db.collection(name).insertOne(wrap(reply.with({ metadata }), id, "normal", clock.now()));
    },
    async isDrained() {
      const waiting = clock.monotonic() < drainDeadline ? { $or: [lockedByOthers, AVAILABLE] } : AVAILABLE;
      return !(await collection.findOne(where(waiting, ...backlog), { projection: { _id: 1 } }));
    },
    details: () => ({ database: config.database, mode: "delete" }),
    close: unlockAll,
  };
}

/** @param locked Matches the documents that other readers have locked. */
function pendingDocuments(collection: Collection, locked: Document, timeoutMs: number): PendingMessages<Claimed> {
  const summary = { _id: null, count: { $sum: 1 }, expiry: { $max: "$locked_until" } };
  let latestExpiry = Infinity;
  return {
    timeoutMs,
    async inspect() {
      const [found] = await collection.aggregate([{ $match: locked }, { $group: summary }]).toArray();
      const expiry = Number(found?.["expiry"] ?? 0);
      const isActive = expiry > latestExpiry;
      latestExpiry = expiry;
      return { count: Number(found?.["count"] ?? 0), isActive };
    },
  };
}

/** Counts the documents of a queue, locked or not. */
export function countQueue(context: ConnectorContext<Config, MongoClient>): Promise<number> {
  const { config, client } = context;
  const collection = client
    .db(config.database, { readPreference: "primary" })
    .collection(collectionOf(config, context));
  if (!config.receive_query) return collection.estimatedDocumentCount();
  const selected = [toFields(parseFilter(config.receive_query)), withoutCounter(collection.collectionName)];
  return collection.countDocuments({ $and: selected }, { limit: MAX_COUNTED, maxTimeMS: COUNT_TIMEOUT_MS });
}

/** Matches the documents that are not after the current last one. */
async function backlogFilter(collection: Collection): Promise<Document> {
  const sort = { insert_order: -1, _id: -1 } as const;
  const raw = await collection.findOne({}, { sort, projection: { insert_order: 1 }, raw: true });
  if (!raw) return { $expr: false };
  const members = BsonValue.document(raw).members();
  const order = members.get("insert_order");
  const last = [order ? copyValue(order) : null, copyValue(members.get("_id")!)];
  return { $expr: { $lte: [[{ $ifNull: ["$insert_order", null] }, "$_id"], { $literal: last }] } };
}
