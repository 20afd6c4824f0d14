import { hash } from "node:crypto";
import {
  ACCEPTED,
  Backoff,
  batchOf,
  type ConnectorContext,
  classifyError,
  DEDUPLICATED,
  errors,
  failed,
  freshId,
  hasTokens,
  type Message,
  type MessageBatch,
  type MqbError,
  type Outcome,
  replied,
  type SlowStep,
  sleep,
  type Writer,
} from "@mqb/sdk";
import { onlyInserts, replayErrors } from "@mqb/sdk/commands";
import {
  type ChangeEvent,
  type ChangeMode,
  changeToApply,
  earlierRowsWarning,
  findsEarlierRows,
  InputTables,
} from "@mqb/sdk/tables";
import { alteringOperation, explainUnappended } from "@mqb/sdk/unstable";
import { BSON, type Collection, type Db, type Document, type MongoClient } from "mongodb";
import { hasRowIds, logsChanges, rejectFormerMirror } from "./change-log.ts";
import { checkQueueFormat, type Operation, provisionCollection, writeOrdered, writeUnordered } from "./collection.ts";
import { type Config, changeModeOf, formatOf } from "./config.ts";
import { toMessage, uuidOf } from "./convert.ts";
import { classify, codeOf, DUPLICATE_KEY, ignore, UNAUTHORIZED } from "./errors.ts";
import { isMove, Mover } from "./move.ts";
import { operationsOf } from "./operations.ts";
import { type Upsert, type Write, WriteBuilder } from "./record.ts";
import { mergesTables, SourceTables } from "./source-tables.ts";
import { ConversionError, copyValue } from "./to-bson.ts";
import { BsonValue, objectJson } from "./to-json.ts";

/** The route gives a slow responder at least this many requests at a time. */
const CONCURRENT_REQUESTS = 64;

type Context = ConnectorContext<Config, MongoClient>;

export interface Entry {
  readonly write: Write;
  readonly message: Message;
  readonly event?: ChangeEvent | undefined;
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
  readonly slowStep: SlowStep | undefined;
  private readonly context: Context;
  private readonly db: Db;
  private readonly builder: WriteBuilder;
  private readonly mode: ChangeMode;
  private readonly logsChanges: boolean;
  private readonly tables: InputTables;
  private readonly sourceTables: SourceTables;
  private readonly mover: Mover;
  private readonly prepared = new Set<string>();

  private constructor(context: Context) {
    this.context = context;
    this.slowStep = context.config.request_reply ? context.slowStep(CONCURRENT_REQUESTS) : undefined;
    this.db = context.client.db(context.config.database, { readPreference: "primary" });
    this.mode = changeModeOf(context.config, context);
    this.logsChanges = logsChanges(context);
    this.builder = new WriteBuilder(context);
    this.tables = new InputTables(context);
    this.sourceTables = new SourceTables(context, this.db);
    this.mover = new Mover(context, this.db);
  }

  static async open(context: Context): Promise<CollectionWriter> {
    const writer = new CollectionWriter(context);
    const { constant } = writer.builder.destination;
    if (constant !== undefined) await writer.prepare(constant);
    writer.builder.declareCells(writer.db);
    return writer;
  }

  async beforeBatch(batch: MessageBatch): Promise<void> {
    const { config } = this.context;
    if (config.id_field || formatOf(config, this.context) === "raw") await this.tables.load(batch);
    const isCsv = batch.length > 0 && this.tables.of(batch.metadata(0))?.untyped;
    if (isCsv) await this.builder.prepareCells(batch, this.db);
  }

  toRecord(batch: MessageBatch, index: number): Entry {
    const { config } = this.context;
    const message = batch.at(index);
    try {
      if (config.request_reply) {
        const correlationId = freshId();
        const request = message.with({
          metadata: { correlation_id: correlationId, reply_to: `${this.builder.destination.constant}_replies` },
        });
        return { message, correlationId, write: this.builder.build(batchOf([request]), 0, undefined) };
      }
      const event = changeToApply(message.metadata, this.mode);
      if (event?.operation === "truncate" && mergesTables(config))
        throw new ConversionError(`truncating ${event.table} would also delete the documents of other source tables`);
      return { message, event, write: this.builder.build(batch, index, event, this.tables.of(message.metadata)) };
    } catch (error) {
      if (error instanceof ConversionError)
        throw errors.REJECTED({ target: this.context.target, reason: error.reason });
      throw error;
    }
  }

  sizeOf({ write }: Entry): number {
    return "document" in write ? BSON.calculateObjectSize(write.document) : 0;
  }

  /** Changes that can move documents between collections need one order. */
  groupBy({ write }: Entry): string {
    return this.mode === "apply" && this.builder.collectionPlacement ? "" : write.collection;
  }

  async write(entries: readonly Entry[], signal: AbortSignal): Promise<Outcome[]> {
    const { config, stopsAtFailure } = this.context;
    const names = new Set<string>();
    for (const { write, event } of entries) {
      names.add(write.collection);
      // Rows without a key are appended, so they cannot overwrite each other.
      if (event?.table === undefined || write.type === "insert") continue;
      if (this.sourceTables.needsClaim(write.collection, event.table))
        await this.sourceTables.claim(write.collection, event.table);
    }
    for (const name of names) await this.prepare(name);
    if (names.size > 1 || entries.some(({ write }) => write.type !== "insert"))
      return this.applyInOrder(entries, signal);
    const collection = this.db.collection(entries[0]!.write.collection);
    const operations = entries.flatMap(({ write }) => operationsOf(write));
    if (config.request_reply)
      return this.awaitReplies(collection, entries, await writeUnordered(collection, operations), signal);
    const failures = await (stopsAtFailure
      ? this.insertUntilFailure(collection, operations)
      : writeUnordered(collection, operations));
    // A load starts empty and has no redeliveries, so a duplicate is a conflict unless the configuration expects it.
    const skipsDuplicates = !config.load_mode || config.id_field != null || config.report_outcome;
    const duplicates = [...failures].flatMap(([i, error]) => (isDuplicateId(error) ? entries[i]! : []));
    const conflicts = await this.findConflicts(duplicates);
    return entries.map(({ message, write }, i) => {
      const error = conflicts.get(write) ?? failures.get(i);
      if (error && !(skipsDuplicates && isDuplicateId(error)))
        return failed(this.logsChanges ? explainUnappended(error, message.metadata) : error);
      if (!config.report_outcome) return error ? DEDUPLICATED : ACCEPTED;
      const metadata = { "mongodb.outcome": error ? "existed" : "inserted" };
      return replied(message.with({ payload: Buffer.from(message.payload), metadata }));
    });
  }

  details(): Record<string, unknown> {
    return { database: this.context.config.database };
  }

  private async prepare(name: string): Promise<void> {
    const { config, log } = this.context;
    const { db } = this;
    const collection = db.collection(name);
    await provisionCollection(this.context, name);
    if (this.prepared.has(name)) return;
    if (formatOf(config, this.context) !== "raw") await checkQueueFormat(collection);
    if (this.logsChanges && !hasRowIds(this.context)) await rejectFormerMirror(collection);

    const hasRows = async () =>
      Boolean(await collection.findOne({}, { projection: { _id: 1 } }).catch(ignore(UNAUTHORIZED)));
    if (hasTokens(config.collection ?? "") && (await findsEarlierRows(this.context, name, hasRows)))
      log.warn(earlierRowsWarning(collection.namespace));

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
  }

  /**
   * Finds the inserts into one collection whose `_id` exists, and that must not be skipped as duplicates: those with other
   * contents and `rejectsConflict`, and the updates and deletes that a log cannot store.
   */
  private async findConflicts(duplicates: readonly Entry[]): Promise<Map<Write, MqbError>> {
    const { target } = this.context;
    const conflicts = new Map<Write, MqbError>();
    const logsByRow = this.logsChanges && hasRowIds(this.context);
    const inserts = duplicates.flatMap(({ write, message }) => {
      const operation = logsByRow ? alteringOperation(message.metadata) : undefined;
      const isChecked = write.type === "insert" && (write.rejectsConflict || operation !== undefined);
      return isChecked ? [{ write, document: write.document, operation }] : [];
    });
    if (inserts.length === 0) return conflicts;

    const filter = { _id: { $in: inserts.map(({ document }) => document.get("_id")) } } as Document;
    const stored = new Set<string>();
    for await (const raw of this.db.collection(inserts[0]!.write.collection).find(filter, { raw: true }))
      stored.add(contentOf(raw));
    for (const { write, document, operation } of inserts) {
      const bytes = BSON.serialize(document);
      // A delete can have the same fields as the document that it should remove.
      if (operation !== "delete" && stored.has(contentOf(bytes))) continue;
      const id = BsonValue.document(bytes).members().get("_id")!.json("relaxed");
      // The remedy is in the message, because an error that wraps this one has its own hint.
      const remedy = "; set upsert=true to replace it, merge=true to update its fields, or upsert=false to keep it";
      const reason = `another document has the _id ${id}${operation === undefined ? remedy : ""}`;
      conflicts.set(write, errors.REJECTED({ target, reason }));
    }
    return conflicts;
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

  /** Inserts rows until one exists, which is faster than upserting them. Returns their number. */
  private async insertNewRows(entries: readonly Entry[]): Promise<number> {
    const { collection } = entries[0]!.write;
    const operations: Operation[] = [];
    for (const { write } of entries) {
      if (write.type !== "replace" || write.collection !== collection) break;
      operations.push({ insertOne: { document: write.document } });
    }
    if (operations.length === 0) return 0;
    return (await writeOrdered(this.db.collection(collection), operations))?.[0] ?? operations.length;
  }

  /** May continue after an invalid message. Any other failure also fails the later ones, so that none overtakes it. */
  private async applyInOrder(entries: readonly Entry[], signal: AbortSignal): Promise<Outcome[]> {
    const { target, stopsAtFailure } = this.context;
    const outcomes = entries.map((): Outcome => ACCEPTED);
    for (let next = await this.insertNewRows(entries); next < entries.length; ) {
      signal.throwIfAborted();
      const { end, failure } = await this.applyRun(entries, next);
      next = end;
      if (failure === undefined) continue;
      const entry = entries[end - 1]!;
      const { write } = entry;
      const conflict = isDuplicateId(failure) ? (await this.findConflicts([entry])).get(write) : undefined;
      if (write.type === "insert" && isDuplicateId(failure) && !conflict) {
        outcomes[end - 1] = DEDUPLICATED;
        continue;
      }
      const error = conflict ?? this.errorOf(write, failure);
      if (error.kind !== "permanent") return outcomes.fill(failed(error), end - 1);
      outcomes[end - 1] = failed(error);
      if (stopsAtFailure) return outcomes.fill(failed(errors.NOT_ATTEMPTED({ target })), end);
    }
    return outcomes;
  }

  /** Applies one move, or the entries up to the next move or collection. `failure` belongs to the entry before `end`. */
  private async applyRun(entries: readonly Entry[], start: number): Promise<{ end: number; failure?: unknown }> {
    const { write: first, event } = entries[start]!;
    if (needsStoredRow(entries[start]!)) {
      const failure = await this.mover.requireDocument(first as Upsert).catch((error: unknown) => error);
      if (failure) return { end: start + 1, failure };
    }
    if (isMove(first)) {
      const failure = await this.mover.move(first, event!).catch((error: unknown) => error);
      return { end: start + 1, failure };
    }
    const operations: Operation[] = [];
    const owners: number[] = [];
    for (let i = start; i < entries.length; i++) {
      const { write } = entries[i]!;
      if (isMove(write) || write.collection !== first.collection) break;
      if (i > start && needsStoredRow(entries[i]!)) break;
      const isInsert = write.type === "replace" && onlyInserts(this.context);
      for (const operation of operationsOf(isInsert ? { ...write, type: "insert" } : write))
        owners[operations.push(operation) - 1] = i;
    }
    const [index = -1, failure] = (await writeOrdered(this.db.collection(first.collection), operations)) ?? [];
    return { end: owners.at(index)! + 1, failure };
  }

  private errorOf(write: Write, cause: unknown): MqbError {
    const { target, config } = this.context;
    if (onlyInserts(this.context) && isDuplicateId(cause)) return replayErrors.MAY_OVERWRITE({ target });
    if (write.type !== "replace" || write.owner.length === 0 || !isDuplicateId(cause))
      return classifyError(cause, target, classify);
    const reason = `a row with another ${write.owner.join(", ")} has the same id_field "${config.id_field}"`;
    const hint =
      "remove id_field to derive _id from the key, or set upsert to keep the last (true) or the first row (false)";
    return errors.REJECTED({ target, reason }, { cause, hint });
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
        await collection.insertOne(write.document.set("_id", uuidOf(freshId())));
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
    for (const i of waiting.values())
      outcomes[i] = failed(errors.REQUEST_TIMEOUT({ target, reason }, { outage: "overloaded" }));
    return outcomes;
  }
}

/** Equal for documents that differ only in the order of their top-level fields, or in the width of integers. */
function contentOf(raw: unknown): string {
  const members = [...BsonValue.document(raw).members()].sort(([a], [b]) => (a < b ? -1 : 1));
  return hash("sha256", objectJson(new Map(members), "relaxed"));
}

/** A duplicate `_id` means that the message is already stored. A duplicate in another unique index is an error. */
function isDuplicateId(error: unknown): boolean {
  if (codeOf(error) !== DUPLICATE_KEY) return false;
  // The key's values follow the first marker. Any unique index that begins with `_id` implies an equal `_id`.
  const { message } = error as Error;
  return message.startsWith(`${KEY_MARKER}_id: `, message.indexOf(KEY_MARKER));
}

/** See `ChangeEvent.requiresRow`. The earlier writes must be done before it is checked. */
function needsStoredRow({ write, event }: Entry): boolean {
  return event?.requiresRow === true && write.type === "upsert" && write.unchanged.length > 0;
}
