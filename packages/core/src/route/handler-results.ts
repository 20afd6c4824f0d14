import { isMap, typeName } from "../config/value-type.ts";
import { coreErrors } from "../errors/errors.ts";
import { Message } from "../message/message.ts";
import { inheritOrigin, SOURCE_PART } from "../message/origin.ts";
import { PartIdentity } from "../message/parts.ts";

/** What the results of a handler must fit. */
export interface ResultOptions {
  readonly route: string;
  /** The config path of a `handler` middleware, or `handler`. */
  readonly path: string;
  /** See `InputCapabilities.originKeys`. */
  readonly originKeys: readonly string[] | undefined;
  /** See `OpenContext.positions`. */
  readonly positions: boolean;
  /** See `OutputCapabilities.replyOnly`. */
  readonly replyOnly: boolean | undefined;
}

const NO_RESULTS: readonly Message[] = [];

/**
 * Converts the return value of a handler to the messages to publish.
 * @throws A `config` error for a value of the wrong type. That is a bug in the handler, so the message must not be dropped for it.
 */
export function toResults(returned: unknown, original: Message, options: ResultOptions): readonly Message[] {
  const { route, replyOnly } = options;
  if (returned === undefined || returned === null) return NO_RESULTS;
  if (isMessage(returned)) return [inherit(returned, original, options)];
  if (!Array.isArray(returned)) throw coreErrors.HANDLER_RESULT({ route, what: describe(returned) });

  const results = Array.from(returned, (entry: unknown) => {
    if (isMessage(entry)) return inherit(entry, original, options);
    throw coreErrors.HANDLER_RESULT({ route, what: `an array that contains ${describe(entry)}` });
  });

  // A request has one reply, so here an empty array can only be a query that found nothing.
  if (replyOnly && results.length === 0) return [original.with({ payload: "[]" })];
  if (replyOnly && results.length > 1) throw coreErrors.SEVERAL_REPLIES({ route, count: results.length });
  return results.length > 1 ? toParts(results, original, options) : results;
}

function describe(value: unknown): string {
  return isMap(value) ? "an object that is not a Message" : typeName(value);
}

function inherit(returned: Message, original: Message, { originKeys }: ResultOptions): Message {
  const result = inheritOrigin(returned, original, originKeys);
  const traceparent = original.metadata.get("traceparent");

  // A result that was derived with `Message.with` lacks the trace context deliberately.
  if (traceparent === undefined || result.metadata.has("traceparent") || result.id === original.id) return result;
  return result.with({ metadata: { traceparent, tracestate: original.metadata.get("tracestate") } });
}

function toParts(results: readonly Message[], original: Message, { path, positions }: ResultOptions): Message[] {
  const identity = new PartIdentity(original, path);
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

/** Also true for a message of another copy of core. */
function isMessage(value: unknown): value is Message {
  if (value instanceof Message) return true;
  const message = value as Partial<Message> | null | undefined;
  return ArrayBuffer.isView(message?.payload) && typeof message.id === "string" && message.metadata instanceof Map;
}
