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
import { bestEffort } from "../async.ts";
import { errors } from "../errors.ts";

const RETRY_INTERVAL_MS = 1_000;
/** How long a new connection waits for the lost one to close. */
const CLOSE_WAIT_MS = 2_000;

export interface ReconnectingPublisherOptions {
  /** Opens the underlying publisher. */
  readonly open: () => Promise<Publisher>;
  /** Config path of the endpoint, for errors and logs. */
  readonly path: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** After a failed attempt to open the publisher, sends reject with its error for this long. Default: 1000. */
  readonly retryIntervalMs?: number;
}

interface Connection {
  readonly publisher: Publisher;
  inFlight: number;
  lost: boolean;
  /** Whether it was healthy when it opened or finished its latest send. */
  wasHealthy: boolean;
}

/**
 * Reopens a publisher on the next `send` after a connection error, or after it has lost its connection while idle. It
 * never repeats a send. Use it for endpoints whose errors do not reach a route, which would otherwise reconnect them.
 * While reopening fails, `send` rejects with that error.
 */
export class ReconnectingPublisher implements Publisher {
  private readonly options: ReconnectingPublisherOptions;
  private connection: Connection | undefined;
  private opening: Promise<Connection> | undefined;
  private lastFailure: { readonly error: unknown; readonly at: number } | undefined;
  /** Resolves when the lost connections that have no more sends are closed. */
  private released: Promise<void> | undefined;
  private closed = false;

  /** Without `initial`, the first `send` opens the publisher. */
  constructor(options: ReconnectingPublisherOptions, initial?: Publisher) {
    this.options = options;
    if (initial) this.connection = connectionOf(initial);
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const previous = this.connection;
    if (previous && wasLostWhileIdle(previous)) {
      this.markLost(previous);
      this.release(previous);
    }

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
      if (connection.inFlight === 0) connection.wasHealthy = isHealthy(connection.publisher);
      this.release(connection);
    }
  }

  async flush(): Promise<void> {
    await this.connection?.publisher.flush?.();
  }

  async close(): Promise<void> {
    this.closed = true;
    await this.opening?.catch(() => {});
    await Promise.all([this.connection?.publisher.close(), this.released]);
  }

  status(): EndpointStatus {
    if (this.connection) return this.connection.publisher.status?.() ?? { healthy: true, target: "" };
    const error = this.lastFailure ? describeError(this.lastFailure.error) : "not connected";
    return { healthy: false, target: this.options.path, error };
  }

  private reopen(): Promise<Connection> {
    const { clock, path, log, retryIntervalMs = RETRY_INTERVAL_MS } = this.options;
    if (this.closed) return Promise.reject(errors.CLOSED({ target: path }));
    if (this.lastFailure && clock.monotonic() - this.lastFailure.at < retryIntervalMs)
      return Promise.reject(this.lastFailure.error);
    this.opening ??= this.openAfterRelease().then(
      (publisher) => {
        this.opening = undefined;
        this.lastFailure = undefined;
        this.connection = connectionOf(publisher);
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

  /** The lost connection may hold something that the new one needs, such as the lock of a file. */
  private async openAfterRelease(): Promise<Publisher> {
    if (this.released) await bestEffort(this.options.clock, CLOSE_WAIT_MS, () => this.released);
    return await this.options.open();
  }

  private markLost(connection: Connection): void {
    connection.lost = true;
    if (this.connection === connection) this.connection = undefined;
  }

  /** Closes a lost connection after its last `send` settles. */
  private release(connection: Connection): void {
    if (!connection.lost || connection.inFlight > 0) return;

    const closing = connection.publisher.close().catch((error: unknown) => {
      const { log, path } = this.options;
      log.debug(`${path} could not be closed: ${describeError(error)}`);
    });
    this.released = this.released?.then(() => closing) ?? closing;
  }
}

function connectionOf(publisher: Publisher): Connection {
  return { publisher, inFlight: 0, lost: false, wasHealthy: isHealthy(publisher) };
}

function isHealthy(publisher: Publisher): boolean {
  return publisher.status?.().healthy ?? true;
}

/**
 * A publisher that becomes unhealthy between two sends has lost its connection. One that a send left unhealthy has another
 * problem, such as a locked table, and would otherwise be reopened for each send. One with `pending` messages is still
 * retrying those that it has accepted, and closing it would lose them.
 */
function wasLostWhileIdle({ publisher, inFlight, wasHealthy }: Connection): boolean {
  if (inFlight > 0 || !wasHealthy) return false;

  const status = publisher.status?.();
  return status?.healthy === false && !status.pending;
}

function isConnectionError(error: unknown): boolean {
  return kindOf(error, "retryable") === "connection" && !isNotAttempted(error);
}
