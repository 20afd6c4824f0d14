import {
  ACCEPTED,
  batchSink,
  type ConnectorContext,
  Destination,
  errors,
  failed,
  type Message,
  type MessageBatch,
  type MqbError,
  Notifier,
  OmittedMetadata,
  type Outcome,
  replied,
  sleep,
  withTimeout,
  type Writer,
} from "@mqb/sdk";
import type { Push, Request, XPublisher } from "zeromq";
import { attach, type Client, destroy, wouldBlock } from "./client.ts";
import { type Config, socketTypeOf } from "./config.ts";
import { type Frame, fromJson, toFrames, toJsonArray } from "./convert.ts";

type Context = ConnectorContext<Config, Client>;
type Socket = Push | XPublisher | Request;

/** A pending native send or receive cannot be aborted, so it times out after this long and is repeated. */
const SLICE_MS = 100;
/** A publisher cannot signal that its queue has capacity again, so it is polled. */
const RETRY_MS = 2;
/** Subscribers reconnect every 100 to 200 ms, so after this long all that were already running are connected. */
const JOIN_MS = 300;
/** Makes libzmq outlast the timeout of `flush`, so that an expired linger period is not mistaken for success. */
const LINGER_MARGIN_MS = 1000;
/** libzmq allows about a thousand sockets per process. */
const MAX_REQUEST_SOCKETS = 64;

interface Outgoing {
  readonly message: Message;
  /** The topic frame, if there is one. */
  readonly prefix: readonly string[];
}

export const sink = batchSink<Config, Client, Outgoing>({
  capabilities: (config) => ({
    confirms: config.socket_type === "req",
    replies: config.socket_type === "req",
    ordered: !hasSocketPool(config),
  }),
  async open(context) {
    const writer = new SocketWriter(context);
    await writer.open();
    const slowStep = context.config.socket_type === "req" ? context.slowStep(1) : undefined;
    return Object.assign(hasSocketPool(context.config) ? socketPool(writer, context) : writer, { slowStep });
  },
});

/** Only one socket can bind an address. */
function hasSocketPool({ socket_type, bind }: Config): boolean {
  return socket_type === "req" && !bind;
}

/** A REQ socket has one request in flight, so each concurrent request gets a socket of its own. */
function socketPool(first: SocketWriter, context: Context): Writer<Outgoing> {
  const writers = [first];
  const idle = [first];
  const released = new Notifier(context.clock);
  let isClosed = false;
  const isAvailable = (): boolean => isClosed || idle.length > 0 || writers.length < MAX_REQUEST_SOCKETS;

  return {
    capacity: first.capacity,
    limits: first.limits,
    toRecord: (batch, index) => first.toRecord(batch, index),
    details: () => first.details(),

    async write(records, signal) {
      while (!isAvailable()) {
        await released.until(isAvailable, signal);
        signal.throwIfAborted();
      }
      if (isClosed) throw errors.CLOSED({ target: context.target });

      const writer = idle.pop() ?? new SocketWriter(context);
      if (!writers.includes(writer)) writers.push(writer);
      try {
        return await writer.write(records, signal);
      } finally {
        idle.push(writer);
        released.notify();
      }
    },

    async close() {
      isClosed = true;
      released.notify();
      await Promise.all(writers.map((writer) => writer.close()));
    },
  };
}

/**
 * Writes to one socket at a time. `flush` and a failed request close the socket, and the next write opens another, after
 * `flushed` has settled. `hasSent` and `subscriptions` describe the current socket.
 */
class SocketWriter implements Writer<Outgoing> {
  readonly capacity: number;
  readonly limits: Writer<Outgoing>["limits"];
  private readonly context: Context;
  private readonly type: ReturnType<typeof socketTypeOf>;
  private readonly topic: Destination | undefined;
  private readonly omitted: OmittedMetadata;
  /** Undefined after `flush` or a failed request, until the next write. */
  private socket: Socket | undefined;
  private flushed = Promise.resolve();
  private writing = false;
  private blocked = false;
  private closed = false;
  private hasSent = false;
  private subscriptions = 0;

  constructor(context: Context) {
    const { config } = context;
    this.context = context;
    this.capacity = config.internal_buffer_size;
    this.type = socketTypeOf(config, "output");
    if (this.type === "req") this.limits = { messages: 1 };
    this.omitted = new OmittedMetadata(context);
    if (this.type === "pub" && (config.topic || config.format === "raw_framed"))
      this.topic = new Destination(config.topic ?? "", context, () => undefined);
  }

  async open(): Promise<Socket> {
    const { client, config, log, target } = this.context;
    const options = {
      // Otherwise libzmq queues messages for a peer that may never connect, and their source would be acked.
      immediate: true,
      sendHighWaterMark: config.internal_buffer_size,
      sendTimeout: SLICE_MS,
      linger: config.linger_ms + LINGER_MARGIN_MS,
    };
    let socket: Socket;
    if (this.type === "push") socket = new client.Push(options);
    else if (this.type === "req") socket = new client.Request({ ...options, receiveTimeout: SLICE_MS, linger: 0 });
    // XPUB is a PUB socket that reports subscriptions.
    else socket = new client.XPublisher({ ...options, noDrop: true });
    this.hasSent = false;
    this.subscriptions = 0;
    if (this.type === "push") {
      socket.events.on("disconnect", () => {
        if (this.hasSent && this.socket === socket)
          log.warn(`a peer of ${target} disconnected; messages in transit to it are lost`);
      });
    }
    await attach(socket, config);
    if (socket instanceof client.XPublisher) void this.countSubscriptions(socket).catch(() => {});
    if (this.closed) socket.close();
    return (this.socket = socket);
  }

  toRecord(batch: MessageBatch, index: number): Outgoing {
    if (this.context.config.format === "raw")
      this.omitted.reportAll(batch.metadata(index), "format: raw sends only payloads");
    return { message: batch.at(index), prefix: this.topic ? [this.topic.resolve(batch, index)] : [] };
  }

  groupBy({ prefix }: Outgoing): string {
    return this.context.config.format === "json" ? (prefix[0] ?? "") : "";
  }

  async write(records: readonly Outgoing[], signal: AbortSignal): Promise<Outcome[] | undefined> {
    const { format } = this.context.config;
    const outcomes: Outcome[] = [];
    this.writing = true;
    try {
      await this.flushed;
      const socket = this.socket ?? (await this.open());
      const hasLostSubscribers = this.context.drain !== undefined && this.subscriptions === 0;
      if (this.type === "pub" && (!this.hasSent || hasLostSubscribers)) await this.waitForSubscribers(signal);
      if (format === "json" && this.type !== "req") {
        await this.send(socket, [...records[0]!.prefix, toJsonArray(records.map(({ message }) => message))], signal);
        return undefined;
      }
      for (const { message, prefix } of records) {
        const frames = [...prefix, ...toFrames(message, format)];
        if (this.type === "req") outcomes.push(await this.request(socket as Request, frames, signal));
        else outcomes.push((await this.send(socket, frames, signal)) ?? ACCEPTED);
      }
      return outcomes;
    } catch (error) {
      if (outcomes.length === 0) throw error;
      return records.map((_, i) => outcomes[i] ?? failed(error));
    } finally {
      this.writing = this.blocked = false;
    }
  }

  /** libzmq reports that its queue is empty only by destroying a closed socket, so flushing closes the socket. */
  flush(): Promise<void> {
    const { socket, context } = this;
    if (!socket || this.writing || !this.hasSent || this.type === "req") return this.flushed;
    this.socket = undefined;
    const destroyed = destroy(socket);
    const reason = `up to ${this.capacity} ZeroMQ messages per peer were still queued and may be lost`;
    return (this.flushed = withTimeout(context.clock, context.config.linger_ms, destroyed, () => this.timeout(reason)));
  }

  async close(): Promise<void> {
    this.closed = true;
    if (this.socket) await destroy(this.socket);
  }

  details(): Record<string, unknown> {
    return { socket_type: this.type, send_pending: this.blocked };
  }

  private async send(socket: Socket, frames: Frame[], signal: AbortSignal, deadline?: number): Promise<undefined> {
    const { clock, config, drain } = this.context;
    for (;;) {
      signal.throwIfAborted();
      try {
        await socket.send(frames);
        this.hasSent = true;
        this.blocked = false;
        return;
      } catch (error) {
        if (!wouldBlock(error)) throw error;
      }
      this.blocked = true;
      deadline ??= drain ? clock.monotonic() + config.linger_ms : Infinity;
      if (clock.monotonic() >= deadline) throw this.timeout("no peer accepted the message");
      await sleep(clock, RETRY_MS, signal);
    }
  }

  /** Sends one message per request, because the replies to several could not be matched to them reliably. */
  private async request(socket: Request, frames: Frame[], signal: AbortSignal): Promise<Outcome> {
    const { clock, config, target } = this.context;
    const deadline = clock.monotonic() + config.request_timeout_ms;
    let response: Buffer[] | undefined;
    try {
      await this.send(socket, frames, signal, deadline);
      while (!response) {
        signal.throwIfAborted();
        if (clock.monotonic() >= deadline) {
          // A connection error would close the sockets of the other requests too.
          const options = { hint: "start the peer, or raise request_timeout_ms", outage: "overloaded" } as const;
          throw errors.REQUEST_TIMEOUT({ target, reason: "the request was not answered" }, options);
        }
        response = await socket.receive().catch((error: unknown) => {
          if (!wouldBlock(error)) throw error;
          return undefined;
        });
      }
    } catch (error) {
      // A REQ socket cannot send again before it has received the reply.
      this.socket = undefined;
      if (!socket.closed) await destroy(socket);
      throw error;
    }
    const replies = response.length === 1 ? fromJson(response[0]!, true) : undefined;
    if (!replies || replies.length > 1)
      throw errors.UNAVAILABLE({ target, reason: "the reply is not a JSON array of at most one message" });
    return replies[0] ? replied(replies[0]) : ACCEPTED;
  }

  /** A publisher discards messages until subscriptions have arrived, which would lose the start of every run. */
  private async waitForSubscribers(signal: AbortSignal): Promise<void> {
    const { clock, config, drain, log, target } = this.context;
    const deadline = clock.monotonic() + config.linger_ms;
    do await sleep(clock, JOIN_MS, signal);
    while (drain && this.subscriptions === 0 && !signal.aborted && !this.closed && clock.monotonic() < deadline);
    if (this.subscriptions > 0) return;
    if (drain) throw this.timeout("there is no subscriber");
    log.warn(`${target} has no subscriber; messages are discarded until one connects`);
  }

  private async countSubscriptions(socket: XPublisher): Promise<void> {
    for await (const [frame] of socket) this.subscriptions += frame?.[0] === 1 ? 1 : -1;
  }

  private timeout(reason: string): MqbError {
    const option = this.type === "req" ? "request_timeout_ms" : "linger_ms";
    return errors.TIMEOUT({ target: this.context.target, reason }, { hint: `start the peer, or raise ${option}` });
  }
}
