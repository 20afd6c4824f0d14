import type { InputCapabilities, Message } from "@mqb/core/plugin";
import { openWith } from "../connector/connection.ts";
import type { Connection, ConnectorContext, RoleOptions, Source } from "../connector/types.ts";
import { type AckHandlers, BufferedSource } from "./buffered-source.ts";

/** Receives what a subscription's callbacks produce. Its functions never throw. */
export interface Inbox<Item> {
  readonly push: (item: Item) => void;
  /** Reports that the subscription has ended or failed. The route reconnects, unless the error is fatal. */
  readonly fail: (error: unknown) => void;
}

/** An open push source. */
export interface Subscription<Item> extends AckHandlers<Item> {
  /** Applies backpressure. Required unless a prefetch window limits the unacked messages. */
  readonly flow?: FlowControl | undefined;
}

/** `pause` is called when the buffer reaches a limit, and `resume` when it is at most half full. */
export interface FlowControl {
  pause(): void;
  resume(): void;
  /** Default: 4,096. */
  readonly maxMessages?: number | undefined;
  /** Payload bytes. Default: 16 MiB. */
  readonly maxBytes?: number | undefined;
}

export interface PushSourceOptions<Config, Client, Item> extends RoleOptions<Config, InputCapabilities> {
  /** Starts the delivery of items to `inbox`, and resolves when the server has confirmed the subscription. */
  subscribe(context: ConnectorContext<Config, Client>, inbox: Inbox<Item>): Promise<Subscription<Item>>;
  /** Converts an item. An error fails the source without acking the item. */
  toMessage(item: Item, context: ConnectorContext<Config, Client>): Message;
}

const MAX_MESSAGES = 4096;
const MAX_BYTES = 16 * 1024 * 1024;
/** How often a drain calls `isDrained` while nothing arrives. */
const DRAIN_CHECK_MS = 50;

/**
 * Creates a source for a client that delivers messages to a callback. Each batch takes everything that is buffered, up
 * to the batch size. A source that declares `bounded` must implement `isDrained`.
 *
 * @example
 * pushSource<Config, Client, Job>({
 *   capabilities: () => ({ redelivery: "durable", orderedCommit: false }),
 *   toMessage: (job) => new Message(job.body),
 *   async subscribe({ client, config }, inbox) {
 *     const worker = await client.consume(config.queue, { prefetch: 100 }, inbox.push);
 *     worker.on("error", inbox.fail);
 *     return { ack: (jobs) => worker.ack(jobs), close: () => worker.stop() };
 *   },
 * });
 */
export function pushSource<Config, Client, Item>(
  options: PushSourceOptions<Config, Client, Item>,
): Source<Config, Client> {
  const { subscribe: _subscribe, toMessage: _toMessage, ...role } = options;
  return {
    ...role,
    open(config, context, connect) {
      const open = (opened: ConnectorContext<Config, Client>, connection: Connection<Config, Client>) =>
        new PushSource<Item>(connection, context, options.capabilities(config)).subscribe(
          (inbox) => options.subscribe(opened, inbox),
          (item) => options.toMessage(item, opened),
        );
      return BufferedSource.open(context, () =>
        openWith(connect, context, open, (late) => late[Symbol.asyncDispose]()),
      );
    },
  };
}

class PushSource<Item> extends BufferedSource<Item> {
  private flow: FlowControl | undefined;
  private paused = false;

  async subscribe(
    subscribe: (inbox: Inbox<Item>) => Promise<Subscription<Item>>,
    toMessage: (item: Item) => Message,
  ): Promise<this> {
    const push = (item: Item): void => {
      try {
        this.accept(item, toMessage(item));
        if (this.buffer.length === 1) this.changed.notify();
        this.updateFlow();
      } catch (error) {
        this.fail(error);
      }
    };
    const subscription = await subscribe({ push, fail: (error) => this.fail(error) });
    this.flow = subscription.flow;
    this.start(subscription);
    this.updateFlow();
    return this;
  }

  protected async fill(): Promise<boolean> {
    return true;
  }

  protected async idle(signal: AbortSignal): Promise<void> {
    const { drain } = this.context;
    await this.changed.wait(signal, drain ? DRAIN_CHECK_MS : undefined);
    // Clients parse one socket read over several ticks; let the rest of it join the batch.
    if (this.buffer.length > 0) await new Promise(setImmediate);
  }

  protected override taken(): void {
    this.updateFlow();
  }

  private updateFlow(): void {
    const { flow, buffer } = this;
    if (!flow || this.stopped) return;
    const usage = Math.max(
      buffer.length / (flow.maxMessages ?? MAX_MESSAGES),
      buffer.bytes / (flow.maxBytes ?? MAX_BYTES),
    );
    const paused = this.paused ? usage > 0.5 : usage >= 1;
    if (paused === this.paused) return;
    this.paused = paused;
    if (paused) flow.pause();
    else flow.resume();
  }
}
