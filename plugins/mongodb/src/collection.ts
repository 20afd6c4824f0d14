import { type ConnectorContext, provision } from "@mqb/sdk";
import type { MongoClient } from "mongodb";
import type { Config } from "./config.ts";

type Context = ConnectorContext<Config, MongoClient>;

/** Returns `collection`, `view` or `timeseries`, or `undefined` if the name does not exist. Needs no privilege. */
export async function collectionType({ client, config }: Context, name: string): Promise<string | undefined> {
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
