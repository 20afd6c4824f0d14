import { orderKeyReader } from "../../config/check-handler.ts";
import type { RoutePlan } from "../../config/check-route.ts";
import type { KeyReader } from "../../contract/handler.ts";
import { coreErrors } from "../../errors/errors.ts";
import { asError, isNotAttempted, kindOf } from "../../errors/mqb-error.ts";
import type { MessageBatch } from "../../message/batch.ts";
import { isMessage, isPayload, jsonText, toMessage } from "../../message/body.ts";
import { Message } from "../../message/message.ts";
import { inheritOrigin, SOURCE_PART } from "../../message/origin.ts";
import { PartIdentity } from "../../message/parts.ts";
import { JsonResult } from "./results.ts";

/** What the results of a handler must fit. */
export interface ResultOptions {
  /** See `InputCapabilities.originKeys`. */
  readonly originKeys: readonly string[] | undefined;
  /** See `OpenContext.positions`. */
  readonly positions: boolean;
  /** See `OutputCapabilities.replyOnly`. */
  readonly replyOnly: boolean | undefined;
}

const NO_RESULTS: readonly Message[] = [];

/**
 * Converts the return value of a handler to the messages to publish. See `HandlerResult`.
 * @throws A `config` error for a value of the wrong type. That is a bug in the handler, so the message must not be dropped for it.
 */
export function toResults(returned: unknown, original: Message, options: ResultOptions): readonly Message[] {
  const { replyOnly } = options;
  if (returned === undefined || returned === null) return NO_RESULTS;

  const isSeveral = Array.isArray(returned) && returned.every(isMessage);
  if (!isSeveral) return [inherit(toResult(returned, original), original, options)];

  const results = Array.from(returned, (entry) => inherit(toMessage(entry, "the handler"), original, options));

  // Reply with an empty array as JSON. A request has one reply, so this can only be a query that found nothing.
  if (replyOnly && results.length === 0) return [original.with({ payload: "[]" })];
  if (replyOnly && results.length > 1) throw coreErrors.SEVERAL_REPLIES({ count: results.length });
  return results.length > 1 ? toParts(results, original, options) : results;
}

function toResult(returned: unknown, original: Message): Message {
  if (isMessage(returned) || isPayload(returned)) return toMessage(returned, "the handler", original);
  return new JsonResult(jsonText(returned, "the handler"), original);
}

function inherit(returned: Message, original: Message, { originKeys }: ResultOptions): Message {
  const result = inheritOrigin(returned, original, originKeys);
  const traceparent = original.metadata.get("traceparent");

  // Copy the trace context to a new message. One that was derived with `Message.with` lacks it only deliberately.
  if (traceparent === undefined || result.metadata.has("traceparent") || result.id === original.id) return result;
  return result.with({ metadata: { traceparent, tracestate: original.metadata.get("tracestate") } });
}

function toParts(results: readonly Message[], original: Message, { positions }: ResultOptions): Message[] {
  const identity = new PartIdentity(original, "handler");
  const outerPart = original.metadata.get(SOURCE_PART);
  const usedIds = new Set([original.id]);

  return results.map((result, index) => {
    const id = usedIds.has(result.id) ? identity.id(index) : result.id;
    usedIds.add(id);

    const metadata = identity.metadata(index, result.metadata);
    if (positions) metadata.set(SOURCE_PART, outerPart === undefined ? `${index}` : `${outerPart}.${index}`);
    return new Message(result.payload, metadata, id);
  });
}

/** Returns the error with which a message fails after its handler has thrown. */
export function handlerFailure(thrown: unknown): unknown {
  try {
    const cause = asError(thrown);
    // The wrapper must not hide the kind that the handler's own error has. `NOT_ATTEMPTED` from the handler's own send
    // is wrapped too, or the route would take this message for skipped.
    if (kindOf(thrown, "retryable") !== "retryable" && !isNotAttempted(thrown)) return cause;
    return coreErrors.HANDLER_FAILED({}, { cause });
  } catch (unreadable) {
    return unreadable;
  }
}

/** Returns the reader of the key whose order the route keeps, if it has one. */
export function keyReaderOf({ handler, input, order, retry }: RoutePlan): KeyReader | undefined {
  const orderKeys = order.scope === "key" ? input.input.orderKeys : undefined;
  return retry?.keyOf ?? handler?.keyOf ?? (orderKeys && orderKeyReader(orderKeys));
}

/** Returns the key of each message, or `undefined` if the route has no key. A ticket has the key from before the later steps. */
export function keysOf(batch: MessageBatch, plan: RoutePlan): (string | undefined)[] | undefined {
  const positions = plan.retry?.store ? batch.positions : undefined;
  const keyOf = keyReaderOf(plan);
  return keyOf && Array.from({ length: batch.length }, (_, at) => positions?.(at)?.ticket?.key ?? keyOf(batch, at));
}
