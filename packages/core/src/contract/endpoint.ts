import { EMPTY_BATCH, type MessageBatch } from "../message/batch.ts";
import type { Metadata } from "../message/message.ts";
import type { Disposition, Outcome } from "./disposition.ts";
import type { TableDescription } from "./table.ts";

/** A received batch and the function that settles it. An empty batch is valid and has no special meaning. */
export interface Delivery {
  readonly batch: MessageBatch;
  /**
   * Acks or nacks the messages and resolves when the source has recorded the result.
   *
   * The route calls it at most once, in order of receipt if the source declares `orderedCommit`. Later deliveries are
   * still committed after a nack, so a cumulative position must not advance past the nacked message. Deliveries
   * abandoned at shutdown or after a failed commit are not committed; `close` must requeue them.
   * @param dispositions One per message, by index. `undefined` acks all.
   * @throws If the result was not recorded. The route reconnects and the source redelivers.
   */
  commit(dispositions?: readonly Disposition[]): Promise<void>;
  /**
   * Settles the finished messages while others of the batch are slow or being retried. Without it, they wait for `commit`.
   *
   * Each call repeats the entries of the earlier ones, and so does the `commit` that follows. Calls for one delivery do not
   * overlap, but they do not wait for earlier deliveries: a cumulative position must not pass an unsettled message. The source
   * may leave any entry to `commit`. A wrapper with its own `commit` wraps this member too, or omits it.
   * @param dispositions One per message, by index; `undefined` if it is not finished. Only a `listener` gets nacks.
   * @throws Like `commit`.
   */
  commitPart?: ((dispositions: readonly (Disposition | undefined)[]) => Promise<void>) | undefined;
}

/** What `receive` returns if it has no messages, as after an abort. */
export const EMPTY_DELIVERY: Delivery = { batch: EMPTY_BATCH, commit: async () => {} };

/** An open source. */
export interface Consumer extends AdvancedConsumer {
  /**
   * Waits for one message, then returns up to `max` without further waiting. Calls never overlap.
   *
   * When `signal` aborts, resolve with the available messages (possibly none) or reject with the signal's reason within
   * one second. Messages that were already fetched must be returned or requeued.
   * @throws `endOfInput()` when a bounded source is drained; a `connection` error to be reopened; a `permanent` or
   *   `config` error to fail the route; an `end` error if the source has finished permanently. Other errors count as
   *   `connection`.
   */
  receive(max: number, signal: AbortSignal): Promise<Delivery>;
  /**
   * Unsubscribes, after which `receive` returns what has already arrived and then throws `endOfInput()`. It lets a drain
   * end at its backlog while producers continue, and a route that stops deliver the messages that the source cannot
   * redeliver after a restart. Deliveries are still committed afterward.
   */
  stopReceiving?(): Promise<void>;
  /**
   * For a source that declares `replies`: whether a reply to the message with this metadata would reach its sender. A failure
   * of such a message may be settled with an error reply. Default: it has `reply_to`. A listener's messages are all requests.
   */
  isRequest?: ((metadata: Metadata) => boolean) | undefined;
  /** Releases resources, unblocks a pending `receive` and requeues unacked messages. Idempotent. */
  close(): Promise<void>;
  status?(): EndpointStatus;
}

/**
 * The members of a source that reads tables, so that a sink can create matching ones. Other sources can ignore them.
 */
export interface AdvancedConsumer {
  /**
   * Describes the current columns of the tables that this source reads, or only of `table`. Sinks reach it through
   * `TableContext.describeInput`, and call it again when they see a new field. It may overlap `receive`.
   * @param table A name as in `mqb.change.table`. A source with a single table ignores it.
   * @returns An empty array if the table is unknown.
   */
  describe?(table?: string): Promise<readonly TableDescription[]>;
}

/** An open sink. */
export interface Publisher {
  /**
   * Writes a batch and resolves when the sink has accepted it. Calls overlap only if the sink declares `ordered:
   * false`. When `signal` aborts, settle promptly and report unconfirmed messages as failed.
   * @returns One outcome per message, by index, or `undefined` if all were accepted.
   * @throws To fail the whole batch. An error without a kind counts as `retryable`.
   */
  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined>;
  /**
   * Writes buffered messages. Called before `close` in an orderly shutdown, where a rejection fails the route, and
   * while sends are pending if no further batch will arrive.
   */
  flush?(): Promise<void>;
  /** Idempotent. */
  close(): Promise<void>;
  status?(): EndpointStatus;
}

/** The state of one table of a mirror. */
export interface TableStatus {
  readonly name: string;
  readonly state: "waiting" | "copying" | "streaming";
  /** While it is copied: the rows that the sink has accepted. */
  readonly copiedRows?: number | undefined;
  /** Until it is copied: the size according to the server's statistics, if there are any. */
  readonly estimatedRows?: number | undefined;
  /** Why it is copied again. */
  readonly reason?: string | undefined;
}

/** The status of an endpoint. It is shown to operators and must not contain secrets. */
export interface EndpointStatus {
  readonly healthy: boolean;
  /** Topic, table, path, URL without credentials. */
  readonly target: string;
  /** Lag, backlog or depth in messages, when known. */
  readonly pending?: number;
  readonly capacity?: number;
  /** Read progress of a source with a known size. Both values use the same unit, such as bytes or rows. */
  readonly progress?: { readonly position: number; readonly total: number };
  readonly tables?: readonly TableStatus[];
  readonly error?: string;
  readonly details?: Readonly<Record<string, unknown>>;
}
