import { isUtf8 } from "node:buffer";
import { randomUUID } from "node:crypto";
import { type HandlerResult, Message, type MessageId, type Metadata } from "@mqb/core/plugin";
import { errors } from "./errors.ts";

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
 * @throws A `permanent` error for `undefined`, NaN and the infinities, and a `config` error for a type that JSON cannot
 *   represent, such as a `Map` or a promise.
 */
export function jsonMessage(value: unknown, options: JsonMessageOptions = {}): Message {
  const { kind, metadata = [], id } = options;
  const pairs = new Map(Symbol.iterator in metadata ? metadata : Object.entries(metadata));
  if (kind !== undefined) pairs.set("kind", kind);
  return new Message(serialize(value, "jsonMessage"), pairs, id);
}

/**
 * Converts a body to a message. A bare payload inherits the id and metadata of `original`.
 * @throws Like `jsonMessage`, with an error that names `where`.
 */
export function toMessage(body: unknown, where: string, original?: Message): Message {
  if (isMessage(body)) return body;
  const payload = toPayload(body, where);
  return original ? original.with({ payload }) : new Message(payload);
}

/** Converts the return value of a command. An array of messages is several results; any other array is one JSON payload. */
export function toResult(returned: unknown, original: Message): HandlerResult {
  if (returned === undefined || returned === null) return undefined;
  if (Array.isArray(returned) && returned.every(isMessage)) return returned;
  return toMessage(returned, "the handler", original);
}

/** Also true for a message of another copy of core. */
export function isMessage(value: unknown): value is Message {
  if (value instanceof Message) return true;
  const message = value as Partial<Message> | null | undefined;
  return message?.payload instanceof Uint8Array && typeof message.id === "string" && message.metadata instanceof Map;
}

function toPayload(body: unknown, where: string): Uint8Array {
  if (typeof body === "string") return Buffer.from(body);
  return body instanceof Uint8Array ? body : serialize(body, where);
}

function serialize(value: unknown, where: string): Buffer {
  let text: string | undefined;
  try {
    text = stringify(value);
  } catch (cause) {
    // The data can cause NaN or too deep a nesting. A wrong type or a cycle is a bug, for which no message may be dropped.
    const createError = cause instanceof TypeError ? errors.WRONG_TYPE : errors.NO_MESSAGE;
    throw createError({ what: describe(value), where }, { cause });
  }
  if (value === undefined) throw errors.NO_MESSAGE({ what: describe(value), where });
  if (text === undefined) throw errors.WRONG_TYPE({ what: describe(value), where });
  return Buffer.from(text);
}

export function describe(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  return value === undefined ? "nothing" : `a value of type ${typeof value}`;
}

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/**
 * Like `JSON.parse`, but an integer that a `number` would round becomes a `bigint`.
 * @throws If the payload is not JSON or not UTF-8.
 */
export function parsePayload(message: Message): unknown {
  if (!isUtf8(message.payload)) throw new SyntaxError("it is not valid UTF-8");
  const text = message.text();
  const value: unknown = JSON.parse(text);
  if (!/\d{16}/.test(text)) return value;
  // Node.js 20 gives a reviver no access to the source text, so such integers pass through it as tagged strings.
  const tag = randomUUID();
  const tagged = text.replace(STRING_OR_NUMBER, (token) =>
    /^-?\d{16,}$/.test(token) && String(Number(token)) !== token ? `"${tag}${token}"` : token,
  );
  if (tagged === text) return value;
  return JSON.parse(tagged, (_, item: unknown) =>
    typeof item === "string" && item.startsWith(tag) ? BigInt(item.slice(tag.length)) : item,
  );
}

/**
 * Like `JSON.stringify`, but writes a `bigint` as a number.
 * @throws A `RangeError` for NaN and the infinities, which `JSON.stringify` turns into null, and a `TypeError` for an object
 *   whose content it would lose.
 */
function stringify(value: unknown): string | undefined {
  let tag: string | undefined;
  const text: string | undefined = JSON.stringify(value, (key, item: unknown) => {
    if (typeof item === "number" && !Number.isFinite(item)) throw new RangeError(`${key || "the value"} is ${item}`);
    const type = typeof item === "object" && item !== null ? opaqueType(item) : undefined;
    if (type) throw new TypeError(`${key ? `the member "${key}"` : "the value"} has the type ${type}`);
    return typeof item === "bigint" ? `${(tag ??= randomUUID())}${item}` : item;
  });
  return tag === undefined ? text : text.replace(new RegExp(`"${tag}(-?\\d+)"`, "g"), "$1");
}

const JSON_TAGS: ReadonlySet<string> = new Set(["Object", "Number", "String", "Boolean"]);

/** Names the type of an object whose fields are not its content, such as a `Map`, a promise, a stream or a message. */
function opaqueType(value: object): string | undefined {
  if (Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype) return undefined;
  if (isMessage(value)) return "Message";
  if (Symbol.asyncIterator in value) return "AsyncIterable";

  const tag = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (JSON_TAGS.has(tag)) return undefined;
  return tag === "Error" || Object.keys(value).length === 0 ? tag : undefined;
}
