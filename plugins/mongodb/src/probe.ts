import type { ClientContext, ProbeContext, ProbeResult } from "@mqb/sdk";
import type { MongoClient } from "mongodb";
import { type Config, collectionOf, isLookup, modeOf, usesChangeStream } from "./config.ts";
import { ignore } from "./errors.ts";

/** Checks the permissions that the endpoint needs, with commands that change nothing. */
export async function probe(context: ProbeContext & ClientContext<Config, MongoClient>): Promise<ProbeResult[]> {
  const { config, client, side, target } = context;
  const db = client.db(config.database);
  const name = collectionOf(config, context);
  if (name.includes("${")) return [];
  const collection = db.collection(name);
  if (side === "output" && !isLookup(config)) {
    // The server checks the permission before it rejects the document, whose _id is invalid.
    await collection.insertOne({ _id: [] as never }).catch(ignore(2, 53));
    return [{ check: "permissions", ok: true, detail: `may insert into ${target}` }];
  }
  await collection.findOne({}, { projection: { _id: 1 }, raw: true });
  if (side === "input" && modeOf(config) === "delete") await collection.deleteOne({ $expr: false });
  if (side === "input" && usesChangeStream(config)) await (await import("./capture.ts")).currentToken(collection);
  const exists = await db.listCollections({ name }, { nameOnly: true, authorizedCollections: true }).toArray();
  return [
    { check: "permissions", ok: true, detail: `may read ${target}` },
    {
      check: "exists",
      ok: true,
      detail: exists.length > 0 ? "the collection exists" : "the collection does not exist yet",
    },
  ];
}
