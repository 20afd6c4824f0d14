import {
  type Clock,
  describeError,
  type EndpointStatus,
  findMqbError,
  isNotAttempted,
  kindOf,
  type Logger,
  type MessageBatch,
  type Outcome,
  type Publisher,
} from "@mqb/core/plugin";
import { errors } from "./errors.ts";

/** Minimum time between failed attempts to open the publisher. */
const RETRY_INTERVAL_MS = 1_000;

export interface ReconnectingPublisherOptions {
  /** Opens the underlying publisher. */
  readonly open: () => Promise<Publisher>;
  /** Config path of the endpoint, for errors and logs. */
  readonly path: string;
  readonly clock: Clock;
  readonly log: Logger;
}

interface Connection {
  readonly publisher: Publisher;
  inFlight: number;
  lost: boolean;
}

/**
 * Reopens a publisher on the next `send` after a connection error. Use it for nested endpoints whose errors do not
 * reach the route, which therefore never reconnects them. While reopening fails, `send` rejects with that error.
 */
export class ReconnectingPublisher implements Publisher {
  private readonly options: ReconnectingPublisherOptions;
  private connection: Connection | undefined;
  private opening: Promise<Connection> | undefined;
  private lastFailure: { readonly error: unknown; readonly at: number } | undefined;
  private closed = false;

  /** Without `initial`, the first `send` opens the publisher. */
  constructor(options: ReconnectingPublisherOptions, initial?: Publisher) {
    this.options = options;
    if (initial) this.connection = { publisher: initial, inFlight: 0, lost: false };
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const connection = this.connection ?? (await this.reopen());
    connection.inFlight++;
    try {
      const outcomes = await connection.publisher.send(batch, signal);
      if (outcomes?.some((one) => one.type === "failed" && isConnectionError(one.error))) this.markLost(connection);
      return outcomes;
    } catch (error) {
      if (isConnectionError(error)) this.markLost(connection);
      throw error;
    } finally {
      connection.inFlight--;
      this.release(connection);
    }
  }

  async flush(): Promise<void> {
    await this.connection?.publisher.flush?.();
  }

  async close(): Promise<void> {
    this.closed = true;
    await this.opening?.catch(() => {});
    await this.connection?.publisher.close();
  }

  status(): EndpointStatus {
    if (this.connection) return this.connection.publisher.status?.() ?? { healthy: true, target: "" };
    const error = this.lastFailure ? describeError(this.lastFailure.error) : "not connected";
    return { healthy: false, target: this.options.path, error };
  }

  private reopen(): Promise<Connection> {
    const { clock, path, log } = this.options;
    if (this.closed) return Promise.reject(errors.CLOSED({ target: path }));
    if (this.lastFailure && clock.monotonic() - this.lastFailure.at < RETRY_INTERVAL_MS)
      return Promise.reject(this.lastFailure.error);
    this.opening ??= this.options.open().then(
      (publisher) => {
        this.opening = undefined;
        this.lastFailure = undefined;
        this.connection = { publisher, inFlight: 0, lost: false };
        return this.connection;
      },
      (error: unknown) => {
        this.opening = undefined;
        if (!this.lastFailure) {
          const hint = findMqbError(error, (link) => link.hint !== undefined)?.hint;
          log.warn(`${path} cannot be opened: ${describeError(error)}`, hint === undefined ? undefined : { hint });
        }
        this.lastFailure = { error, at: clock.monotonic() };
        throw error;
      },
    );
    return this.opening;
  }

  private markLost(connection: Connection): void {
    connection.lost = true;
    if (this.connection === connection) this.connection = undefined;
  }

  /** Closes a lost connection after its last `send` settles. */
  private release(connection: Connection): void {
    if (!connection.lost || connection.inFlight > 0) return;
    connection.publisher.close().catch((error: unknown) => {
      const { log, path } = this.options;
      log.debug(`${path} could not be closed: ${describeError(error)}`);
    });
  }
}

function isConnectionError(error: unknown): boolean {
  return kindOf(error, "retryable") === "connection" && !isNotAttempted(error);
}
