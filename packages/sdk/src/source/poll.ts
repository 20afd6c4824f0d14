import type { InputCapabilities, Message } from "@mqb/core/plugin";
import { Backoff } from "@mqb/core/plugin";
import { openWith } from "../connector/connection.ts";
import type { Connection, ConnectorContext, RoleOptions, Source } from "../connector/types.ts";
import { type AckHandlers, BufferedSource } from "./buffered-source.ts";
import { PendingFirst, type PendingMessages } from "./pending-first.ts";

/** The delay after a poll that found nothing. */
export interface PollInterval {
  /** Milliseconds. Use 0 if `poll` blocks at the server. Default: 100, growing to 1,000 after ten seconds without data. */
  readonly intervalMs?: number | undefined;
  /** If set, the delay doubles after each empty poll, up to this value. */
  readonly maxIntervalMs?: number | undefined;
}

/** An open poll source. */
export interface Poller<Item> extends AckHandlers<Item>, PollInterval {
  /**
   * Fetches about `max` items; extra ones are buffered. Calls never overlap. It may block at the server, because the
   * result of a poll that outlasts its `receive` is kept for the next one.
   * @param signal Aborts when the source closes.
   */
  poll(max: number, signal: AbortSignal): Promise<readonly Item[]>;
  /** For a server that redelivers after a timeout. Without it, newer messages overtake those of a crashed process. */
  readonly pendingMessages?: PendingMessages<Item> | undefined;
}

export interface PollSourceOptions<Config, Client, Item> extends RoleOptions<Config, InputCapabilities> {
  open(context: ConnectorContext<Config, Client>): Promise<Poller<Item>>;
  /** Converts an item. An error fails the source without acking the item. */
  toMessage(item: Item, context: ConnectorContext<Config, Client>): Message;
}

const DEFAULT_INTERVAL_MS = 100;
const DEFAULT_MAX_INTERVAL_MS = 1000;

/**
 * The delays of an idle source. Each exceeds `initialMs` by a tenth of the time without data, so a busy source keeps its
 * latency. Reset it when data arrives.
 */
export function idleBackoff(initialMs: number, maxMs: number): Backoff {
  return new Backoff({ initialMs, maxMs, multiplier: 1.1 });
}

export function pollBackoff({ intervalMs, maxIntervalMs }: PollInterval): Backoff {
  if (intervalMs === undefined && maxIntervalMs === undefined)
    return idleBackoff(DEFAULT_INTERVAL_MS, DEFAULT_MAX_INTERVAL_MS);
  const initialMs = intervalMs ?? DEFAULT_INTERVAL_MS;
  return new Backoff({ initialMs, maxMs: Math.max(initialMs, maxIntervalMs ?? 0), minBaseMs: 0.5 });
}

/**
 * Creates a source for a queue that is polled and whose messages are acknowledged individually.
 *
 * @example
 * pollSource<Config, Client, Job>({
 *   capabilities: () => ({ redelivery: "durable", orderedCommit: false, bounded: true }),
 *   toMessage: (job) => new Message(job.body),
 *   open: async ({ client, config }) => ({
 *     poll: (max) => client.claim(config.queue, max),
 *     ack: (jobs) => client.delete(jobs),
 *     close: (unsettled) => client.release(unsettled),
 *   }),
 * });
 */
export function pollSource<Config, Client, Item>(
  options: PollSourceOptions<Config, Client, Item>,
): Source<Config, Client> {
  const { toMessage: _toMessage, ...role } = options;
  return {
    ...role,
    open(config, context, connect) {
      const open = async (opened: ConnectorContext<Config, Client>, connection: Connection<Config, Client>) => {
        const poller = await options.open(opened);
        const source = new PollSource<Item>(connection, context, options.capabilities(config));
        return source.use(poller, (item) => options.toMessage(item, opened));
      };
      return BufferedSource.open(context, () =>
        openWith(connect, context, open, (late) => late[Symbol.asyncDispose]()),
      );
    },
  };
}

class PollSource<Item> extends BufferedSource<Item> {
  private fetch!: (max: number) => Promise<void>;
  private backoff!: Backoff;
  private polling: Promise<void> | undefined;
  private pendingFirst: PendingFirst<Item> | undefined;

  use(poller: Poller<Item>, toMessage: (item: Item) => Message): this {
    this.backoff = pollBackoff(poller);
    if (this.context.keepsOrder && poller.pendingMessages)
      this.pendingFirst = new PendingFirst(poller, poller.pendingMessages, this.context, this.connection.target);

    const { signal } = this.closing;
    const accept = (items: readonly Item[]): void => {
      for (const item of items) this.accept(item, toMessage(item));
    };
    this.fetch = async (max) => {
      if (this.pendingFirst) await this.pendingFirst.poll(max, signal, accept);
      else accept(await poller.poll(max, signal));
    };
    this.start(poller);
    return this;
  }

  protected async fill(max: number, signal: AbortSignal): Promise<boolean> {
    // A poll that began before this call may predate a nack, so its empty result proves nothing.
    const isFresh = !this.polling;
    const polling = (this.polling ??= this.fetch(max)
      .catch((error: unknown) => this.fail(error))
      .finally(() => {
        this.polling = undefined;
        this.changed.notify();
      }));
    await this.changed.wait(signal);
    return isFresh && this.polling !== polling;
  }

  protected idle(signal: AbortSignal): Promise<void> {
    return this.changed.wait(signal, this.backoff.next());
  }

  protected override acknowledge(send: () => Promise<void>): Promise<void> {
    return this.pendingFirst ? this.pendingFirst.inOrder(send) : send();
  }

  protected override taken(): void {
    this.backoff.reset();
  }

  protected override async quiesce(): Promise<void> {
    await this.polling;
  }
}
