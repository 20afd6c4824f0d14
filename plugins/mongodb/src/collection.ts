import { type ConnectorContext, provision, StoredFormat } from "@mqb/sdk";
import type { AnyBulkWriteOperation, Collection, MongoBulkWriteError, MongoClient } from "mongodb";
import type { Config } from "./config.ts";
import { ignore, NAMESPACE_NOT_FOUND, NOT_SUPPORTED_ON_VIEW, UNAUTHORIZED } from "./errors.ts";

/** Its marker is an index, because a sender chooses the fields of a document. */
const QUEUE_FORMAT = new StoredFormat(1);

type Context = ConnectorContext<Config, MongoClient>;

/** Returns `collection`, `view` or `timeseries`, or `undefined` if the name does not exist. Needs no privilege. */
export async function collectionType(
  { client, config }: Pick<Context, "client" | "config">,
  name: string,
): Promise<string | undefined> {
  const [found] = await client
    .db(config.database, { readPreference: "primary" })
    .listCollections({ name }, { nameOnly: true, authorizedCollections: true })
    .toArray();
  return found && (found.type ?? "collection");
}

/**
 * Call this before an operation that creates a missing collection implicitly. One that was dropped would come back
 * without its indexes and validator.
 */
export async function provisionCollection(context: Context, name: string): Promise<void> {
  await provision<unknown>(context, {
    name: `the collection "${name}"`,
    find: () => collectionType(context, name),
    create: async () => undefined,
  });
}

/** Throws if a newer release has changed the layout of a queue. */
export async function checkQueueFormat(collection: Collection): Promise<void> {
  const isNewer = await collection
    .indexExists(QUEUE_FORMAT.nextMarker)
    .catch(ignore(UNAUTHORIZED, NAMESPACE_NOT_FOUND, NOT_SUPPORTED_ON_VIEW));
  QUEUE_FORMAT.checkMarker(`the queue ${collection.namespace}`, isNewer === true);
}

export type Operation = AnyBulkWriteOperation;

/**
 * Attempts every operation, and returns the errors by position.
 * @throws If the result of some operations is unknown, or the write concern was not satisfied.
 */
export async function writeUnordered(collection: Collection, operations: Operation[]): Promise<Map<number, Error>> {
  try {
    await collection.bulkWrite(operations, { ordered: false });
    return new Map();
  } catch (error) {
    const failures = failuresOf(error);
    const { insertedCount, upsertedCount, matchedCount } = (error as MongoBulkWriteError).result;
    if (insertedCount + upsertedCount + matchedCount + failures.size !== operations.length) throw error;
    return failures;
  }
}

/**
 * Stops at the first operation that fails, and returns its position and error.
 * @throws Like `writeUnordered`.
 */
export async function writeOrdered(
  collection: Collection,
  operations: Operation[],
): Promise<[number, Error] | undefined> {
  try {
    await collection.bulkWrite(operations, { ordered: true });
    return undefined;
  } catch (error) {
    return [...failuresOf(error)][0];
  }
}

function failuresOf(error: unknown): Map<number, Error> {
  const { result, writeErrors = [] } = error as Partial<MongoBulkWriteError>;
  const concern = result?.getWriteConcernError();
  if (concern) throw new Error(`the write concern was not satisfied: ${concern.errmsg}`);
  const failures = [writeErrors].flat();
  if (!result || failures.length === 0) throw error;
  return new Map(failures.map(({ index, code, errmsg }) => [index, Object.assign(new Error(errmsg), { code })]));
}
