import {
  ACCEPTED,
  Backoff,
  batchOf,
  type ChangeMode,
  changeToApply,
  classifyError,
  type ConnectorContext,
  DEDUPLICATED,
  Destination,
  errors,
  failed,
  freshId,
  hasTokens,
  type Message,
  type MessageBatch,
  type Outcome,
  payloadPart,
  replied,
  sleep,
  templateParts,
  type Writer,
} from "@mqb/sdk";
import { BSON, type Collection, type Db, type Document, type MongoClient } from "mongodb";
import { type Operation, provisionCollection, writeOrdered, writeUnordered } from "./collection.ts";
import { type Config, changeModeOf, collectionOf, formatOf } from "./config.ts";
import { toMessage } from "./convert.ts";
import { classify, codeOf, DUPLICATE_KEY, ignore } from "./errors.ts";
import { type Upsert, type Write, WriteBuilder } from "./record.ts";
import { ConversionError, copyValue, type Fields } from "./to-bson.ts";
import { BsonValue } from "./to-json.ts";
import { collectionProblem, destinationProblem } from "./url.ts";

type Context = ConnectorContext<Config, MongoClient>;

export interface Entry {
  readonly collection: string;
  readonly write: Write;
  readonly message: Message;
  readonly correlationId?: string;
}

const MAX_DOCUMENT_BYTES = 16 << 20;
const MAX_CACHED_COLLECTIONS = 1000;
const NAMESPACE_EXISTS = 48;
const INDEX_CONFLICT = 85;
const KEY_MARKER = " dup key: { ";

/** Inserts messages, applies change events, and sends requests. */
export class CollectionWriter implements Writer<Entry> {
  readonly limits = { messageBytes: MAX_DOCUMENT_BYTES };
  private readonly context: Context;
  private readonly db: Db;
  private readonly destination: Destination;
  private readonly builder: WriteBuilder;
  private readonly mode: ChangeMode;
  private readonly prepared = new Set<string>();
  /** The source table of the change events for each collection, or `null` if there were several. */
  private readonly sourceTables = new Map<string, string | null>();
  /** Whether `id_field` includes the primary key of the input's table. */
  private isKeyedBySource: boolean | undefined;

  private constructor(context: Context) {
    this.context = context;
    this.db = context.client.db(context.config.database, { readPreference: "primary" });
    const collection = collectionOf(context.config, context);
    this.destination = new Destination(
      collection,
      context,
      hasTokens(collection) ? destinationProblem : collectionProblem,
    );
    this.mode = changeModeOf(context.config, context);
    this.builder = new WriteBuilder(context.config, context.clock);
  }

  static async open(context: Context): Promise<CollectionWriter> {
    const writer = new CollectionWriter(context);
    if (writer.destination.constant !== undefined) await writer.prepare(writer.destination.constant);
    return writer;
  }

  toRecord(batch: MessageBatch, index: number): Entry {
    const collection = this.destination.resolve(batch, index);
    const message = batch.at(index);
    try {
      if (this.context.config.request_reply) {
        const correlationId = freshId();
        const request = message.with({
          metadata: { correlation_id: correlationId, reply_to: `${collection}_replies` },
        });
        return { collection, message, correlationId, write: this.builder.build(batchOf([request]), 0, undefined) };
      }
      const event = changeToApply(message.metadata, this.mode);
      if (event?.table !== undefined && this.isShared(collection, event.table) && event.operation === "truncate")
        throw new ConversionError(`truncating ${event.table} would also delete the documents of other source tables`);
      return { collection, message, write: this.builder.build(batch, index, event) };
    } catch (error) {
      if (error instanceof ConversionError)
        throw errors.REJECTED({ target: this.context.target, reason: error.reason });
      throw error;
    }
  }

  sizeOf({ write }: Entry): number {
    return "document" in write ? BSON.calculateObjectSize(write.document) : 0;
  }

  groupBy(entry: Entry): string {
    return entry.collection;
  }

  async write(entries: readonly Entry[], signal: AbortSignal): Promise<Outcome[]> {
    const { config, stopsAtFailure } = this.context;
    const collection = await this.prepare(entries[0]!.collection);
    if (entries.some(({ write }) => write.type !== "insert")) return this.applyInOrder(collection, entries, signal);
    const operations = entries.flatMap(({ write }) => operationsOf(write));
    if (config.request_reply)
      return this.awaitReplies(collection, entries, await writeUnordered(collection, operations), signal);
    const failures = await (stopsAtFailure
      ? this.insertUntilFailure(collection, operations)
      : writeUnordered(collection, operations));
    await this.updateRereadRows(collection, entries, failures);
    // A load starts empty and has no redeliveries, so a duplicate is a conflict unless the configuration expects it.
    const skipsDuplicates = !config.load_mode || config.id_field != null || config.report_outcome;
    return entries.map(({ message }, i) => {
      const error = failures.get(i);
      if (error && !(skipsDuplicates && isDuplicateId(error))) return failed(error);
      if (!config.report_outcome) return error ? DEDUPLICATED : ACCEPTED;
      const metadata = { "mongodb.outcome": error ? "existed" : "inserted" };
      return replied(message.with({ payload: Buffer.from(message.payload), metadata }));
    });
  }

  details(): Record<string, unknown> {
    return { database: this.context.config.database };
  }

  private isShared(collection: string, table: string): boolean {
    const known = this.sourceTables.get(collection);
    if (known === table || known === null) return known === null;
    if (this.sourceTables.size >= MAX_CACHED_COLLECTIONS) this.sourceTables.clear();
    this.sourceTables.set(collection, known === undefined ? table : null);
    if (known === undefined) return false;
    const hint = "unless their keys are disjoint, set collection to ${metadata:mqb.change.table}";
    this.context.log.warn(`changes of ${known} and ${table} are written to one collection; ${hint}`);
    return true;
  }

  private async prepare(name: string): Promise<Collection> {
    const { config, log } = this.context;
    const { db } = this;
    const collection = db.collection(name);
    await provisionCollection(this.context, name);
    if (this.prepared.has(name)) return collection;
    const keepExisting = (option: string, code: number) => (error: unknown) => {
      ignore(code)(error);
      log.warn(`${option} was not applied: ${collection.namespace} already exists with other settings`);
    };
    if (config.capped_size_bytes != null) {
      const options = { capped: true, size: config.capped_size_bytes };
      await db.createCollection(name, options).catch(keepExisting("capped_size_bytes", NAMESPACE_EXISTS));
    }
    if (config.ttl_seconds != null) {
      const options = { expireAfterSeconds: config.ttl_seconds };
      await collection.createIndex({ created_at: 1 }, options).catch(keepExisting("ttl_seconds", INDEX_CONFLICT));
    }
    if (config.request_reply) await db.collection(`${name}_replies`).createIndex({ "metadata.correlation_id": 1 });
    if (this.prepared.size >= MAX_CACHED_COLLECTIONS) this.prepared.clear();
    this.prepared.add(name);
    return collection;
  }

  /** Returns the errors by position. */
  private async insertUntilFailure(collection: Collection, operations: Operation[]): Promise<Map<number, Error>> {
    const failure = await writeOrdered(collection, operations);
    if (!failure) return new Map();
    const [index, error] = failure;
    const failures = new Map([failure]);
    const rest = operations.slice(index + 1);
    if (!isDuplicateId(error)) {
      const skipped = errors.NOT_ATTEMPTED({ target: this.context.target });
      for (let i = index + 1; i < operations.length; i++) failures.set(i, skipped);
    } else if (rest.length > 0) {
      // The ids are the same in every run, so repeating an insert is harmless. One request per duplicate would be slow.
      for (const [i, later] of await writeUnordered(collection, rest)) failures.set(index + 1 + i, later);
    }
    return failures;
  }

  /**
   * A cursor reads a row again after an update. If `_id` is the row's primary key, the existing document is therefore an
   * older version, not a duplicate. Replaces each such failure with the result of the update.
   */
  private async updateRereadRows(
    collection: Collection,
    entries: readonly Entry[],
    failures: Map<number, Error>,
  ): Promise<void> {
    const { config, routeInput } = this.context;
    if (!routeInput?.rereadsRows || config.report_outcome) return;
    const existing = [...entries.entries()].filter(([i]) => isDuplicateId(failures.get(i)));
    if (existing.length === 0 || !(this.isKeyedBySource ??= await this.comparePrimaryKey())) return;
    const isRaw = formatOf(config) === "raw";
    const updates = existing.flatMap(([, { write }]) => ("document" in write ? updateOf(write.document, isRaw) : []));
    const rejected = await writeUnordered(collection, updates);
    for (const [position, [i]] of existing.entries()) {
      const error = rejected.get(position);
      if (error) failures.set(i, error);
      else failures.delete(i);
    }
  }

  private async comparePrimaryKey(): Promise<boolean> {
    const field = this.context.config.id_field;
    if (!field) return false;
    const [table] = await this.context.describeInput();
    const key = table?.primaryKey ?? [];
    const id = hasTokens(field) ? templateParts(field) : [payloadPart([field])];
    return key.length > 0 && key.every((name) => id.includes(payloadPart([name])));
  }

  /** May continue after an invalid event. Any other failure also fails the later events, so that none overtakes it. */
  private async applyInOrder(collection: Collection, entries: readonly Entry[], signal: AbortSignal) {
    const outcomes = entries.map((): Outcome => ACCEPTED);
    for (let next = 0; next < entries.length; ) {
      signal.throwIfAborted();
      const first = entries[next]!.write;
      const operations: Operation[] = [];
      const owners: number[] = [];
      let failure: [index: number, error: unknown] | undefined;
      try {
        if (isPartialMove(first)) {
          await this.move(collection, first);
          next += 1;
          continue;
        }
        collectOperations(entries, next, operations, owners);
        const result = await writeOrdered(collection, operations);
        if (result) failure = [owners[result[0]]!, result[1]];
      } catch (error) {
        if (operations.length > 0) throw error;
        failure = [next, error];
      }
      next = (failure?.[0] ?? owners.at(-1)!) + 1;
      if (!failure) continue;
      if (entries[failure[0]]!.write.type === "insert" && isDuplicateId(failure[1])) {
        outcomes[failure[0]] = DEDUPLICATED;
        continue;
      }
      const { target, stopsAtFailure } = this.context;
      const error = classifyError(failure[1], target, classify);
      if (error.kind !== "permanent") return outcomes.fill(failed(error), failure[0]);
      outcomes[failure[0]] = failed(error);
      if (stopsAtFailure) return outcomes.fill(failed(errors.NOT_ATTEMPTED({ target })), next);
    }
    return outcomes;
  }

  /** Changes the `_id` of a document whose unchanged fields exist only in the collection. */
  private async move(collection: Collection, { document, previousId, unchanged }: Upsert): Promise<void> {
    const { client, log, target } = this.context;
    const id = document.get("_id");
    // On redelivery the document has already moved, and another row may have taken its old key.
    const stored =
      (await collection.findOne(byId(id), { raw: true })) ??
      (await collection.findOne(byId(previousId), { raw: true }));
    const members = stored ? BsonValue.document(stored).members() : undefined;
    if (!members) log.warn(`a document that changed its key is not in ${target}; ${unchanged.join(", ")} is omitted`);
    const moved = new Map(document);
    for (const name of unchanged) if (members?.has(name)) moved.set(name, copyValue(members.get(name)!));
    try {
      await collection.replaceOne(byId(id), moved, { upsert: true });
      await collection.deleteOne(byId(previousId));
    } catch (error) {
      ignore(DUPLICATE_KEY)(error);
      // A unique index does not admit both documents, and deleting first is safe only in a transaction.
      await client.withSession((session) =>
        session.withTransaction(async () => {
          await collection.deleteOne(byId(previousId), { session });
          await collection.replaceOne(byId(id), moved, { upsert: true, session });
        }),
      );
    }
  }

  private async awaitReplies(
    collection: Collection,
    entries: readonly Entry[],
    failures: Map<number, Error>,
    signal: AbortSignal,
  ): Promise<Outcome[]> {
    const { config, clock, target } = this.context;
    const outcomes: Outcome[] = [];
    const waiting = new Map<string | undefined, number>();
    for (const [i, { write, correlationId }] of entries.entries()) {
      const error = failures.get(i);
      // An earlier request with this id is still queued, and its reply will have another correlation id.
      if (isDuplicateId(error) && write.type === "insert")
        await collection.insertOne(write.document.set("_id", new BSON.UUID(freshId())));
      if (error && !isDuplicateId(error)) outcomes[i] = failed(error);
      else waiting.set(correlationId, i);
    }
    const replies = this.db.collection(`${collection.collectionName}_replies`);
    const deadline = clock.monotonic() + config.request_timeout_ms;
    const backoff = new Backoff({
      initialMs: config.reply_polling_ms,
      maxMs: Math.max(config.reply_polling_ms, 500),
      minBaseMs: 1,
    });
    while (waiting.size > 0 && clock.monotonic() < deadline) {
      await sleep(clock, Math.min(backoff.next(), deadline - clock.monotonic()), signal);
      signal.throwIfAborted();
      const found = await replies
        .find({ "metadata.correlation_id": { $in: [...waiting.keys()] } }, { raw: true })
        .toArray();
      const ids = found.map((raw) => {
        const members = BsonValue.document(raw).members();
        const correlationId = members.get("metadata")!.members().get("correlation_id")?.string;
        const i = waiting.get(correlationId);
        if (waiting.delete(correlationId)) {
          const { message } = entries[i!]!;
          const metadata = { correlation_id: message.metadata.get("correlation_id") ?? correlationId };
          const reply = toMessage(members, replies.namespace, config.json_mode ?? "compatible", "any");
          outcomes[i!] = replied(reply.with({ id: message.id, metadata }));
        }
        return copyValue(members.get("_id")!);
      });
      if (ids.length > 0) await replies.deleteMany({ _id: { $in: ids } } as Document);
    }
    const reason = `no reply arrived within ${config.request_timeout_ms} ms`;
    for (const i of waiting.values()) outcomes[i] = failed(errors.TIMEOUT({ target, reason }));
    return outcomes;
  }
}

/** `$eq` keeps an id such as `{"$ne": null}` from acting as a condition. */
function byId(id: unknown): Document {
  return { _id: { $eq: id } };
}

function isPartialMove(write: Write): write is Upsert {
  return write.type === "upsert" && write.previousId !== undefined && write.unchanged.length > 0;
}

/** Appends the operations of the entries from `start` up to the next partial move, and the entry index of each. */
function collectOperations(entries: readonly Entry[], start: number, operations: Operation[], owners: number[]): void {
  for (let i = start; i < entries.length && !isPartialMove(entries[i]!.write); i++) {
    for (const operation of operationsOf(entries[i]!.write)) owners[operations.push(operation) - 1] = i;
  }
}

/** A duplicate `_id` means that the message is already stored. A duplicate in another unique index is an error. */
function isDuplicateId(error: unknown): boolean {
  if (codeOf(error) !== DUPLICATE_KEY) return false;
  // The key's values follow the first marker. Any unique index that begins with `_id` implies an equal `_id`.
  const { message } = error as Error;
  return message.startsWith(`${KEY_MARKER}_id: `, message.indexOf(KEY_MARKER));
}

/** An envelope keeps its place in the queue, and an equal payload leaves it unchanged. */
function updateOf(document: Fields, isRaw: boolean): Operation[] {
  if (isRaw) return operationsOf({ type: "upsert", document, previousId: undefined, unchanged: [] });
  const payload = { $literal: document.get("payload") };
  const metadata = { $cond: [{ $eq: ["$payload", payload] }, "$metadata", { $literal: document.get("metadata") }] };
  return [{ updateOne: { filter: byId(document.get("_id")), update: [{ $set: { payload, metadata } }] } }];
}

function operationsOf(write: Write): Operation[] {
  if (write.type === "insert") return [{ insertOne: { document: write.document } }];
  if (write.type === "delete") return [{ deleteOne: { filter: byId(write.id) } }];
  if (write.type === "truncate") return [{ deleteMany: { filter: {} } }];
  const { document, previousId, unchanged } = write;
  const filter = byId(document.get("_id"));
  // A replacement document cannot have field names that start with $.
  const isReplacement = unchanged.length === 0 && ![...document.keys()].some((name) => name.startsWith("$"));
  const merged = { $mergeObjects: [unchanged.length > 0 ? "$$ROOT" : {}, { $literal: document }] };
  const upsert: Operation = isReplacement
    ? { replaceOne: { filter, replacement: document, upsert: true } }
    : { updateOne: { filter, update: [{ $replaceWith: merged }], upsert: true } };
  return previousId === undefined ? [upsert] : [{ deleteOne: { filter: byId(previousId) } }, upsert];
}
