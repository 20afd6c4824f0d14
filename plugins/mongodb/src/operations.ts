import type { Document } from "mongodb";
import type { Operation } from "./collection.ts";
import { exactName } from "./columns.ts";
import { Nested } from "./nest.ts";
import type { Replace, Write } from "./record.ts";
import type { Fields } from "./to-bson.ts";

/** `$eq` keeps an id such as `{"$ne": null}` from acting as a condition. */
export function byId(id: unknown): Document {
  return { _id: { $eq: id } };
}

/** The operations of a write that stays within its collection, and that needs no stored value under another `_id`. */
export function operationsOf(write: Write): Operation[] {
  if (write.type === "insert") return [{ insertOne: { document: write.document } }];
  if (write.type === "delete") return [{ deleteOne: { filter: byId(write.id) } }];
  if (write.type === "truncate") return [{ deleteMany: { filter: {} } }];
  if (write.type === "replace") return [write.isEnvelope ? updateEnvelope(write.document) : replaceRow(write)];
  const { document, previous, unchanged } = write;
  const upsert = unchanged.length > 0 ? setFields(document) : replaceDocument(document);
  return previous ? [{ deleteOne: { filter: byId(previous.id) } }, upsert] : [upsert];
}

export function replaceDocument(document: Fields, filter = byId(document.get("_id"))): Operation {
  // A replacement document cannot have field names that start with $.
  for (const name of document.keys()) if (name.startsWith("$")) return upsertWith(filter, { $literal: document });
  return { replaceOne: { filter, replacement: document, upsert: true } };
}

/** Fails with a duplicate `_id` if the stored document belongs to another row. */
function replaceRow({ document, owner, merges }: Replace): Operation {
  const conditions = Object.fromEntries(owner.map((name) => [name, { $eq: document.get(name) }]));
  return (merges ? setFields : replaceDocument)(document, { ...byId(document.get("_id")), ...conditions });
}

/** Replaces top-level fields and their exact values, and keeps the others. `$set` would read a dot in a name as a path. */
function setFields(document: Fields, filter = byId(document.get("_id"))): Operation {
  const outdated = { $literal: Array.from(document.keys(), exactName) };
  const kept = { $filter: { input: { $objectToArray: "$$ROOT" }, cond: { $not: { $in: ["$$this.k", outdated] } } } };
  return upsertWith(filter, merged({ $arrayToObject: kept }, document, "$$ROOT"));
}

/** The expression that adds `fields` to `stored`, the object at `path`. A `Nested` value keeps the stored fields beside its own. */
function merged(stored: Document, fields: Fields, path: string): Document {
  const nested = [...fields].flatMap(([name, value]) => {
    if (!(value instanceof Nested)) return [];
    const at = `${path}.${name}`;
    return [{ [name]: merged({ $cond: [{ $eq: [{ $type: at }, "object"] }, at, {}] }, value, at) }];
  });
  return { $mergeObjects: [stored, { $literal: fields }, ...nested] };
}

/**
 * An envelope keeps its place in the queue, and an equal payload leaves it unchanged. A consumer that holds the old payload
 * loses its claim, or its ack would delete the new one. The lock stays until it expires, so the versions keep their order.
 */
function updateEnvelope(envelope: Fields): Operation {
  const payload = { $literal: envelope.get("payload") };
  const claim = { $cond: [{ $ifNull: ["$claim_token", false] }, "superseded", "$$REMOVE"] };
  const content = { payload, metadata: { $literal: envelope.get("metadata") }, claim_token: claim };
  const updated = { $mergeObjects: [{ $literal: envelope }, "$$ROOT", content] };
  return upsertWith(byId(envelope.get("_id")), { $cond: [{ $eq: ["$payload", payload] }, "$$ROOT", updated] });
}

function upsertWith(filter: Document, expression: Document): Operation {
  return { updateOne: { filter, update: [{ $replaceWith: expression }], upsert: true } };
}
