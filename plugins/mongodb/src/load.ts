import { hash, randomBytes } from "node:crypto";
import { type ConnectorContext, classifyError, errors, type Writer } from "@mqb/sdk";
import type { CollectionInfo, Db, MongoClient } from "mongodb";
import { type Config, collectionOf } from "./config.ts";
import { classify, ignore, NAMESPACE_NOT_FOUND } from "./errors.ts";
import { CollectionWriter, type Entry } from "./writer.ts";

type Context = ConnectorContext<Config, MongoClient>;

/**
 * Implements `load_mode: replace`. The documents go to a staging collection with the collection's options and indexes,
 * which one rename puts in its place. A load drops the staging collections of earlier ones, which then fail.
 */
export async function openLoad(context: Context): Promise<Writer<Entry>> {
  const { client, config, acks, target } = context;
  const invalid = (reason: string, hint: string) => errors.INVALID_CONFIG({ target, reason }, { hint });
  if (!acks.load)
    throw invalid("load_mode applies only to the route's target in a run with --drain", "remove load_mode");
  const db = client.db(config.database, { readPreference: "primary" });
  const name = collectionOf(config, context);
  const original = await infoOf(db, name);
  if (original && (original.type !== "collection" || (await isSharded(db, name))))
    throw invalid("a view, time series or sharded collection cannot be replaced", "load another collection");

  const prefix = `mqb_load_${hash("sha256", name).slice(0, 12)}_`;
  const staging = prefix + randomBytes(4).toString("hex");
  const drop = (collection: string) => db.dropCollection(collection).catch(ignore(NAMESPACE_NOT_FOUND));
  for (const leftover of await db.listCollections({ name: { $regex: `^${prefix}` } }, { nameOnly: true }).toArray())
    await drop(leftover.name);
  const capped = config.capped_size_bytes == null ? {} : { capped: true, size: config.capped_size_bytes };
  await db.command({ create: staging, ...(original?.options ?? capped) });
  try {
    const id = String((await infoOf(db, staging))?.info?.uuid);
    await copyIndexes(db, original, staging);
    const writer = await CollectionWriter.open({
      ...context,
      config: { ...config, collection: staging, capped_size_bytes: undefined },
    });
    const commit = async (): Promise<void> => {
      const current = await infoOf(db, name);
      if (current && JSON.stringify(current.options) !== JSON.stringify(original?.options ?? {}))
        throw invalid("its options were changed during the load", "run the load again");
      await copyIndexes(db, current, staging);
      // A write to a dropped collection creates another one with the same name.
      if (String((await infoOf(db, staging))?.info?.uuid) !== id)
        throw invalid("a later load of the collection has started", "run one load at a time");
      await db.renameCollection(staging, name, { dropTarget: true });
    };
    acks.load.onCommit(() =>
      commit().catch((error: unknown) => Promise.reject(classifyError(error, target, classify))),
    );
    return Object.assign(writer, { close: () => drop(staging) });
  } catch (error) {
    await drop(staging).catch(() => {});
    throw error;
  }
}

function infoOf(db: Db, name: string): Promise<CollectionInfo | null> {
  return db.listCollections<CollectionInfo>({ name }, { bsonRegExp: true }).next();
}

async function isSharded(db: Db, name: string): Promise<boolean> {
  const { msg } = await db.command({ hello: 1 });
  return msg === "isdbgrid" && (await db.command({ collStats: name }))["sharded"] === true;
}

async function copyIndexes(db: Db, from: CollectionInfo | null, to: string): Promise<void> {
  if (!from) return;
  // An index without a collation would inherit that of the collection.
  const defaults = from.options?.["collation"] ? { collation: { locale: "simple" } } : {};
  const indexes = (await db.collection(from.name).listIndexes({ bsonRegExp: true }).toArray())
    .filter(({ name, clustered }) => name !== "_id_" && !clustered)
    .map(({ ns: _, ...index }) => ({ ...defaults, ...index }));
  if (indexes.length > 0) await db.command({ createIndexes: to, indexes });
}
