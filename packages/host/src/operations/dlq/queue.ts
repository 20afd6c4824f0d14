import { createHash } from "node:crypto";
import { type Bridge, formatPath, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import {
  batchOf,
  type Consumer,
  DEAD_LETTER,
  isEndOfInput,
  Message,
  type Publisher,
  type RetainedLog,
} from "@mqb/core/plugin";
import { fingerprint } from "../../configuration/fingerprint.ts";
import { hostErrors } from "../../errors.ts";

/** Names the log, next to the dead letters, that records which of them were replayed. */
const JOURNAL_SUFFIX = ".replayed";
const BATCH_SIZE = 256;

/** A dead-letter middleware of a route. */
export interface Capture {
  readonly path: string;
  /** The endpoint with only the middlewares that the dead-letter middleware wraps. */
  readonly below: ResolvedEndpoint;
}

export interface Letter {
  readonly id: string;
  /** The error code, or the error text of a letter without one. */
  readonly reason: string;
  readonly message: Message;
}

/** Appends to the record of replayed letters. */
export interface Journal extends Pick<Publisher, "close"> {
  record(ids: readonly string[]): Promise<void>;
}

/**
 * The letters of one route in one file, topic or stream. The log is never modified, so a route can append to it at any
 * time. A letter is pending until the journal lists its id.
 */
export class DeadLetterQueue {
  /** Equal for queues that read the same log. */
  readonly key: string;
  readonly captures: Capture[] = [];
  private readonly bridge: Bridge;
  private readonly route: string;
  private readonly type: string;
  private readonly letters: RetainedLog;
  private readonly journal: RetainedLog;

  /** @throws A `config` error if the endpoint cannot be read without consuming it. */
  constructor(bridge: Bridge, route: string, configured: ResolvedEndpoint) {
    const { type, definition, config } = storageOf(configured, route);
    const logOf = (suffix: string): RetainedLog => {
      const log = definition.retainedLog?.(config, suffix) ?? "reading could consume or lose them";
      if (typeof log === "string") throw hostErrors.DEAD_LETTERS_UNREADABLE({ route, type, reason: log });
      return log;
    };
    this.bridge = bridge;
    this.route = route;
    this.type = type;
    this.letters = logOf("");
    this.journal = logOf(JOURNAL_SUFFIX);
    this.key = fingerprint({ [type]: this.letters.input });
  }

  /** Yields the pending letters in batches. */
  async *pending(signal: AbortSignal): AsyncGenerator<Letter[]> {
    const replayed = new Set<string>();
    for await (const records of this.read(this.journal, signal))
      for (const record of records) for (const id of record.text().split(" ")) replayed.add(id);
    const occurrences = new Map<string, number>();
    for await (const messages of this.read(this.letters, signal)) {
      const own = messages.filter(({ metadata }) => metadata.get(DEAD_LETTER.route) === this.route);
      const letters = own.map((message): Letter => {
        const hash = hashOf(message);
        const occurrence = (occurrences.get(hash) ?? 0) + 1;
        occurrences.set(hash, occurrence);
        const { metadata } = message;
        const reason = metadata.get(DEAD_LETTER.code) ?? metadata.get(DEAD_LETTER.error) ?? "unknown";
        return { id: occurrence === 1 ? hash : `${hash}-${occurrence}`, reason, message };
      });
      yield letters.filter(({ id }) => !replayed.has(id));
    }
  }

  async openJournal(): Promise<Journal> {
    const publisher = await this.bridge.openPublisher(
      { [this.type]: this.journal.output },
      { storesDeadLetters: true },
    );
    return {
      async record(ids) {
        // Not abortable: these letters have been delivered.
        const sent = await publisher.send(batchOf([new Message(ids.join(" "))]), new AbortController().signal);
        if (sent?.[0]?.type === "failed") throw sent[0].error;
      },
      close: () => publisher.close(),
    };
  }

  private async *read(log: RetainedLog, signal: AbortSignal): AsyncGenerator<Message[]> {
    let consumer: Consumer | undefined;
    let isEmpty = true;
    try {
      consumer = await this.bridge.openConsumer({ [this.type]: log.input }, { draining: true });
      for (;;) {
        signal.throwIfAborted();
        const delivery = await consumer.receive(BATCH_SIZE, signal);
        isEmpty &&= delivery.batch.length === 0;
        const messages = [...delivery.batch].map((message) => message.detach());
        await delivery.commit();
        yield messages;
      }
    } catch (error) {
      if (!isEndOfInput(error) && !(isEmpty && log.isMissing?.(error))) throw error;
    } finally {
      await consumer?.close();
    }
  }
}

/** @throws A `config` error if the route has no dead-letter middleware, or its letters cannot be read. */
export function queuesOf(plan: RoutePlan, bridge: Bridge): DeadLetterQueue[] {
  const queues = new Map<string, DeadLetterQueue>();
  const visit = (endpoint: ResolvedEndpoint): void => {
    const storages = new Set<ResolvedEndpoint>();
    endpoint.middlewares.forEach(({ definition, children: [storage], path, below }, index) => {
      if (!definition.deadLetters || !storage) return;
      storages.add(storage);
      const queue = new DeadLetterQueue(bridge, plan.name, storage);
      if (!queues.has(queue.key)) queues.set(queue.key, queue);
      const inner = {
        middlewares: endpoint.middlewares.slice(0, index),
        output: below as ResolvedEndpoint["output"] & {},
      };
      queues.get(queue.key)!.captures.push({ path: formatPath(path), below: { ...endpoint, ...inner } });
    });
    for (const child of endpoint.children) if (child.side === "output" && !storages.has(child)) visit(child);
  };
  visit(plan.output);
  if (queues.size === 0) throw hostErrors.NO_DEAD_LETTERS({ route: plan.name });
  return [...queues.values()];
}

/** Follows wrappers, such as a reference, to the endpoint that stores the letters unchanged. */
function storageOf(endpoint: ResolvedEndpoint, route: string): ResolvedEndpoint {
  const { type, definition, middlewares, children } = endpoint;
  const changing = middlewares.find((one) => !one.definition.preservesPayload);
  if (changing)
    throw hostErrors.DEAD_LETTERS_UNREADABLE({ route, type, reason: `the ${changing.name} middleware changes them` });
  const nested = children.filter((child) => !middlewares.some((one) => one.children.includes(child)));
  return definition.preservesPayload && nested.length === 1 ? storageOf(nested[0]!, route) : endpoint;
}

/** The message id is not enough, because a message can fail in several outputs or more than once. */
function hashOf({ id, metadata, payload }: Message): string {
  const failure = Object.values(DEAD_LETTER).map((key) => metadata.get(key));
  return createHash("sha256")
    .update(JSON.stringify([id, failure]))
    .update(payload)
    .digest("hex")
    .slice(0, 16);
}
