import type { StoredType } from "@mqb/sdk/tables";
import { prevailingType } from "@mqb/sdk/unstable";
import { BSON, type Collection, type Document } from "mongodb";
import { ignore, UNAUTHORIZED } from "./errors.ts";

/** The limits for each end of the collection. */
const SAMPLE_DOCUMENTS = 1000;
const SAMPLE_BYTES = 8 << 20;

/**
 * Samples the oldest and the newest documents, and returns a lookup of the type that they have for a CSV column.
 * It finds no types if the user may only write.
 */
export async function readStoredTypes(
  collection: Collection,
  hasDates: boolean,
): Promise<(column: string) => StoredType | undefined> {
  const ends = await Promise.all([sample(collection, 1), sample(collection, -1)]).catch(ignore(UNAUTHORIZED));
  const documents = ends?.flat() ?? [];

  return (column) => {
    const path = column.split(".");
    const values = documents.map(
      (document) => document[column] ?? path.reduce((parent, name) => parent?.[name], document),
    );
    return prevailingType(values, typeOf, hasDates);
  };
}

async function sample(collection: Collection, direction: 1 | -1): Promise<Document[]> {
  const options = { hint: { $natural: direction }, limit: SAMPLE_DOCUMENTS, raw: true };
  const decoding = { promoteValues: false, bsonRegExp: true, validation: { utf8: false } };
  const documents: Document[] = [];
  let bytes = 0;

  for await (const raw of collection.find<Uint8Array>({}, options)) {
    documents.push(BSON.deserialize(raw, decoding));
    bytes += raw.length;
    if (bytes >= SAMPLE_BYTES) break;
  }
  return documents;
}

function typeOf(value: unknown): StoredType | undefined {
  if (typeof value === "boolean") return "boolean";
  if (value instanceof Date) return "date";
  if (value instanceof BSON.Int32) return "integer";
  if (value instanceof BSON.Long) return Number.isSafeInteger(value.toNumber()) ? "integer" : "long";
  if (value instanceof BSON.Double) return "double";
  return value instanceof BSON.Decimal128 ? "decimal" : undefined;
}
