import { parseJson } from "@mqb/json";
import {
  batchOf,
  type Checkpoint,
  type ConnectorContext,
  type CursorReader,
  errors,
  Message,
  type Page,
  sessionKey,
  sleep,
  SOURCE_PREFIX,
  type SourcePartition,
  type SourcePosition,
} from "@mqb/sdk";
import {
  CHANGE_METADATA,
  type ChangeOperation,
  formatChangeKey,
  SOURCE_SNAPSHOT,
  type TableDescription,
  writeChangeEvent,
} from "@mqb/sdk/tables";
import { checkRecopy, NO_POSITIONS } from "@mqb/sdk/unstable";
import { BSONType, type ChangeStream, type Collection, type Document, type MongoClient, type Timestamp } from "mongodb";
import { collectionType } from "./collection.ts";
import { type Config, capturesChanges, collectionOf, modeOf, unwrapOf } from "./config.ts";
import { contentId, isEnvelope, type Members, toMessage, withoutCounter } from "./convert.ts";
import { FieldTypes } from "./field-types.ts";
import {
  eventOrder,
  eventPosition,
  isAt,
  offsetAfter,
  offsetOf,
  type Position,
  parsePosition,
  timeOf,
  tokenPosition,
  tracksPositions,
} from "./position.ts";
import { parseFilter, streamFilter } from "./query.ts";
import { copyValue, toBson, toFields } from "./to-bson.ts";
import { annotate, BsonValue, isPlain, type JsonMode, objectJson } from "./to-json.ts";

type Context = ConnectorContext<Config, MongoClient>;

interface Token {
  readonly _data: string;
}

interface Change {
  readonly _id: Token;
  readonly operationType: string;
  readonly clusterTime: Timestamp;
  /** The document key, and the document after and before the change if the event has them. */
  readonly raw: readonly [key: Uint8Array | null, document: Uint8Array | null, before: Uint8Array | null];
}

/** The position at which the route first opened the collection. */
const START = sessionKey<string>("start");
const OPERATIONS = new Map<string, ChangeOperation>([
  ["insert", "insert"],
  ["update", "update"],
  ["replace", "update"],
  ["delete", "delete"],
]);
const INCREASING_TYPES: readonly number[] = (["objectId", "int", "long", "double", "date", "timestamp"] as const).map(
  (name) => BSONType[name],
);
const COLLECTION_EVENTS = ["drop", "rename", "dropDatabase", "invalidate"];
/** How often the position of an idle stream is stored, so that it does not age out of the oplog. */
const IDLE_SAVE_MS = 10_000;
/** How long one read waits for a change, or for a dropped collection, outside a drain. */
const AWAIT_MS = 500;
const MAX_PAGE_BYTES = 16 << 20;
const SOURCE = `${SOURCE_PREFIX}mongodb_`;

/** Opens a snapshot, a change stream, or one followed by the other. */
export async function openCapture(
  context: Context,
  restored: string | undefined,
  checkpoint: Checkpoint | undefined,
  partition: SourcePartition | undefined,
): Promise<CursorReader> {
  const { config, client, session } = context;
  const mode = modeOf(config);
  const collection = client
    .db(config.database, { readPreference: "primary" })
    .collection(collectionOf(config, context));
  // A change stream can wait for its collection, and a stored position can cover changes before a drop.
  const needsCollection = mode === "snapshot" || (context.drain !== undefined && restored === undefined);
  const type = needsCollection ? await collectionType(context, collection.collectionName) : undefined;
  if (needsCollection && type === undefined)
    throw errors.NOT_FOUND({ target: context.target }, { hint: "check the names of the database and the collection" });
  if (config.old_values) await requirePreImages(context, collection.collectionName);
  let start = restored ?? session.get(START);
  if (start === undefined) {
    const token = mode === "snapshot" ? {} : await currentToken(collection, config);
    const snapshot = mode === "snapshot" || mode === "capture_all" ? { index: 0 } : undefined;
    const after = config.last == null ? undefined : await idBeforeLast(context, collection, config.last);
    start = JSON.stringify({ ...token, snapshot: snapshot && { ...snapshot, after } });
    // Stored at once: a later attempt would start at a later token and miss the changes in between.
    await checkpoint?.write(start);
    session.set(START, start);
    if (!checkpoint && mode.startsWith("capture") && !context.drain && config.last == null)
      context.log.warn(`${context.target} has no checkpoint; set cursor_id to resume after a restart`);
  }
  const operationTime = await awaitMajority(client, collection);
  // A time series collection is also a view.
  const isView = mode === "snapshot" && type !== "collection";
  const tracked = tracksPositions(config) ? partition : undefined;
  // The change stream delivers the newer documents of a tail, so its snapshot would repeat them.
  const isTail = config.last != null && mode === "capture_all";
  const isBounded = (context.drain?.endsAtBacklog || isTail) && !isView && parsePosition(start).snapshot !== undefined;
  const [greatestId] = isBounded ? await greatestIds(context, collection, 0, 1) : [];
  const opened = { start, openedAt: operationTime, isView, partition: tracked, greatestId };
  return new CaptureReader(context, collection, opened);
}

function selectedDocuments({ config }: Context, collection: Collection): Document[] {
  return [toFields(parseFilter(config.receive_query)), withoutCounter(collection.collectionName)];
}

/** Returns the ids of the selected documents in descending order. */
async function greatestIds(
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
async function idBeforeLast(context: Context, collection: Collection, last: number): Promise<string | undefined> {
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

/** A collection that does not exist yet is checked by the server, at its first update or delete. */
async function requirePreImages({ client, config, target }: Context, name: string): Promise<void> {
  const [info] = await client.db(config.database).listCollections({ name }, { nameOnly: false }).toArray();
  if (!info || info.options?.["changeStreamPreAndPostImages"]?.enabled) return;
  throw errors.INVALID_CONFIG(
    { target, reason: "old_values is set, but the collection does not record pre-images" },
    { hint: `run db.runCommand({ collMod: "${name}", changeStreamPreAndPostImages: { enabled: true } })` },
  );
}

/**
 * Returns the current cluster time. The second read waits until the first is majority-committed, so a later snapshot is
 * at least as recent as an earlier token.
 */
function awaitMajority(client: MongoClient, collection: Collection): Promise<bigint> {
  return client.withSession({ causalConsistency: true }, async (session) => {
    for (const level of ["local", "majority"] as const)
      await collection.findOne({}, { session, readConcern: { level }, projection: { _id: 1 }, raw: true });
    return session.operationTime?.toBigInt() ?? 0n;
  });
}

/** Returns a token that precedes every change made after this call. */
export async function currentToken(collection: Collection, config: Config): Promise<Token> {
  const stream = collection.watch([{ $project: { _id: 1 } }], { maxAwaitTimeMS: 1 });
  try {
    await stream.tryNext();
    return { _data: tokenPosition((stream.resumeToken as Token)._data, config)._data! };
  } finally {
    await stream.close();
  }
}

/**
 * Reverses `tokenPosition`. If the event is not found, as after an upgrade that changes the format of tokens, the result
 * repeats the changes of its transaction.
 */
async function findToken(collection: Collection, { _data, event }: Position, signal: AbortSignal): Promise<Token> {
  const start = { _data: _data! };
  if (event === undefined) return start;

  const options = { startAfter: start, maxAwaitTimeMS: AWAIT_MS };
  const stream = collection.watch<Document, Change>([{ $project: { operationType: 1 } }], options);
  try {
    for (;;) {
      signal.throwIfAborted();
      const change = await stream.tryNext();
      const token = change?._id ?? (stream.resumeToken as Token);
      if (eventPosition(token._data) === event) return token;
      if (timeOf(token._data) > timeOf(start._data) || change?.operationType === "invalidate") return start;
    }
  } finally {
    await stream.close();
  }
}

interface Opened {
  readonly start: string;
  /** The cluster time that a drain must reach. */
  readonly openedAt: bigint;
  readonly isView: boolean;
  /** The end of the first snapshot, with `last` or in a drain that ends at its backlog. */
  readonly greatestId: BsonValue | undefined;
  /** Set if a sink stores the positions of changes. The documents of a snapshot have none. */
  readonly partition: SourcePartition | undefined;
}

class CaptureReader implements CursorReader {
  /** A read of the change stream waits at the server. */
  readonly intervalMs = 1;
  readonly offsetAfter: CursorReader["offsetAfter"];
  private readonly context: Context;
  private readonly collection: Collection;
  private readonly mode: ReturnType<typeof modeOf>;
  private readonly jsonMode: JsonMode;
  private readonly stampsPositions: boolean;
  private readonly opened: Opened;
  /** Only plain JSON hides types. */
  private readonly fieldTypes: FieldTypes | undefined;
  /** What the payloads so far were. Only whole documents have a description. */
  private content: "none" | "documents" | "envelopes" = "none";
  /** See the option `mirror`. */
  private readonly isMirror: boolean;
  /** A mirror with a filter receives all updates and deletes, and tests the updated documents itself. */
  private readonly testsUpdates: boolean;
  private stream: ChangeStream<Document, Change> | undefined;
  /** The position of the last page from `stream`. A read from any other position needs a new stream. */
  private streamPosition: string | undefined;
  private nextIdleSave = -Infinity;
  private caughtUp = false;
  /** The current pass over the collection, and the number of its next document. */
  private readonly pass = { id: 0, next: -1 };

  constructor(context: Context, collection: Collection, opened: Opened) {
    this.context = context;
    this.collection = collection;
    this.mode = modeOf(context.config);
    this.jsonMode = context.config.json_mode ?? "compatible";
    this.stampsPositions = context.positions || context.config.source_metadata;
    this.opened = opened;
    this.offsetAfter = opened.partition && offsetAfter;
    this.fieldTypes = isPlain(this.jsonMode) ? new FieldTypes(collection) : undefined;
    const { config, routeOutput } = context;
    this.isMirror = capturesChanges(config) && (config.mirror ?? routeOutput?.appliesChanges) === true;
    this.testsUpdates = this.isMirror && parseFilter(config.receive_query).size > 0;
  }

  async read(after: string | undefined, max: number): Promise<Page | undefined> {
    const text = after ?? this.opened.start;
    const position = parsePosition(text);
    let page: Page | undefined;
    if (position.invalidated && this.isMirror) page = await this.startOver();
    else page = await (position.snapshot ? this.readSnapshot(position, max) : this.readChanges(text, position, max));
    if (page && page.batch.length > 0 && this.opened.partition) page.batch.positions ??= NO_POSITIONS;
    return page;
  }

  async describe(): Promise<TableDescription[]> {
    if (this.content !== "documents" || this.mode === "subscriber") return [];
    const name = this.mode === "snapshot" ? undefined : this.collection.namespace;
    const columns = (await this.fieldTypes?.columns()) ?? [];
    return [{ name, columns, primaryKey: ["_id"], uniqueKeys: await uniqueKeysOf(this.collection), partial: true }];
  }

  isDrained(): boolean {
    return this.mode === "snapshot" || this.caughtUp;
  }

  isFinished(): boolean {
    return this.mode === "snapshot";
  }

  details(): Record<string, unknown> {
    return { database: this.context.config.database, mode: this.mode };
  }

  async close(): Promise<void> {
    const { stream } = this;
    this.stream = undefined;
    await stream?.close();
  }

  /** The copy of a dropped collection is kept until another one has its name. A rename logs none of its documents. */
  private async startOver(): Promise<Page | undefined> {
    const { context, collection } = this;
    this.caughtUp = (await collectionType(context, collection.collectionName)) === undefined;
    if (this.caughtUp) {
      if (!context.drain) await sleep(context.clock, AWAIT_MS, context.signal);
      return undefined;
    }

    const reason = "the collection was replaced";
    checkRecopy(context.config, context, { table: collection.namespace, reason });

    const { _data } = await currentToken(collection, context.config);
    await awaitMajority(context.client, collection);
    context.log.warn(`copying ${collection.namespace} again: ${reason}`);
    const metadata = new Map([["mongodb.operation", "truncate"]]);
    // The token may also be that of the previous change.
    const [position, order] = [`${eventPosition(_data)}:truncate`, `${eventOrder(_data)}:truncate`];
    writeChangeEvent(metadata, { operation: "truncate", table: collection.namespace, position, order });
    const truncate = new Message("{}", metadata, contentId(`${_data}:truncate`, "{}"));
    return {
      batch: batchOf([this.stamp(truncate, { cluster_time: String(timeOf(_data)), ordinal: 0 })]),
      position: JSON.stringify({ _data, snapshot: { index: 0, again: true } }),
    };
  }

  private async readSnapshot({ _data, snapshot }: Position, max: number): Promise<Page | undefined> {
    const { collection } = this;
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
          ? this.unwrap(members)
          : this.toEvent("insert", members.get("_id")!, members, undefined, again ? _data : undefined);
      const stamped = this.stamp(message, { snapshot_index: index + i });
      return this.stampsPositions ? stamped.with({ metadata: { [SOURCE_SNAPSHOT]: String(this.pass.id) } }) : stamped;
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

  private async readChanges(text: string, from: Position, max: number): Promise<Page | undefined> {
    this.caughtUp = this.isPastBacklog(from);
    if (this.caughtUp) return undefined;
    if (text !== this.streamPosition) await this.close();
    const { clock, config, signal } = this.context;
    const stream = (this.stream ??= this.watch(await findToken(this.collection, from, signal), max));
    this.streamPosition = text;
    const changes = await this.takeChanges(stream, max);
    // A failed query must not leave the stream ahead of its position.
    this.streamPosition = undefined;
    const selected = this.testsUpdates ? await this.testUpdates(changes) : changes;
    this.streamPosition = text;
    const messages: Message[] = [];
    /** The position after each message. */
    const positions: Position[] = [];
    const offsets: SourcePosition[] = [];
    const { partition } = this.opened;
    const keepsOrdinals = this.stampsPositions || partition !== undefined;
    const table = this.mode === "subscriber" ? undefined : this.collection.namespace;
    let { _data, time, ordinal = 0 } = from;
    const format = (position: Position): string =>
      JSON.stringify({ ...position, ...tokenPosition(position._data!, config) });
    for (const change of selected) {
      const clusterTime = change.clusterTime.toString();
      const previous = partition && time !== undefined ? offsetOf(time, ordinal) : undefined;
      ordinal = clusterTime === time ? ordinal + 1 : 0;
      time = clusterTime;
      _data = change._id._data;
      const message = this.convert(change);
      if (!message) continue;
      messages.push(this.stamp(message, { cluster_time: time, ordinal }));
      positions.push({ _data, ...(keepsOrdinals && { time, ordinal }) });
      if (partition) offsets.push({ partition, offset: offsetOf(time, ordinal), previous, table });
    }
    if (changes.length === 0) {
      _data = (stream.resumeToken as Token | undefined)?._data ?? _data;
      // An empty response can also mean that the server is still scanning the oplog.
      this.caughtUp = timeOf(_data!) >= this.opened.openedAt;
      if (isAt(from, _data!) || clock.monotonic() < this.nextIdleSave) return undefined;
      this.nextIdleSave = clock.monotonic() + IDLE_SAVE_MS;
    }
    const invalidated = (this.isMirror && changes.at(-1)?.operationType === "invalidate") || undefined;
    this.streamPosition = format({ _data, invalidated, ...(keepsOrdinals && { time, ordinal }) });
    const positionBefore = (index: number): string => format(positions[index - 1]!);
    const batch = batchOf(messages);
    const locate = (index: number): string => `event ${batch.id(index)} of ${this.collection.namespace}`;
    batch.locate = locate;
    batch.sourceTimeMs = timeOfFirst(selected);
    if (offsets.length > 0) batch.positions = (index) => offsets[index];
    return { batch, position: this.streamPosition, positionBefore };
  }

  /** A busy collection never gives the empty response that otherwise ends a drain. */
  private isPastBacklog({ _data }: Position): boolean {
    return this.context.drain?.endsAtBacklog === true && timeOf(_data!) > this.opened.openedAt;
  }

  /** Waits for one response of the server. An invalidate event closes the stream. */
  private async takeChanges(stream: ChangeStream<Document, Change>, max: number): Promise<Change[]> {
    const changes: Change[] = [];
    for (let change = await stream.tryNext(); change; change = await stream.tryNext()) {
      changes.push(change);
      if (change.operationType === "invalidate") await this.close();
      if (!this.stream || changes.length >= max || stream.bufferedCount() === 0) break;
    }
    return changes;
  }

  /**
   * Gives each update its current document if that matches the filter, and otherwise turns it into a delete. A change
   * stream can drop an event that does not match, but cannot mark it.
   */
  private async testUpdates(changes: readonly Change[]): Promise<readonly Change[]> {
    const isUpdate = ({ operationType }: Change): boolean => OPERATIONS.get(operationType) === "update";
    const idOf = (raw: unknown): BsonValue => BsonValue.document(raw).members().get("_id")!;
    const ids = changes.filter(isUpdate).map(({ raw: [key] }) => copyValue(idOf(key)));
    if (ids.length === 0) return changes;
    const filter: Document = {
      $and: [{ _id: { $in: ids } }, toFields(parseFilter(this.context.config.receive_query))],
    };
    const found = await this.collection
      .find<Uint8Array>(filter, { raw: true, readConcern: { level: "majority" } })
      .toArray();
    const matching = new Map(found.map((raw) => [idOf(raw).json("canonical"), raw]));
    return changes.map((change) => {
      if (!isUpdate(change)) return change;
      const [key, , before] = change.raw;
      const document = matching.get(idOf(key).json("canonical")) ?? null;
      return { ...change, operationType: document ? change.operationType : "delete", raw: [key, document, before] };
    });
  }

  private watch(startAfter: Token, max: number): ChangeStream<Document, Change> {
    const operations = this.mode === "subscriber" ? ["insert"] : [...OPERATIONS.keys()];
    const filter = toFields(streamFilter(parseFilter(this.context.config.receive_query)));
    const selected = { $and: [{ operationType: { $in: operations } }, filter] };
    const unfiltered = [...COLLECTION_EVENTS, ...(this.testsUpdates ? ["update", "replace", "delete"] : [])];
    const pipeline = [
      { $match: { $or: [selected, { operationType: { $in: unfiltered } }] } },
      // The driver can return undecoded documents only as the items of an array.
      {
        $project: {
          operationType: 1,
          clusterTime: 1,
          raw: ["$documentKey", "$fullDocument", "$fullDocumentBeforeChange"],
        },
      },
    ];
    return this.collection.watch<Document, Change>(pipeline, {
      startAfter,
      fullDocument: "updateLookup",
      // A lookup could return a later version, which would not match the old one.
      ...(this.context.config.old_values && { fullDocument: "required", fullDocumentBeforeChange: "required" }),
      fieldsAsRaw: { raw: true },
      batchSize: max,
      maxAwaitTimeMS: this.context.drain ? 50 : AWAIT_MS,
    });
  }

  /** MongoDB logs no event for the documents of a collection that is dropped or renamed. */
  private reportCollectionEvent(operationType: string, token: string): void {
    const { context } = this;
    const event = `${operationType} event on ${context.target}`;
    if (this.isMirror)
      context.log.warn(`${event}: its copy is kept until a collection of that name exists, and is then replaced`);
    else if (this.mode === "subscriber") context.log.info(event);
    else {
      const reason = `the documents that a ${operationType} event removes or adds have no change events`;
      const hint = "set mirror: true to get a truncate and a new snapshot instead";
      context.reportDropped(token, errors.INVALID_CONFIG({ target: context.target, reason }, { hint }));
    }
  }

  private convert({ _id, operationType, raw: [key, document, before] }: Change): Message | undefined {
    if (!key) {
      if (operationType !== "invalidate") this.reportCollectionEvent(operationType, _id._data);
      return undefined;
    }
    // The document was deleted before the update was read. Its delete event follows.
    if (!document && operationType !== "delete") return undefined;
    const members = BsonValue.document(document ?? key).members();
    if (this.mode === "subscriber") return this.unwrap(members);
    const event = this.toEvent(operationType, members.get("_id")!, members, _id._data);
    if (!before) return event;
    const oldRow = objectJson(BsonValue.document(before).members(), this.jsonMode);
    return event.with({ metadata: { [CHANGE_METADATA.oldRow]: oldRow } });
  }

  private unwrap(members: Members): Message {
    const unwrap = unwrapOf(this.context.config);
    if (isEnvelope(members, unwrap)) this.content = "envelopes";
    else this.observe(members);
    return toMessage(members, this.collection.namespace, this.jsonMode, unwrap);
  }

  private observe(document: Members): void {
    if (this.content === "none") this.content = "documents";
    this.fieldTypes?.observe(document);
  }

  /** @param origin Distinguishes the message id from that of an equal document. */
  private toEvent(
    type: string,
    id: BsonValue,
    members: Members,
    position: string | undefined,
    origin = position,
  ): Message {
    this.observe(members);
    const table = this.collection.namespace;
    const metadata = new Map([["mongodb.operation", type]]);
    if (position === undefined) metadata.set("mongodb.snapshot", "true");
    metadata.set("mongodb.document_id", taggedId(id));
    const key = formatChangeKey([["_id", id.json(this.jsonMode)]]);
    // Resume tokens sort in log order. A new copy follows its truncate event, and the first one precedes every change.
    const copyOrder = origin === undefined ? "0" : `${eventOrder(origin)}:truncate:copy`;
    writeChangeEvent(metadata, {
      operation: OPERATIONS.get(type)!,
      table,
      key,
      position: position && eventPosition(position),
      order: position === undefined ? copyOrder : eventOrder(position),
    });
    const json = objectJson(members, this.jsonMode);
    return annotate(new Message(json, metadata, contentId(origin ?? table, json)), members, this.jsonMode);
  }

  private stamp(message: Message, position: Record<string, string | number>): Message {
    if (!this.stampsPositions) return message;
    const entries = Object.entries({ namespace: this.collection.namespace, ...position });
    return message.with({ metadata: entries.map(([name, value]) => [SOURCE + name, String(value)] as const) });
  }
}

/** Returns `undefined` for a view, or if the user may not list the indexes. */
async function uniqueKeysOf(collection: Collection): Promise<string[][] | undefined> {
  const indexes = await collection.indexes().catch(() => undefined);
  return indexes?.filter((index) => index.unique && !index.partialFilterExpression).map(({ key }) => Object.keys(key));
}

function taggedId(id: BsonValue): string {
  if (id.type === BSONType.string) return `str:${id.string}`;
  if (id.type === BSONType.int || id.type === BSONType.long) return `int:${id.json("plain")}`;
  if (id.type !== BSONType.objectId && !id.isUuid) return `json:${id.json("canonical")}`;
  return `${id.isUuid ? "uuid" : "oid"}:${id.json("plain").slice(1, -1)}`;
}

/** In Unix milliseconds, with a resolution of one second. */
function timeOfFirst([first]: readonly { readonly clusterTime: Timestamp }[]): number | undefined {
  return first && first.clusterTime.t * 1000;
}
