import type { FailurePolicy } from "./failures.ts";

/**
 * What a route may do with its messages, derived once from its options and the capabilities of its endpoints. The members that
 * are marked "at open" also depend on the open source, and assume nothing about it until then.
 */
export interface DeliveryPolicy extends FailurePolicy {
  /** Batches are written one after another, in the order of receipt. */
  readonly writesInTurn: boolean;
  /** A responder sends a reply while earlier requests are still being handled. */
  readonly repliesOvertake: boolean;
  /** At open: a finished message can be acknowledged only together with all earlier ones. */
  readonly acksCumulatively: boolean;
  /** At open: batches are committed in the order of receipt. */
  readonly commitsInOrder: boolean;
  /** A component treats each batch as a unit, so the route does not divide it into slices. */
  readonly keepsBatches: boolean;

  /** At open: a stop first reads the messages in the client's buffer, because no other reader would get them. */
  readonly readsBufferAtStop: boolean;
  /** A stop finishes all received messages, because giving one back would lose it or fail its caller. */
  readonly finishesReceivedAtStop: boolean;
  /** An input middleware, such as `aggregate`, may count a message again if it returns to the source. */
  readonly countsMessages: boolean;

  /** At open: a sink may read ahead to infer column types. See `TableContext.peekInput`. */
  readonly mayReadAhead: boolean;
  /** At open: see `EndpointHints.prefetchThreshold`. It is infinite if the route must not prefetch. */
  readonly prefetchThreshold: number;
  /** The route skips the settled messages that a log delivers again after a nack. */
  readonly remembersSettled: boolean;
  /** No component references a batch after its commit, so the source may reuse its memory. */
  readonly recyclesBuffers: boolean;
}
