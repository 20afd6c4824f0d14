import { type ConnectorContext, failed, Notifier, type Outcome, onAbort } from "@mqb/sdk";
import type { Msg } from "nats";
import type { NatsClient } from "./client.ts";
import { type HeaderRecord, toRawHeaders } from "./raw-headers.ts";

/** Messages awaiting a response. A stream rejects messages when about 10,000 are queued. */
export const MAX_IN_FLIGHT = 4096;

/** A message that is ready to publish. */
export interface Outgoing {
  readonly subject: string;
  readonly payload: Uint8Array;
  readonly headers: HeaderRecord;
}

export function publish(client: NatsClient, { subject, payload, headers }: Outgoing, reply = ""): void {
  // Unlike `append`, `fromRecord` does not trim the values.
  client.connection.publish(subject, payload, { headers: toRawHeaders(headers), reply });
}

export interface RequestOptions<Item> {
  readonly timeoutMs: number;
  /** Restart the timeout while responses arrive, or while an earlier batch is waiting. */
  readonly isIdleTimeout: boolean;
  timeoutError(record: Item): Error;
  /** Returns `undefined` to ignore a response. Must not throw. */
  toOutcome(response: Msg, record: Item): Outcome | undefined;
}

interface PendingBatch<Item> {
  readonly records: readonly Item[];
  readonly outcomes: (Outcome | undefined)[];
  readonly done: Notifier;
  remaining: number;
}

/**
 * Publishes batches and matches their responses on one inbox. Unlike the library's `request` and JetStream `publish`, it
 * needs no timer per message, and can ignore the replies of core subscribers to a stream's subject.
 */
export class Requests<Item extends Outgoing> {
  private readonly context: ConnectorContext<unknown, NatsClient>;
  private readonly options: RequestOptions<Item>;
  private readonly inbox: string;
  private readonly batches = new Map<number, PendingBatch<Item>>();
  private readonly capacityFreed: Notifier;
  private readonly unsubscribe: () => void;
  private readonly stopWatching: () => void;
  private inFlight = 0;
  private nextId = 0;
  private inboxError: Error | undefined;

  constructor(context: ConnectorContext<unknown, NatsClient>, options: RequestOptions<Item>) {
    const { client, clock } = context;
    this.context = context;
    this.options = options;
    this.inbox = client.createInbox();
    this.capacityFreed = new Notifier(clock);
    const subscription = client.connection.subscribe(`${this.inbox}.*.*`, {
      callback: (error, response) => {
        if (error) this.failWhere((this.inboxError = error), () => true);
        else this.onResponse(response);
      },
    });
    this.unsubscribe = () => subscription.unsubscribe();
    this.stopWatching = onAbort(client.closed, () => this.failWhere(client.closed.reason, () => true));
  }

  /** @throws If the user may not subscribe to the inbox, in which case every request would be sent again and again. */
  async verifyInbox(): Promise<void> {
    await this.context.client.flush();
    if (this.inboxError) throw this.inboxError;
  }

  async send(records: readonly Item[], signal: AbortSignal): Promise<Outcome[]> {
    const { client, clock } = this.context;
    // Checked again after each wait, because another batch may have taken the capacity first.
    const hasCapacity = (): boolean => this.inFlight === 0 || this.inFlight + records.length <= MAX_IN_FLIGHT;
    while (!hasCapacity() && !signal.aborted) await this.capacityFreed.wait(signal);
    signal.throwIfAborted();
    client.closed.throwIfAborted();
    if (this.inboxError) throw this.inboxError;
    const id = this.nextId++;
    const batch: PendingBatch<Item> = { records, outcomes: [], remaining: records.length, done: new Notifier(clock) };
    this.batches.set(id, batch);
    this.inFlight += records.length;
    try {
      for (const [index, record] of records.entries()) publish(client, record, `${this.inbox}.${id}.${index}`);
      for (let keepWaiting = true; keepWaiting && batch.remaining > 0; ) {
        const before = batch.remaining;
        const isQueued = this.batches.keys().next().value !== id;
        await batch.done.wait(signal, this.options.timeoutMs);
        signal.throwIfAborted();
        keepWaiting = this.options.isIdleTimeout && (isQueued || batch.remaining < before);
      }
      return records.map((record, index) => batch.outcomes[index] ?? failed(this.options.timeoutError(record)));
    } finally {
      this.batches.delete(id);
      this.inFlight -= records.length;
      this.capacityFreed.notify();
    }
  }

  /** Fails the matching records that are still waiting, and returns whether any record matched. */
  failWhere(error: unknown, matches: (record: Item) => boolean): boolean {
    let hasMatch = false;
    for (const batch of this.batches.values()) {
      for (const [index, record] of batch.records.entries()) {
        if (!matches(record)) continue;
        this.settle(batch, index, failed(error));
        hasMatch = true;
      }
    }
    return hasMatch;
  }

  close(): void {
    this.stopWatching();
    this.unsubscribe();
  }

  private onResponse(response: Msg): void {
    const [id = NaN, index = NaN] = response.subject
      .slice(this.inbox.length + 1)
      .split(".")
      .map(Number);
    const batch = this.batches.get(id);
    const record = batch?.records[index];
    const outcome = record && this.options.toOutcome(response, record);
    if (outcome) this.settle(batch!, index, outcome);
  }

  private settle(batch: PendingBatch<Item>, index: number, outcome: Outcome): void {
    if (batch.outcomes[index]) return;
    batch.outcomes[index] = outcome;
    if (--batch.remaining === 0) batch.done.notify();
  }
}
