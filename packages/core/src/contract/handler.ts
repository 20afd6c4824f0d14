import type { Message } from "../message/message.ts";
import type { Logger } from "./log.ts";
import type { MaybePromise } from "./maybe-promise.ts";

/** Describes one call of a handler. */
export interface HandlerContext {
  /**
   * Aborts when the result is no longer wanted: the call has timed out, the grace period of a stop is over, or the source has
   * given the message to another reader. Pass it to your I/O, because nothing else can end the call.
   */
  readonly signal: AbortSignal;
  /** 1 for the first call with a message, and one more after each failure in this process. Of a batch, the highest. */
  readonly attempt: number;
  /** The bridge's logger. It adds the field `route`. */
  readonly log: Logger;
}

/** One message to publish, several to publish in this order, or nothing. Any other value fails the route. */
export type HandlerResult = Message | readonly Message[] | undefined | null;

/**
 * Application code between input and output. By default it is called sequentially within a batch, and batches run in
 * parallel up to the route's `concurrency`. Retries on the output do not call it again.
 * @returns The input is acknowledged when the output has accepted every result. A new message inherits the source position,
 *   `mqb.id`, the change event (see `inheritOrigin`) and the trace context.
 * @throws To fail this message only. An error without a kind is `retryable`. See `RouteConfig.dead_letter`.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: an async handler without a return has a promise of void
export type Handler = (message: Message, context: HandlerContext) => MaybePromise<HandlerResult | void>;

/** What a `Handler` would return for one message, or the error that it would throw. */
export type BatchHandlerResult = HandlerResult | Error;

/** A handler that is called once per batch, for example to write the batch in one transaction. */
export interface BatchHandler {
  /**
   * @param messages At least one message, in the order of the input.
   * @returns One result per message, by index, or nothing to ack all messages without publishing.
   * @throws If none of the messages took effect. A permanent or unclassified error may be caused by one message, so the
   *   halves of the batch are passed to further calls until that message is alone. Any other error fails all messages.
   */
  batch(
    messages: readonly Message[],
    context: HandlerContext,
    // biome-ignore lint/suspicious/noConfusingVoidType: an async handler without a return has a promise of void
  ): MaybePromise<readonly BatchHandlerResult[] | undefined | void>;
}

/**
 * Code around each call of any kind of handler. It must return the result of `next`, or throw.
 * @param messages One message, unless the handler takes batches.
 * @example
 * const inTransaction: HandlerWrapper = (next) => database.transaction(next);
 */
export type HandlerWrapper = <Result>(
  next: () => Promise<Result>,
  messages: readonly Message[],
  context: HandlerContext,
) => Promise<Result>;
