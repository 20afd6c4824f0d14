import { setMaxListeners } from "node:events";
import type { Bridge } from "@mqb/core";
import {
  batchOf,
  type EndpointConfig,
  type EndpointStatus,
  failed,
  kindOf,
  type Message,
  type Outcome,
  systemClock,
  type UriConfig,
  within,
} from "@mqb/core/plugin";
import { findReceivedError } from "@mqb/core/unstable";
import { type Body, toMessage } from "./body.ts";
import { errors } from "./errors.ts";
import { type OpenSink, SenderConnection } from "./sender-connection.ts";

const DEFAULT_GRACE_MS = 5000;
const MAX_TIMER_MS = 2 ** 31 - 1;
/** How long `unreachable: "keep"` waits for the first connection. */
const STARTUP_WAIT_MS = 5000;

export interface SenderOptions {
  /**
   * If the target is unreachable, `fail` (default) makes `openSender` reject. With `keep` it resolves within 5 seconds, and each
   * send tries to connect. Configuration errors always reject.
   */
  readonly unreachable?: "fail" | "keep";
}

export interface SendOptions {
  /** Aborts the send; messages that are not accepted by then fail. */
  readonly signal?: AbortSignal;
}

/**
 * Opens a sink, including its middlewares, for sending from application code. `{ ref: name }` opens a registered
 * endpoint.
 */
export async function openSender(
  bridge: Pick<Bridge, "openPublisher">,
  endpoint: EndpointConfig<"output"> | UriConfig,
  { unreachable = "fail" }: SenderOptions = {},
): Promise<Sender> {
  const sender = new Sender((signal) => bridge.openPublisher(endpoint, { signal }));
  if (unreachable !== "keep") {
    await sender.open();
    return sender;
  }

  try {
    await within(systemClock, STARTUP_WAIT_MS, sender.open());
  } catch (error) {
    const kind = kindOf(error, "connection");
    if (kind !== "connection" && kind !== "retryable") throw error;
  }
  return sender;
}

/** An open sink. Calls may overlap. After a connection error, the next call reconnects. */
export class Sender {
  private readonly openSink: OpenSink;
  private current: SenderConnection | undefined;
  /** The connections that take no new sends, each with a promise that resolves when it has closed. */
  private readonly retired = new Map<SenderConnection, Promise<void>>();
  /** Why a retired connection could not be flushed. The next `flush` or `close` reports it. */
  private unreported: { readonly error: unknown } | undefined;
  private closing: Promise<void> | undefined;
  /** The monotonic time at which the target last completed a send. */
  private progressAt = -Infinity;

  /** Use `openSender`. */
  constructor(openSink: OpenSink) {
    this.openSink = openSink;
  }

  /** Sends one message. Rejects if the sink does not accept it. */
  async send(body: Body, options?: SendOptions): Promise<void> {
    const [outcome] = await this.sendBatch([body], options);
    if (outcome!.type === "failed") throw outcome!.error;
  }

  /** Sends a batch and returns one outcome per message. Rejects only if the sink cannot be opened. */
  async sendBatch(bodies: readonly Body[], { signal }: SendOptions = {}): Promise<readonly Outcome[]> {
    const batch = batchOf(bodies.map((body) => toMessage(body, "the caller")));
    if (batch.length === 0) return [];

    // Applications pass one signal to many concurrent calls. Each call removes its listener, so that is not a leak.
    if (signal) setMaxListeners(0, signal);

    const connection = this.connection();
    try {
      const outcomes = await connection.send(batch, signal);
      if (outcomes?.some((outcome) => outcome.type === "failed" && isConnectionError(outcome.error)))
        this.retire(connection);
      return outcomes ?? bodies.map(() => ({ type: "accepted" }));
    } catch (error) {
      if (!connection.sink) throw error;
      if (isConnectionError(error)) this.retire(connection);
      return bodies.map(() => failed(error));
    }
  }

  /**
   * Sends a message and returns its reply. Calls may overlap.
   * @throws A `ReplyError` for an error reply, and another error if the message fails or is accepted without a reply.
   */
  async request(body: Body, options?: SendOptions): Promise<Message> {
    const message = toMessage(body, "the caller");
    const [outcome] = await this.sendBatch([message], options);
    if (outcome!.type === "replied") return outcome!.message;

    const error = outcome && "error" in outcome ? outcome.error : undefined;
    throw findReceivedError(error) ?? error ?? errors.NO_REPLY({ id: message.id });
  }

  /** Resolves when all accepted messages are as durable as the endpoint supports. */
  async flush(): Promise<void> {
    await this.current?.flush();
    await this.awaitRetired();
  }

  /** The sink's status; undefined if it is not open or reports none. */
  async status(): Promise<EndpointStatus | undefined> {
    return this.current?.sink?.status?.();
  }

  /**
   * Rejects new calls, waits for the pending sends and requests, then flushes and closes the sink. Calling it again returns
   * the same promise.
   * @param options By default, it waits until no call has completed for 5 seconds. `graceMs` limits the total wait instead.
   * Calls that are still pending then fail with `MQB_BRIDGE_ABANDONED`. Flushing and closing get at least 2 more seconds each.
   * @throws If messages that the sink has accepted may not be durable.
   */
  close(options: { readonly graceMs?: number } = {}): Promise<void> {
    this.closing ??= this.shutDown(options.graceMs);
    return this.closing;
  }

  /** Opens the sink unless it is open. */
  async open(): Promise<void> {
    await this.connection().opened;
  }

  private connection(): SenderConnection {
    if (this.closing) throw errors.CLOSED({ what: "sender" });
    if (this.current) return this.current;

    const open: OpenSink = async (signal) => {
      // New sends must not overtake those that are still queued for an ordered sink.
      for (const [{ sink }, closed] of this.retired) if (sink?.ordered) await closed;
      signal.throwIfAborted();
      return await this.openSink(signal);
    };
    const connection = new SenderConnection(open, () => {
      this.progressAt = systemClock.monotonic();
    });
    connection.opened.catch(() => this.retire(connection));
    this.current = connection;
    return connection;
  }

  /** Closes a connection in the background, after each of its other sends has got its own outcome. */
  private retire(connection: SenderConnection, deadline = this.startGrace()): void {
    if (this.current !== connection) return;
    this.current = undefined;

    const closed = connection
      .close(deadline)
      .catch((error: unknown) => {
        this.unreported ??= { error };
      })
      .finally(() => this.retired.delete(connection));
    this.retired.set(connection, closed);
  }

  /** Returns a function for the monotonic time at which the grace period ends. Progress restarts only the default period. */
  private startGrace(graceMs?: number): () => number {
    const startedAt = systemClock.monotonic();
    if (typeof graceMs === "number") return () => startedAt + Math.min(graceMs, MAX_TIMER_MS);
    return () => Math.max(startedAt, this.progressAt) + DEFAULT_GRACE_MS;
  }

  private async shutDown(graceMs: number | undefined): Promise<void> {
    const deadline = this.startGrace(graceMs);
    if (this.current) this.retire(this.current, deadline);

    const closed = Promise.all(this.retired.values());
    do {
      const remainingMs = Math.max(0, Math.floor(deadline() - systemClock.monotonic()));
      if (await within(systemClock, remainingMs, closed)) break;
    } while (deadline() - systemClock.monotonic() >= 1);

    for (const connection of this.retired.keys())
      connection.abandon(errors.ABANDONED({ ms: graceMs ?? DEFAULT_GRACE_MS }));
    await this.awaitRetired();
  }

  private async awaitRetired(): Promise<void> {
    await Promise.all(this.retired.values());

    const { unreported } = this;
    if (!this.closing) this.unreported = undefined;
    if (unreported) throw unreported.error;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

function isConnectionError(error: unknown): boolean {
  return kindOf(error, "retryable") === "connection";
}
