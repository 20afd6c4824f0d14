import { parseJson } from "@mqb/json";
import { batchOf, errors, type Page } from "@mqb/sdk";
import { SOURCE_SNAPSHOT } from "@mqb/sdk/tables";
import { BSONType, type Collection, type Document } from "mongodb";
import { modeOf } from "../config.ts";
import { withoutCounter } from "../convert.ts";
import type { Position } from "../position.ts";
import { parseFilter } from "../query.ts";
import { copyValue, toBson, toFields } from "../to-bson.ts";
import { BsonValue } from "../to-json.ts";
import type { Context, Opened } from "./context.ts";
import type { MessageConverter } from "./message-converter.ts";

const INCREASING_TYPES: readonly number[] = (["objectId", "int", "long", "double", "date", "timestamp"] as const).map(
  (name) => BSONType[name],
);
const MAX_PAGE_BYTES = 16 << 20;

/** Reads the documents of a collection or a view in pages, in the order of their `_id`. */
export class SnapshotReader {
  private readonly context: Context;
  private readonly collection: Collection;
  private readonly mode: ReturnType<typeof modeOf>;
  private readonly opened: Opened;
  private readonly converter: MessageConverter;
  /** The current pass over the collection, and the number of its next document. */
  private readonly pass = { id: 0, next: -1 };

  constructor(context: Context, collection: Collection, opened: Opened, converter: MessageConverter) {
    this.context = context;
    this.collection = collection;
    this.mode = modeOf(context.config);
    this.opened = opened;
    this.converter = converter;
  }

  async read({ _data, snapshot }: Position, max: number): Promise<Page | undefined> {
    const { collection, converter } = this;
    const { after, index, again } = snapshot!;
    const filter = selectedDocuments(this.context, collection);
    const { greatestId } = this.opened;
    if (greatestId && !again) filter.push({ $expr: { $lte: ["$_id", { $literal: copyValue(greatestId) }] } });
    // The query operator $gt would match only ids of the same type; the expression follows the order of the index.
    if (after) filter.push({ $expr: { $gt: ["$_id", { $literal: toBson(parseJson(Buffer.from(after))) }] } });
    const options = { raw: true, sort: { _id: 1 }, readConcern: { level: "majority" } } as const;
    const found = await (this.opened.isView
      ? this.readView(collection.find({ $and: filter }, { ...options, limit: max + 1, batchSize: max + 1 }), max)
      : collection.find({ $and: filter }, { ...options, limit: max, batchSize: max, singleBatch: true }).toArray());
    if (found.length === 0)
      return this.mode === "snapshot" ? undefined : { batch: batchOf([]), position: JSON.stringify({ _data }) };
    // After a rewind, the same numbers may belong to other documents.
    if (index !== this.pass.next) this.pass.id = Math.max(this.pass.id + 1, this.context.clock.now());
    this.pass.next = index + found.length;
    const documents = found.map((raw) => BsonValue.document(raw).members());
    const messages = documents.map((members, i) => {
      const message =
        this.mode === "snapshot"
          ? converter.unwrap(members)
          : converter.toEvent("insert", members.get("_id")!, members, undefined, again ? _data : undefined);
      const stamped = converter.stamp(message, { snapshot_index: index + i });
      return converter.stampsPositions
        ? stamped.with({ metadata: { [SOURCE_SNAPSHOT]: String(this.pass.id) } })
        : stamped;
    });
    const positionBefore = (count: number): string => {
      const next = { after: documents[count - 1]!.get("_id")!.json("canonical"), index: index + count, again };
      return JSON.stringify({ _data, snapshot: next });
    };
    const locate = (i: number): string =>
      `the document with _id ${documents[i]?.get("_id")?.json("plain")} of ${collection.namespace}`;
    const batch = batchOf(messages);
    batch.locate = locate;
    return { batch, position: positionBefore(found.length), positionBefore };
  }

  /** Reads one document beyond the page, because the next page would skip it if it had the same `_id` as the last. */
  private async readView(cursor: AsyncIterable<unknown>, max: number): Promise<unknown[]> {
    const page: unknown[] = [];
    let bytes = 0;
    let previous: string | undefined;
    for await (const raw of cursor) {
      const id = BsonValue.document(raw).members().get("_id")?.json("plain");
      if (id === undefined || id === previous) {
        const reason = "a snapshot needs a unique _id in every document";
        throw errors.INVALID_CONFIG(
          { target: this.context.target, reason },
          { hint: "add pipeline=[] to the source, which reads it in one pass" },
        );
      }
      if (page.length === max || bytes >= MAX_PAGE_BYTES) break;
      page.push(raw);
      bytes += (raw as Uint8Array).length;
      previous = id;
    }
    return page;
  }
}

function selectedDocuments({ config }: Context, collection: Collection): Document[] {
  return [toFields(parseFilter(config.receive_query)), withoutCounter(collection.collectionName)];
}

/** Returns the ids of the selected documents in descending order. */
export async function greatestIds(
  context: Context,
  collection: Collection,
  skip: number,
  limit: number,
): Promise<BsonValue[]> {
  const options = { sort: { _id: -1 }, skip, limit, projection: { _id: 1 }, raw: true } as const;
  const found = await collection.find({ $and: selectedDocuments(context, collection) }, options).toArray();
  return found.flatMap((raw) => BsonValue.document(raw).members().get("_id") ?? []);
}

/** Implements `last`. Returns `undefined` if there are no more documents than that. */
export async function idBeforeLast(
  context: Context,
  collection: Collection,
  last: number,
): Promise<string | undefined> {
  const [id] = await greatestIds(context, collection, last, 1);
  // The version of a UUID is its 13th digit. Version 7 begins with a time.
  if (!id || INCREASING_TYPES.includes(id.type) || (id.isUuid && id.binary![6]! >> 4 === 7))
    return id?.json("canonical");
  throw errors.INVALID_CONFIG(
    {
      target: context.target,
      reason: "its _id is not an ObjectId, a number or a time, so it does not show which documents are the last",
    },
    {
      hint: 'select them by a field instead, as in receive_query={"created":{"$gte":{"$date":"2025-01-31T00:00:00Z"}}}',
    },
  );
}
