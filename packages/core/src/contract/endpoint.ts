import type { MessageBatch } from "../message/batch.ts";
import type { Disposition, Outcome } from "./disposition.ts";

/** A received batch and the one call that settles it. */
export interface Delivery {
  readonly batch: MessageBatch;
  /**
   * Settles the batch: `undefined` = every message acked, else one disposition per message, by position. The route
   * calls it exactly once, also for an empty batch, in the order of receipt where the consumer `orderedCommit`. Younger
   * deliveries that were in flight are committed behind a nack too: a cumulative position must stay before it. It
   * does not call it for what was cut off by a stop, and where commits are in order not behind one that failed: that is
   * the source's again when the consumer is closed.
   * Resolves when the source has taken it. Throws when it could not be taken: the route reconnects and the source
   * delivers again.
   */
  commit(dispositions?: readonly Disposition[]): Promise<void>;
}

/** The opened source side of an endpoint. */
export interface Consumer {
  /**
   * Waits for the first message, then takes what is there without waiting, at most `max`. An empty batch means
   * "nothing for now", and for a draining route the end. Never called again before it has settled. When `signal` aborts
   * it stops waiting and resolves with an empty batch or rejects with the signal's reason; messages taken already are
   * delivered or returned to the source, never lost. After a second the route no longer waits for it and closes.
   * Throws `connection` errors to be reopened, `permanent` or `config` ones to end the route as failed, `end` when the
   * source is finished for good. Any other error counts as `connection`.
   */
  receive(max: number, signal: AbortSignal): Promise<Delivery>;
  /** Idempotent. Wakes a blocked `receive`; messages that are not acked return to the source. */
  close(): Promise<void>;
  status?(): EndpointStatus;
}

/** The opened sink side of an endpoint. */
export interface Publisher {
  /**
   * Resolves when the sink has accepted. `undefined` = every message accepted, none replied; else one outcome per
   * message, by position. Throws only when it cannot say which message failed. May be called again before an earlier
   * call has settled, unless the endpoint asks for ordered publishing. When `signal` aborts, the route has given up
   * waiting (grace period over): stop soon, report what is not accepted as failed.
   */
  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined>;
  /**
   * Writes what is held back; then everything accepted so far is as durable as the configuration asks for. Called before
   * close at every orderly end, where a failure fails the route; and, while sends are pending, when nothing more comes
   * (the source is drained, the route stops), so that none waits for company.
   */
  flush?(): Promise<void>;
  /** Idempotent. */
  close(): Promise<void>;
  status?(): EndpointStatus;
}

/** The state of one side of a route, for status pages and `mqb status`. Holds no secret: the target is redacted. */
export interface EndpointStatus {
  readonly healthy: boolean;
  /** Topic, table, path, URL without credentials. */
  readonly target: string;
  /** Lag, backlog or depth in messages, when known. */
  readonly pending?: number;
  readonly capacity?: number;
  /** How far a source that knows its size has read, in one unit for both (bytes, rows). For progress; asked for rarely. */
  readonly progress?: { readonly position: number; readonly total: number };
  readonly error?: string;
  readonly details?: Readonly<Record<string, unknown>>;
}
