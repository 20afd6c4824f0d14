// Keeps an output that inserts change events by default from treating a collection of current rows as a log.

import type { ConnectorContext } from "@mqb/sdk";
import { changeErrors, logsChangesByDefault } from "@mqb/sdk/unstable";
import type { Collection, MongoClient } from "mongodb";
import { type Config, changeModeOf, formatOf, writesRowsById } from "./config.ts";
import { ignore, UNAUTHORIZED } from "./errors.ts";
import { BsonValue } from "./to-json.ts";

type Context = ConnectorContext<Config, MongoClient>;

/** Whether the output could apply the events of a change stream, but inserts them because `apply_changes` is not set. */
export function logsChanges(context: Context): boolean {
  const { config } = context;
  const canApply = writesRowsById(config, formatOf(config, context) === "raw");
  return canApply && logsChangesByDefault(config.apply_changes, changeModeOf(config, context), context);
}

/** Whether every event of a row gets the same `_id`. The documents of another collection bring their own. */
export function hasRowIds({ config, routeInput }: Context): boolean {
  return config.id_field != null || routeInput?.extendedJson === true;
}

/**
 * Throws if the first document has the key of its row as `_id`, which an applied event has and a logged one has not.
 * The collection would otherwise get a second document for each update and delete.
 */
export async function rejectFormerMirror(collection: Collection): Promise<void> {
  const first = await collection.findOne({}, { raw: true }).catch(ignore(UNAUTHORIZED));
  if (!first) return;

  const fields = BsonValue.document(first).members();
  const id = fields.get("_id")?.json("relaxed");
  const others = [...fields].flatMap(([name, value]) => (name === "_id" ? [] : [[name, value.json("relaxed")]]));
  const isKey = others.some(([name, json]) => id === json || id?.startsWith(`{${JSON.stringify(name)}:${json},`));
  if (!isKey) return;

  const evidence = "its documents have the key of their row as _id";
  throw changeErrors.WERE_APPLIED({ target: `the collection ${collection.namespace}`, evidence });
}
