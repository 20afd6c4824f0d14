import { createHash } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Bridge, formatPath, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import {
  ACK,
  batchOf,
  type Consumer,
  type Delivery,
  isEndOfInput,
  Message,
  type Publisher,
  reject,
} from "@mqb/core/plugin";
import { LETTER_VERSION, writesLetterRecords } from "@mqb/core/unstable";
import { StoredFormat } from "@mqb/sdk";
import {
  type ConsumingQueue,
  DEAD_LETTER,
  fromLetterRecord,
  type RawConfig,
  type RetainedLog,
  toLetterRecord,
} from "@mqb/sdk/commands";
import { storeErrors } from "@mqb/sdk/unstable";
import { acquireFileLock } from "@mqb/state";
import { fingerprint } from "../../configuration/fingerprint.ts";
import { hostErrors } from "../../errors.ts";
import { findLetterFile, type LetterFileContext } from "./letter-file.ts";
import { hashesOf } from "./letter-id.ts";

const FORMAT = new StoredFormat(LETTER_VERSION);

/** Names the log, next to the dead letters, that records which of them were replayed or discarded. */
const JOURNAL_SUFFIX = ".replayed";
/** The first entry of a permanent journal, which would otherwise be empty after a replay in which every letter failed. */
const JOURNAL_HEADER = "mqb-replay-journal";
const LETTER_ID = /^[\da-f]{16}(?:-\d+)?$/;
const BATCH_SIZE = 256;
/** A reader of a queue hides its messages from the next one, which therefore waits. */
const QUEUE_LOCK_WAIT_MS = 30_000;
/** An id takes about 100 bytes, so an index uses at most a quarter of the heap. The routes of the process need the rest. */
const HEAP_BYTES_PER_ID = 400;

/** The path of the capture that is the route's own `dead_letter` or letter file. */
export const ROUTE_CAPTURE = "dead_letter";

/** A dead-letter middleware of a route, or its `dead_letter`. */
export interface Capture {
  readonly path: string;
  /** The endpoint with only the middlewares that the dead-letter middleware wraps. For `dead_letter`, the whole output. */
  readonly below: ResolvedEndpoint;
}

/** A letter whose id may not have been derived. */
export interface FoundLetter {
  readonly id: string | undefined;
  /** `id`, and the one that another release has given the letter. */
  readonly journalIds: readonly string[];
  /** The time of the failure in Unix milliseconds, or 0 if the letter has none. */
  readonly time: number;
  readonly message: Message;
}

export interface Letter extends FoundLetter {
  readonly id: string;
}

/**
 * Whether the letters that failed at this time need ids, which take a hash of the payload. Identical letters have the same time
 * and are numbered in turn, so within a pass, the result for a time must not change from false to true.
 */
export type IdFilter = (time: number) => boolean;

const ALL_IDS: IdFilter = () => true;
const NO_IDS: IdFilter = () => false;

/** How the dead letters of a route are reached. */
export interface Access {
  /** A read-only bridge. */
  readonly reader: Bridge;
  /** Absent in a read-only operation. */
  readonly writer?: Bridge | undefined;
  /** The directory that relative paths are resolved against. */
  readonly baseDir: string;
  readonly signal: AbortSignal;
}

/** Acts on pending letters. It calls `remove` with those that must never be listed again. */
export type Settler = (letters: Letter[], remove: (settled: readonly Letter[]) => Promise<void>) => Promise<void>;

/** The result of reading a whole log. */
export interface Tally {
  readonly pending: number;
  /** The number of ids in the journal. */
  readonly journaled: number;
}

/** The letters of one route in one endpoint. Only one batch of them is in memory, and an index of their ids. */
export abstract class DeadLetterQueue {
  /** Equal for queues that read the same endpoint. */
  readonly key: string;
  readonly captures: Capture[] = [];
  protected readonly access: Access;
  protected readonly route: string;
  protected readonly type: string;
  private readonly maxIds = process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit / HEAP_BYTES_PER_ID;

  constructor(access: Access, route: string, type: string, input: RawConfig) {
    this.access = access;
    this.route = route;
    this.type = type;
    this.key = fingerprint({ [type]: input });
  }

  /** Yields the pending letters in batches. */
  abstract pending(needsId: IdFilter): AsyncGenerator<FoundLetter[]>;

  /** Has no side effects. Resolves with `undefined` if the endpoint cannot report the number. */
  abstract count(): Promise<Tally | undefined>;

  /** Passes the selected pending letters to `settler` in batches, while no other caller on this machine does. */
  abstract settle(isSelected: (letter: Letter) => boolean, settler: Settler): Promise<void>;

  /**
   * Returns a function that identifies the messages of one pass, or omits those that are not letters of the route.
   * @param isIndexed Whether identical letters with this hash get distinct ids, which takes memory.
   */
  protected identifier(
    needsId: IdFilter,
    isIndexed = (_hash: string) => true,
  ): (stored: Message) => FoundLetter | undefined {
    const occurrences = new Map<string, number>();
    const subject = `a dead letter of route ${this.route}`;
    return (stored) => {
      const message = stored.metadata.has(DEAD_LETTER.route) ? stored : fromLetterRecord(stored);
      if (message?.metadata.get(DEAD_LETTER.route) !== this.route) return undefined;
      FORMAT.check(subject, message.metadata.get(DEAD_LETTER.format));

      const time = Math.max(0, new Date(Number(message.metadata.get(DEAD_LETTER.time))).getTime() || 0);
      if (!needsId(time)) return { id: undefined, journalIds: [], time, message };

      const hashes = hashesOf(message);
      const [hash] = hashes;
      const occurrence = (occurrences.get(hash) ?? 0) + 1;
      if (hashes.some(isIndexed)) this.assertFits(occurrences.set(hash, occurrence));

      const suffix = occurrence === 1 ? "" : `-${occurrence}`;
      return { id: hash + suffix, journalIds: hashes.map((other) => other + suffix), time, message };
    };
  }

  protected assertFits(index: { readonly size: number }): void {
    if (index.size <= this.maxIds) return;
    const reason = `the ids of more than ${Math.floor(this.maxIds)} letters do not fit in the memory of this process`;
    const hint = "run mqb dlq with a larger heap, such as NODE_OPTIONS=--max-old-space-size=4096";
    throw hostErrors.DEAD_LETTERS_UNREADABLE({ route: this.route, reason }, { hint });
  }

  protected async *read(
    bridge: Bridge,
    input: RawConfig,
    { isMissing }: Pick<RetainedLog, "isMissing">,
  ): AsyncGenerator<{ readonly messages: Message[]; readonly delivery: Delivery }> {
    const { signal } = this.access;
    let consumer: Consumer | undefined;
    let isEmpty = true;
    try {
      signal.throwIfAborted();
      consumer = await bridge.openConsumer({ [this.type]: input }, { draining: true, storesDeadLetters: true, signal });
      for (;;) {
        signal.throwIfAborted();
        const delivery = await consumer.receive(BATCH_SIZE, signal);
        isEmpty &&= delivery.batch.length === 0;
        yield { messages: [...delivery.batch], delivery };
      }
    } catch (error) {
      if (!isEndOfInput(error) && !(isEmpty && isMissing?.(error))) throw error;
    } finally {
      await consumer?.close();
    }
  }

  protected async lock(scope: string, waitMs: number): Promise<{ release(): Promise<void> }> {
    const name = createHash("sha256")
      .update(JSON.stringify([this.access.baseDir, scope, this.key]))
      .digest("hex");
    const lock = await acquireFileLock(join(tmpdir(), `mqb-replay-${name}`), waitMs);
    if ("release" in lock) return lock;
    throw hostErrors.DEAD_LETTERS_BUSY({ route: this.route, holder: lock.holder });
  }
}

/**
 * Letters in a file, topic, table or the like. It is never modified, so a route can append to it at any time. A letter is
 * pending until the journal lists its id.
 */
export class LetterLog extends DeadLetterQueue {
  /** Set after a complete pass. */
  tally: Tally | undefined;
  private readonly letters: RetainedLog;
  private readonly journal: RetainedLog;

  constructor(access: Access, route: string, type: string, letters: RetainedLog, journal: RetainedLog) {
    super(access, route, type, letters.input);
    this.letters = letters;
    this.journal = journal;
  }

  async *pending(needsId: IdFilter): AsyncGenerator<FoundLetter[]> {
    yield* this.scan(await this.readJournal(), needsId);
  }

  /** Indexes only the letters that the journal names, so that a sender cannot exhaust the memory with invalid messages. */
  async count(): Promise<Tally | undefined> {
    const removed = await this.readJournal();
    const repeated = new Set([...removed].filter((id) => id.includes("-")).map((id) => id.split("-")[0]));
    for await (const _ of this.scan(removed, NO_IDS, (hash) => removed.has(hash) || repeated.has(hash)));
    return this.tally;
  }

  async settle(isSelected: (letter: Letter) => boolean, settler: Settler): Promise<void> {
    const lock = await this.lock(this.route, 0);
    let journal: Publisher | undefined;
    let removed = 0;
    const remove = async (letters: readonly Letter[]): Promise<void> => {
      if (letters.length === 0) return;
      await this.append(journal!, letters.map(({ id }) => id).join(" "));
      removed += letters.length;
    };
    try {
      const journaled = await this.readJournal();
      for await (const pending of this.scan(journaled, ALL_IDS)) {
        const selected = pending.filter(hasId).filter(isSelected);
        if (selected.length === 0) continue;

        // Opened first, so that nothing is sent that could not be recorded.
        if (!journal) {
          const output = { [this.type]: this.journal.output };
          journal = await this.access.writer!.openPublisher(output, { storesDeadLetters: true });
          if (this.journal.isPermanent && journaled.size === 0) await this.append(journal, JOURNAL_HEADER);
        }
        await settler(selected, remove);
      }
      this.tally = { pending: this.tally!.pending - removed, journaled: this.tally!.journaled + removed };
    } finally {
      await Promise.allSettled([journal?.close()]);
      await lock.release();
    }
  }

  /** The ids of the letters that were replayed or discarded. */
  async readJournal(): Promise<Set<string>> {
    const store = `the replay journal of route ${this.route} (named like its dead letters, plus "replayed")`;
    const ids = new Set<string>();
    let isEmpty = true;
    let hasHeader = false;
    let exists = true;
    const isMissing = (error: unknown): boolean => {
      exists = !this.journal.isMissing?.(error);
      return !exists;
    };

    for await (const messages of this.batches({ ...this.journal, isMissing }))
      for (const stored of messages) {
        isEmpty = false;
        const entry = this.journal.payloadOnly ? fromLetterRecord(stored) : stored;
        FORMAT.check(store, entry?.metadata.get(DEAD_LETTER.format));
        hasHeader ||= entry?.text() === JOURNAL_HEADER;
        for (const id of entry?.text().split(" ") ?? []) if (LETTER_ID.test(id)) this.assertFits(ids.add(id));
      }

    // A crash can tear one entry. Without any valid one, every letter would be replayed again.
    const wasWritten = this.journal.isPermanent ? exists : !isEmpty;
    if (wasWritten && !hasHeader && ids.size === 0) throw storeErrors.HEADER_LOST({ store });
    return ids;
  }

  private async append(journal: Publisher, text: string): Promise<void> {
    const entry = new Message(text, new Map([[DEAD_LETTER.format, String(FORMAT.version)]]));
    const batch = batchOf([this.journal.payloadOnly ? toLetterRecord(entry) : entry]);
    // Not abortable: the letters of this entry may have been delivered.
    const sent = await journal.send(batch, new AbortController().signal);
    if (sent?.[0]?.type === "failed") throw sent[0].error;
  }

  private async *scan(
    removed: ReadonlySet<string>,
    needsId: IdFilter,
    isIndexed?: (hash: string) => boolean,
  ): AsyncGenerator<FoundLetter[]> {
    // Only its id tells whether a letter is in the journal.
    const identify = this.identifier(removed.size > 0 ? ALL_IDS : needsId, isIndexed);
    const isPending = (letter: FoundLetter | undefined): letter is FoundLetter =>
      letter !== undefined && !letter.journalIds.some((id) => removed.has(id));

    let pending = 0;
    for await (const messages of this.batches(this.letters)) {
      const letters = messages.map(identify).filter(isPending);
      pending += letters.length;
      yield letters;
    }
    this.tally = { pending, journaled: removed.size };
  }

  /** Acks each batch, because a source keeps unacked ones in memory to redeliver them. */
  private async *batches(log: RetainedLog): AsyncGenerator<Message[]> {
    for await (const { messages, delivery } of this.read(this.access.reader, log.input, log)) {
      await delivery.commit();
      yield messages;
    }
  }
}

/** Letters in a broker's queue. Reading holds them until the pass ends, and an ack removes one. */
class LetterQueue extends DeadLetterQueue {
  private readonly queue: ConsumingQueue;

  constructor(access: Access, route: string, type: string, queue: ConsumingQueue) {
    super(access, route, type, queue.peek);
    this.queue = queue;
  }

  async *pending(needsId: IdFilter): AsyncGenerator<FoundLetter[]> {
    const { route, queue } = this;
    if (!this.access.writer) throw hostErrors.DEAD_LETTERS_NEED_PEEK({ route, effect: queue.effect });
    const lock = await this.lock("", QUEUE_LOCK_WAIT_MS);
    try {
      const identify = this.identifier(needsId);
      for await (const { messages, delivery } of this.read(this.access.writer, queue.peek, queue)) {
        await delivery.commit();
        yield messages.flatMap((message) => identify(message) ?? []);
      }
    } finally {
      await lock.release();
    }
  }

  /** The length of the queue, including the messages of other routes. */
  async count(): Promise<Tally | undefined> {
    const { reader, signal } = this.access;
    const backlog = await reader.measureBacklog({ [this.type]: this.queue.take }, signal);
    return backlog?.messages === undefined ? undefined : { pending: backlog.messages, journaled: 0 };
  }

  async settle(isSelected: (letter: Letter) => boolean, settler: Settler): Promise<void> {
    const lock = await this.lock("", QUEUE_LOCK_WAIT_MS);
    const keep = reject(new Error("the dead letter stays in its queue"));
    try {
      const identify = this.identifier(ALL_IDS);
      for await (const { messages, delivery } of this.read(this.access.writer!, this.queue.take, this.queue)) {
        const letters = messages.map(identify);
        const removed = new Set<FoundLetter | undefined>();
        try {
          const selected = letters.filter(hasId).filter(isSelected);
          await settler(selected, async (settled) => {
            for (const letter of settled) removed.add(letter);
          });
        } finally {
          await delivery.commit(letters.map((letter) => (removed.has(letter) ? ACK : keep)));
        }
      }
    } finally {
      await lock.release();
    }
  }
}

function hasId(letter: FoundLetter | undefined): letter is Letter {
  return letter?.id !== undefined;
}

/** @throws A `config` error if the route's dead letters cannot be read. */
export async function queuesOf(
  plan: RoutePlan,
  access: Access,
  context: LetterFileContext,
): Promise<DeadLetterQueue[]> {
  const queues = new Map<string, DeadLetterQueue>();
  const add = (storage: ResolvedEndpoint, hasRecords: boolean, capture: Capture, through = access): void => {
    const created = queueOf(storage, hasRecords, plan.name, through);
    const queue = queues.get(created.key) ?? created;
    queues.set(queue.key, queue);
    queue.captures.push(capture);
  };

  const visit = (endpoint: ResolvedEndpoint): void => {
    const storages = new Set<ResolvedEndpoint>();
    endpoint.middlewares.forEach(({ definition, config, children: [storage], path, below }, index) => {
      if (!definition.deadLetters || !storage) return;
      storages.add(storage);
      const inner = {
        middlewares: endpoint.middlewares.slice(0, index),
        output: below as ResolvedEndpoint["output"] & {},
      };
      add(storage, (config as RawConfig)["as_record"] === true, {
        path: formatPath(path),
        below: { ...endpoint, ...inner },
      });
    });
    for (const child of endpoint.children) if (child.side === "output" && !storages.has(child)) visit(child);
  };
  const { output, deadLetter } = plan;
  visit(output);
  if (deadLetter) add(deadLetter, writesLetterRecords(deadLetter), { path: ROUTE_CAPTURE, below: output });

  // The route may have written its letter file before it got a `dead_letter`.
  const file = await findLetterFile(plan.name, context);
  if (file) add(file.storage, false, { path: ROUTE_CAPTURE, below: output }, { ...access, ...file.bridges });
  return [...queues.values()];
}

function queueOf(configured: ResolvedEndpoint, hasRecords: boolean, route: string, access: Access): DeadLetterQueue {
  const { type, definition, config } = storageOf(configured, route);
  const store = definition.commands?.deadLetterStore?.(config, "") ?? "reading could consume or lose them";
  if (typeof store === "string") throw hostErrors.DEAD_LETTERS_UNREADABLE({ route, reason: store });
  if ("take" in store) return new LetterQueue(access, route, type, store);
  if (store.payloadOnly && !hasRecords) {
    const hint =
      configured.path[0] === ROUTE_CAPTURE
        ? "use a new table with columns: auto"
        : "set as_record: true in the dlq, and use a new table or file";
    const reason = "it stores only their payloads, without the route and the error";
    throw hostErrors.DEAD_LETTERS_UNREADABLE({ route, reason }, { hint });
  }
  return new LetterLog(
    access,
    route,
    type,
    store,
    definition.commands!.deadLetterStore!(config, JOURNAL_SUFFIX) as RetainedLog,
  );
}

/** Follows wrappers, such as a reference, to the endpoint that stores the letters unchanged. */
function storageOf(endpoint: ResolvedEndpoint, route: string): ResolvedEndpoint {
  const { definition, middlewares, children } = endpoint;
  const changing = middlewares.find((one) => !one.definition.preservesPayload);
  if (changing) throw hostErrors.DEAD_LETTERS_UNREADABLE({ route, reason: `the ${changing.name} step changes them` });
  const nested = children.filter((child) => !middlewares.some((one) => one.children.includes(child)));
  return definition.preservesPayload && nested.length === 1 ? storageOf(nested[0]!, route) : endpoint;
}
