import { coreErrors } from "../errors/errors.ts";
import { stringifyExactly } from "./json.ts";
import { Message } from "./message.ts";

/** A message, a payload as a string or bytes, or a value to serialize as JSON. */
export type Body = Message | Uint8Array | string | number | boolean | object;

/**
 * Converts a body to a message. A bare payload inherits the id and metadata of `original`.
 * @throws Like `jsonText`.
 */
export function toMessage(body: unknown, where: string, original?: Message): Message {
  if (isMessage(body)) return body;
  const payload = isPayload(body) ? body : jsonText(body, where);
  return original ? original.with({ payload }) : new Message(payload);
}

/** Whether a body becomes the payload as it is. */
export function isPayload(body: unknown): body is string | Uint8Array {
  return typeof body === "string" || body instanceof Uint8Array;
}

/** Also true for a message of another copy of core. */
export function isMessage(value: unknown): value is Message {
  if (value instanceof Message) return true;
  const message = value as Partial<Message> | null | undefined;
  return ArrayBuffer.isView(message?.payload) && typeof message.id === "string" && message.metadata instanceof Map;
}

/**
 * Serializes a value as JSON. A `bigint` is written as a number.
 * @param where Names the origin of the value in errors, such as `the handler`.
 * @throws A `permanent` error for `undefined`, NaN and the infinities, and a `config` error for a type that JSON cannot
 *   represent, such as a `Map` or a promise.
 */
export function jsonText(value: unknown, where: string): string {
  let text: string | undefined;
  try {
    text = stringifyExactly(value, opaqueType);
  } catch (cause) {
    // The data can cause NaN or too deep a nesting. A wrong type or a cycle is a bug, for which no message may be dropped.
    const createError = cause instanceof TypeError ? coreErrors.WRONG_TYPE : coreErrors.NO_MESSAGE;
    throw createError({ what: describeValue(value), where }, { cause });
  }
  if (value === undefined) throw coreErrors.NO_MESSAGE({ what: describeValue(value), where });
  if (text === undefined) throw coreErrors.WRONG_TYPE({ what: describeValue(value), where });
  return text;
}

/** Describes what application code has returned, such as `a list of 3`. */
export function describeValue(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  return value === undefined ? "nothing" : `a value of type ${typeof value}`;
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
