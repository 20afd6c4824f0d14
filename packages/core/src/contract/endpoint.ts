import { EMPTY_BATCH, type MessageBatch } from "../message/batch.ts";
import type { Metadata } from "../message/message.ts";
import type { Disposition, Outcome } from "./disposition.ts";
import type { TableDescription } from "./table.ts";
import type { Waiting } from "./retry.ts";

/** A received batch and the function that settles it. An empty batch is valid and has no special meaning. */
export interface Delivery {
  /** The received messages. They must not change until the delivery is committed. */
  readonly batch: MessageBatch;
  /**
   * Acks or nacks the messages, and resolves when the source has recorded the result.
   *
   * The route calls it at most once, after the sink has finished the batch. If the source declares `orderedCommit`,
   * deliveries are committed in the order of receipt. Later deliveries are still committed after a nack, so a
   * cumulative position must not advance past the nacked message.
   *
   * A delivery that is abandoned at shutdown or after a failed commit is never committed. `Consumer.close` must requeue
   * it.
   * @param dispositions One per message, by index. `undefined` acks all.
   * @throws If the result was not recorded. The route reconnects and the source redelivers.
   */
  commit(dispositions?: readonly Disposition[]): Promise<void>;
  /**
   * Settles the finished messages of a batch early. The route calls it while other messages of the batch are slow or
   * being retried. Without it, the finished ones wait for `commit`.
   *
   * Each call repeats the entries of the earlier calls, and so does the `commit` that follows, so the source may leave
   * any entry to `commit`. Calls for one delivery do not overlap. They do not wait for earlier deliveries, so a
   * cumulative position must not advance past an unsettled message.
   *
   * A middleware that wraps `commit` must wrap this member too, or omit it.
   * @param dispositions One per message, by index; `undefined` if it is not finished. Only a `listener` gets nacks.
   * @throws Like `commit`.
   */
  commitPart?: ((dispositions: readonly (Disposition | undefined)[]) => Promise<void>) | undefined;
}

/** What `receive` returns if it has no messages, as after an abort. */
export const EMPTY_DELIVERY: Delivery = { batch: EMPTY_BATCH, commit: async () => {} };

/** An open source. It serves one connection of a route: after a reconnect, the route uses a new one. */
export interface Consumer extends AdvancedConsumer {
  /**
   * Waits for one message, then returns up to `max` messages without further waiting. The route calls it whenever it
   * has capacity, also while earlier deliveries are uncommitted. Calls never overlap.
   *
   * When `signal` aborts, resolve with the available messages (possibly none) or reject with the signal's reason within
   * one second. Messages that were already fetched must be returned or requeued.
   * @throws `endOfInput()` when a bounded source is drained; a `connection` error to be reopened; a `permanent` or
   *   `config` error to fail the route; an `end` error if the source has finished permanently. Other errors count as
   *   `connection`.
   */
  receive(max: number, signal: AbortSignal): Promise<Delivery>;
  /**
   * Unsubscribes. Afterward, `receive` returns the messages that have already arrived and then throws `endOfInput()`,
   * and deliveries are still committed.
   *
   * The route calls it in two cases:
   * - A drain has reached the end of its backlog. Without this member, producers that continue keep the drain running.
   * - The route stops, and the source is not `durable` or declares `finishesAtStop`. Without this member, the route
   *   does not read the buffered messages.
   * @throws In a drain, the error counts as one of `receive`. In a stop, the route stops reading at once.
   */
  stopReceiving?(): Promise<void>;
  /**
   * For a source that declares `replies`: returns whether a reply to the message with this metadata would reach its
   * sender. The route calls it when it settles a reply or a failure, because a failed request may get an error reply.
   * It must not throw.
   *
   * Default: whether the message has `reply_to`. It is not called for a `listener`, whose messages are all requests.
   */
  isRequest?: ((metadata: Metadata) => boolean) | undefined;
  /**
   * Releases resources, unblocks a pending `receive` and requeues unacked messages. Called when the route ends and
   * before each reconnect. It must be idempotent.
   * @throws The error is only logged as a warning. The route waits at most 2 seconds, or 20 while it writes dead letters.
   */
  close(): Promise<void>;
  /**
   * Returns the current state without I/O. Called whenever the route's status or health is requested.
   * @throws The endpoint is reported as unhealthy, with that error. The route continues.
   */
  status?(): EndpointStatus;
}

/**
 * The members of a source that reads tables, so that a sink can create matching ones. Other sources can ignore them.
 */
export interface AdvancedConsumer {
  /**
   * Describes the current columns of the tables that this source reads, or only those of `table`. Sinks call it through
   * `OpenContext.tables.describeInput`, and again when they see a new field. It may overlap `receive`. Without it,
   * sinks infer the columns from the payloads.
   * @param table A name as in `mqb.change.table`. A source with a single table ignores it.
   * @returns An empty array if the table is unknown.
   * @throws The error reaches the sink that asked.
   */
  describe?(table?: string): Promise<readonly TableDescription[]>;
}

/** An open sink. It serves one connection of a route: after a reconnect, the route uses a new one. */
export interface Publisher {
  /**
   * Writes a batch and resolves when the sink has accepted it. The route then acknowledges the source. Calls overlap
   * only if the sink declares `ordered: false`. When `signal` aborts, settle promptly and report unconfirmed messages
   * as failed.
   * @returns One outcome per message, by index, or `undefined` if all were accepted.
   * @throws To fail the whole batch. After a `retryable` error, or one without a kind, the messages are tried again.
   *   After a `connection` error, the route reconnects. A `permanent` error sends them to the dead letters, or else
   *   `on_error` applies. A `config` error fails the route.
   */
  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined>;
  /**
   * Writes buffered messages without waiting for more. The route calls it before `close` in an orderly shutdown, and
   * while sends are pending if no further batch will arrive.
   * @throws Before `close`, the error fails the route. While sends are pending, it is ignored, so those sends must
   *   report it.
   */
  flush?(): Promise<void>;
  /**
   * Releases resources. Called when the route ends and before each reconnect. After a failure, no `flush` precedes it.
   * It must be idempotent.
   * @throws The error is only logged as a warning. The route waits at most 2 seconds for the result.
   */
  close(): Promise<void>;
  /**
   * Returns the current state without I/O. Called whenever the route's status or health is requested.
   * @throws The endpoint is reported as unhealthy, with that error. The route continues.
   */
  status?(): EndpointStatus;
}

/** The state of one table of a mirror. */
export interface TableStatus {
  /** The table's name at the source. */
  readonly name: string;
  /** A table waits for its turn, is copied, and then follows the change stream. */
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
  /** `false` makes the route report itself as unhealthy. It does not cause a reconnect. */
  readonly healthy: boolean;
  /** Topic, table, path, URL without credentials. */
  readonly target: string;
  /** Lag, backlog or depth in messages, when known. */
  readonly pending?: number;
  /** The number of messages that the endpoint's queue or buffer can hold, if it is limited. */
  readonly capacity?: number;
  /** Read progress of a source with a known size. Both values use the same unit, such as bytes or rows. */
  readonly progress?: { readonly position: number; readonly total: number };
  /** For a source that mirrors tables: the state of each. */
  readonly tables?: readonly TableStatus[];
  /** For the source of a route with `retry`: the messages in its store. */
  readonly waiting?: Waiting;
  /** Why the endpoint is unhealthy. */
  readonly error?: string;
  /** The config path of the middleware that is unhealthy, if the endpoint below it is not. */
  readonly middleware?: string;
  /** Set by an open source while it waits for its file or topic to be created. The route then needs attention. */
  readonly isMissing?: boolean;
  /** Further values for operators. They must be serializable as JSON. */
  readonly details?: Readonly<Record<string, unknown>>;
}
