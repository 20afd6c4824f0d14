import { Message, type MessageId, type Metadata } from "@mqb/core/plugin";
import { jsonText } from "@mqb/core/unstable";

export interface JsonMessageOptions {
  /** Sets the metadata `kind`, on which `handlerByKind` dispatches. */
  readonly kind?: string;
  readonly metadata?: Metadata | Readonly<Record<string, string>>;
  /** Default: a fresh id. It is never taken from the value, because events about one entity share its `id`. */
  readonly id?: MessageId;
}

/**
 * Creates a message with a JSON payload. A `bigint` is written as a number.
 * @throws A `permanent` error for `undefined`, NaN and the infinities, and a `config` error for a type that JSON cannot
 *   represent, such as a `Map` or a promise.
 */
export function jsonMessage(value: unknown, options: JsonMessageOptions = {}): Message {
  const { kind, metadata = [], id } = options;
  const pairs = new Map(Symbol.iterator in metadata ? metadata : Object.entries(metadata));
  if (kind !== undefined) pairs.set("kind", kind);
  return new Message(jsonText(value, "jsonMessage"), pairs, id);
}
