import type { MessageBatch } from "../message/batch.ts";
import type { Body } from "../message/body.ts";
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

/**
 * What to publish for a message:
 * - nothing, which only acknowledges it;
 * - a `Message`, or an array of them, which are published in this order;
 * - a string, bytes or a JSON value, which keeps the original's id and metadata. An array of such values is one payload.
 *
 * A value that JSON cannot represent, such as a `Map`, fails the route.
 */
export type HandlerResult = Body | readonly Message[] | undefined | null;

/**
 * Application code between input and output. At most `concurrency` calls run at a time, and at most one per key. Retries on the
 * output do not call it again.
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

/** The options that a function and a module share. */
export interface HandlerOptions {
  /**
   * Messages with equal keys are handled one at a time and published in the order of the input. While a message is retried,
   * the later ones of its key wait. A string is a payload field, such as `customer_id`, or a template, such as
   * `${metadata:tenant}`. Messages that lack the key, or for which the function throws, share one.
   *
   * Default: the source's key, such as a Kafka record's. Messages without that one are independent. A responder has no default.
   */
  readonly key?: string | ((message: Message) => string | number | bigint | null | undefined) | undefined;
  /**
   * The deadline of each call, in milliseconds. It then aborts `context.signal` and fails the message with the retryable error
   * `MQB_CORE_HANDLER_TIMEOUT`. A late result is discarded, but the call may still be running during the retry. Default: none.
   */
  readonly timeout_ms?: number | undefined;
  /**
   * The payload and metadata that the handler returns depend only on those of the message, so an output that is keyed by
   * them can be `effectively_once`. Default: `false`.
   */
  readonly deterministic?: boolean | undefined;
}

/** A handler that the host imports when its route starts. See `BridgeOptions.loadHandler`. */
export interface HandlerModule {
  /** A TypeScript or JavaScript module, relative to the bridge's `baseDir`. */
  readonly file: string;
  /** The name of the exported function. Default: `default`. */
  readonly export: string;
  /** The function takes an array of messages, like `BatchHandler.batch`. Default: `false`. */
  readonly batch: boolean;
  /** The module changes nothing outside the process, so a dry run may import and call it. Default: `false`. */
  readonly pure: boolean;
}

/**
 * The `handler` field of a route: a function, a batch handler or the path of a module, optionally with options.
 * @example
 * handler: { run: event(order, ship), key: "customer_id", timeout_ms: 5000 }
 */
export type HandlerConfig =
  | Handler
  | BatchHandler
  | string
  | (HandlerOptions & { readonly run: Handler | BatchHandler })
  | (HandlerOptions & Partial<HandlerModule> & { readonly file: string });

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

/** Returns the key of a message, or `undefined` if it is independent of all others. */
export type KeyReader = (batch: MessageBatch, index: number) => string | undefined;
