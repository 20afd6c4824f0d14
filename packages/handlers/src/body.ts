import { Message, type MessageId, type Metadata } from "@mqb/core/plugin";
import { errors } from "./errors.ts";
import { stringify } from "./json.ts";

/** A message, a payload as a string or bytes, or a value to serialize as JSON. */
export type Body = Message | Uint8Array | string | number | boolean | object;

export interface JsonMessageOptions {
  /** Sets the metadata `kind`, on which `handlerByKind` dispatches. */
  readonly kind?: string;
  readonly metadata?: Metadata | Readonly<Record<string, string>>;
  /** Default: a fresh id. It is never taken from the value, because events about one entity share its `id`. */
  readonly id?: MessageId;
}

/**
 * Creates a message with a JSON payload. A `bigint` is written as a number.
 * @throws A `permanent` error for a value that JSON cannot represent, including NaN and the infinities.
 */
export function jsonMessage(value: unknown, options: JsonMessageOptions = {}): Message {
  const { kind, metadata = [], id } = options;
  const pairs = new Map(Symbol.iterator in metadata ? metadata : Object.entries(metadata));
  if (kind !== undefined) pairs.set("kind", kind);
  return new Message(serialize(value, "jsonMessage"), pairs, id);
}

/**
 * Converts a body to a message. A bare payload inherits the id and metadata of `original`.
 * @throws A `permanent` error that names `where` if the body cannot be converted.
 */
export function toMessage(body: unknown, where: string, original?: Message): Message {
  if (isMessage(body)) return body;
  const payload =
    typeof body === "string" ? Buffer.from(body) : body instanceof Uint8Array ? body : serialize(body, where);
  return original ? original.with({ payload }) : new Message(payload);
}

/** Also true for a message of another copy of core. */
export function isMessage(value: unknown): value is Message {
  if (value instanceof Message) return true;
  const message = value as Partial<Message> | null | undefined;
  return message?.payload instanceof Uint8Array && typeof message.id === "string" && message.metadata instanceof Map;
}

function serialize(value: unknown, where: string): Buffer {
  let text: string | undefined;
  try {
    text = stringify(value);
  } catch (cause) {
    throw errors.NO_MESSAGE({ what: describe(value), where }, { cause });
  }
  if (text === undefined) throw errors.NO_MESSAGE({ what: describe(value), where });
  return Buffer.from(text);
}

export function describe(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  return value === undefined ? "nothing" : `a value of type ${typeof value}`;
}
