import { batchOf, errors, Message, type Page, sleep, type SourcePosition } from "@mqb/sdk";
import { CHANGE_METADATA, writeChangeEvent } from "@mqb/sdk/tables";
import { checkRecopy } from "@mqb/sdk/unstable";
import type { ChangeStream, Collection, Document, Timestamp } from "mongodb";
import { collectionType } from "../collection.ts";
import { capturesChanges, modeOf } from "../config.ts";
import { contentId } from "../convert.ts";
import { eventOrder, eventPosition, isAt, offsetOf, type Position, timeOf, tokenPosition } from "../position.ts";
import { parseFilter, streamFilter } from "../query.ts";
import { copyValue, toFields } from "../to-bson.ts";
import { BsonValue, objectJson } from "../to-json.ts";
import type { Context, Opened } from "./context.ts";
import { type MessageConverter, OPERATIONS } from "./message-converter.ts";
import { AWAIT_MS, awaitMajority, currentToken, findToken, type Token } from "./resume-token.ts";

interface Change {
  readonly _id: Token;
  readonly operationType: string;
  readonly clusterTime: Timestamp;
  /** The document key, and the document after and before the change if the event has them. */
  readonly raw: readonly [key: Uint8Array | null, document: Uint8Array | null, before: Uint8Array | null];
}

const COLLECTION_EVENTS = ["drop", "rename", "dropDatabase", "invalidate"];
/** How often the position of an idle stream is stored, so that it does not age out of the oplog. */
const IDLE_SAVE_MS = 10_000;

/** Reads the change stream of a collection in pages. */
export class ChangeReader {
  /** The last read found no change that a drain must still deliver. */
  caughtUp = false;
  /** See the option `mirror`. */
  readonly isMirror: boolean;
  private readonly context: Context;
  private readonly collection: Collection;
  private readonly mode: ReturnType<typeof modeOf>;
  private readonly opened: Opened;
  private readonly converter: MessageConverter;
  /** A mirror with a filter receives all updates and deletes, and tests the updated documents itself. */
  private readonly testsUpdates: boolean;
  private stream: ChangeStream<Document, Change> | undefined;
  /** The position of the last page from `stream`. A read from any other position needs a new stream. */
  private streamPosition: string | undefined;
  private nextIdleSave = -Infinity;

  constructor(context: Context, collection: Collection, opened: Opened, converter: MessageConverter) {
    this.context = context;
    this.collection = collection;
    this.mode = modeOf(context.config);
    this.opened = opened;
    this.converter = converter;
    const { config, routeOutput } = context;
    this.isMirror = capturesChanges(config) && (config.mirror ?? routeOutput?.appliesChanges) === true;
    this.testsUpdates = this.isMirror && parseFilter(config.receive_query).size > 0;
  }

  async read(text: string, from: Position, max: number): Promise<Page | undefined> {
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
    const keepsOrdinals = this.converter.stampsPositions || partition !== undefined;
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
      messages.push(this.converter.stamp(message, { cluster_time: time, ordinal }));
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

  async close(): Promise<void> {
    const { stream } = this;
    this.stream = undefined;
    await stream?.close();
  }

  /** The copy of a dropped collection is kept until another one has its name. A rename logs none of its documents. */
  async startOver(): Promise<Page | undefined> {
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
      batch: batchOf([this.converter.stamp(truncate, { cluster_time: String(timeOf(_data)), ordinal: 0 })]),
      position: JSON.stringify({ _data, snapshot: { index: 0, again: true } }),
    };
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
    if (this.mode === "subscriber") return this.converter.unwrap(members);
    const event = this.converter.toEvent(operationType, members.get("_id")!, members, _id._data);
    if (!before) return event;
    const oldRow = objectJson(BsonValue.document(before).members(), this.converter.jsonMode);
    return event.with({ metadata: { [CHANGE_METADATA.oldRow]: oldRow } });
  }
}

/** In Unix milliseconds, with a resolution of one second. */
function timeOfFirst([first]: readonly { readonly clusterTime: Timestamp }[]): number | undefined {
  return first && first.clusterTime.t * 1000;
}
