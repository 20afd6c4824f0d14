// Keeps an output that inserts change events by default from treating a collection of current rows as a log.

import type { ConnectorContext } from "@mqb/sdk";
import { changeErrors, logsChangesByDefault } from "@mqb/sdk/unstable";
import type { Collection, Document, MongoClient } from "mongodb";
import { type Config, changeModeOf, formatOf, writesRowsById } from "./config.ts";
import { ignore, UNAUTHORIZED } from "./errors.ts";
import { BsonValue } from "./to-json.ts";

type Context = ConnectorContext<Config, MongoClient>;

const SAMPLE_SIZE = 100;
/** The types of a row's key, except for a UUID, which is also the type of a message id. */
const KEY_TYPES = ["number", "string", "date", "object"];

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
 * Throws if a document has the key of its row as `_id`, which an applied event has and a logged one has not. The collection
 * would otherwise get a second document for each update and delete.
 */
export async function rejectFormerMirror(collection: Collection): Promise<void> {
  // A log can be large, so take two samples: the oldest documents, and by index those whose `_id` no log would generate.
  for (const filter of [{}, { _id: { $type: KEY_TYPES } } as Document]) {
    const sample = collection.find(filter, { raw: true, limit: SAMPLE_SIZE }).toArray();
    if (!(await sample.catch(ignore(UNAUTHORIZED)))?.some(hasKeyAsId)) continue;

    const evidence = "its documents have the key of their row as _id";
    // Also name `typed_values`. Without it, a date or decimal key becomes a string, and matches no stored `_id`.
    const hint =
      "set apply_changes: true and typed_values: true on the output to keep applying updates and deletes, or apply_changes: false to store a log of events";
    throw changeErrors.WERE_APPLIED({ target: `the collection ${collection.namespace}`, evidence }, { hint });
  }
}

/** Whether `_id` repeats another field, or is a composite key that starts with one, such as `{"a":1,"b":2}`. */
function hasKeyAsId(raw: Document): boolean {
  const fields = BsonValue.document(raw).members();
  const id = fields.get("_id")?.json("relaxed") ?? "";

  return [...fields].some(([name, value]) => {
    const json = value.json("relaxed");
    const startsCompositeKey = id.startsWith(`{${JSON.stringify(name)}:${json},`);
    return name !== "_id" && (id === json || startsCompositeKey);
  });
}
