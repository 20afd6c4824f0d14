import type { Bridge } from "@mqb/core";
import {
  batchOf,
  type EndpointConfig,
  type EndpointStatus,
  failed,
  kindOf,
  type Message,
  type Outcome,
  type Publisher,
  type UriConfig,
} from "@mqb/core/plugin";
import { type Body, toMessage } from "./body.ts";
import { errors } from "./errors.ts";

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
): Promise<Sender> {
  const sender = new Sender(() => bridge.openPublisher(endpoint));
  await sender.open();
  return sender;
}

/** An open sink. After a connection error, the next call reconnects. */
export class Sender {
  private readonly connect: () => Promise<Publisher>;
  private current: Promise<Publisher> | undefined;
  private closed = false;

  /** Use `openSender`. */
  constructor(connect: () => Promise<Publisher>) {
    this.connect = connect;
  }

  /** Sends one message. Rejects if the sink does not accept it. */
  async send(body: Body, options?: SendOptions): Promise<void> {
    const [outcome] = await this.sendBatch([body], options);
    if (outcome!.type === "failed") throw outcome!.error;
  }

  /** Sends a batch and returns one outcome per message. Rejects only if the sink cannot be opened. */
  async sendBatch(bodies: readonly Body[], { signal = NEVER }: SendOptions = {}): Promise<readonly Outcome[]> {
    const batch = batchOf(bodies.map((body) => toMessage(body, "the caller")));
    if (batch.length === 0) return [];
    const connection = this.open();
    const publisher = await connection;
    try {
      const outcomes = await publisher.send(batch, signal);
      if (outcomes?.some((outcome) => outcome.type === "failed" && isConnectionError(outcome.error)))
        this.disconnect(connection, publisher);
      return outcomes ?? bodies.map(() => ({ type: "accepted" }));
    } catch (error) {
      if (isConnectionError(error)) this.disconnect(connection, publisher);
      return bodies.map(() => failed(error));
    }
  }

  /** Sends a message and returns its reply. Rejects if it fails or is accepted without a reply. */
  async request(body: Body, options?: SendOptions): Promise<Message> {
    const message = toMessage(body, "the caller");
    const [outcome] = await this.sendBatch([message], options);
    if (outcome!.type === "replied") return outcome!.message;
    throw outcome!.type === "failed" ? outcome!.error : errors.NO_REPLY({ id: message.id });
  }

  /** Resolves when all accepted messages are as durable as the endpoint supports. */
  async flush(): Promise<void> {
    await (await this.current)?.flush?.();
  }

  /** The sink's status; undefined if it is not open or reports none. */
  async status(): Promise<EndpointStatus | undefined> {
    return (await this.current?.catch(() => undefined))?.status?.();
  }

  /** Flushes buffered messages and closes the sink. Idempotent. */
  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    const publisher = await this.current?.catch(() => undefined);
    try {
      await publisher?.flush?.();
    } finally {
      await publisher?.close();
    }
  }

  /** Opens the sink unless it is open. */
  open(): Promise<Publisher> {
    if (this.closed) return Promise.reject(errors.CLOSED({ what: "sender" }));
    if (this.current) return this.current;
    const opening = this.connect();
    this.current = opening;
    opening.catch(() => {
      if (this.current === opening) this.current = undefined;
    });
    return opening;
  }

  private disconnect(connection: Promise<Publisher>, publisher: Publisher): void {
    if (this.current !== connection) return;
    this.current = undefined;
    publisher.close().catch(() => {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

const NEVER = new AbortController().signal;

function isConnectionError(error: unknown): boolean {
  return kindOf(error, "retryable") === "connection";
}
