import type { Message } from "../message/message.ts";
import type { MaybePromise } from "./maybe-promise.ts";

/**
 * Application code between input and output. By default it is called sequentially within a batch, and batches run in
 * parallel up to the route's `concurrency`. Retries on the output do not call it again.
 * @returns The message to publish, or nothing to ack without publishing. A new message inherits the source position,
 *   `mqb.id` and the change event (see `inheritOrigin`).
 * @throws To fail this message only. An error without a kind is `retryable`. See `RouteConfig.dead_letter`.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: an async handler without a return has a promise of void
export type Handler = (message: Message) => MaybePromise<Message | undefined | null | void>;

/** What a `Handler` would return for one message, or the error that it would throw. */
export type BatchHandlerResult = Message | Error | undefined | null;

/** A handler that is called once per batch, for example to write the batch in one transaction. */
export interface BatchHandler {
  /**
   * @param messages At least one message, in the order of the input.
   * @returns One result per message, by index, or nothing to ack all messages without publishing.
   * @throws If none of the messages took effect. A permanent or unclassified error may be caused by one message, so the
   *   halves of the batch are passed to further calls until that message is alone. Any other error fails all messages.
   */
  // biome-ignore lint/suspicious/noConfusingVoidType: an async handler without a return has a promise of void
  batch(messages: readonly Message[]): MaybePromise<readonly BatchHandlerResult[] | undefined | void>;
}
