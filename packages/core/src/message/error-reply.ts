import { ERROR_REPLIES, type ErrorReply, isCode, shorten } from "../errors/reply-error.ts";
import { tryParseJson } from "../util/parse.ts";
import { asBuffer, Message } from "./message.ts";

/** The metadata that marks a reply as an error. Its value is the code. */
export const ERROR_REPLY_KEY = "mqb.error";

const PAYLOAD_START = Buffer.from('{"error":');

/**
 * Creates the message that represents an error reply in a route. A sink calls it when its server reports an error in the
 * system's own form. The payload is `{"error":MESSAGE,"code":CODE,"retryable":BOOLEAN}`, and the metadata `mqb.error` holds the code.
 *
 * @example
 * return replied(encodeErrorReply(response.status === 400 ? ERROR_REPLIES.invalid : ERROR_REPLIES.internal));
 */
export function encodeErrorReply({ code, message, retryable }: ErrorReply): Message {
  return new Message(JSON.stringify({ error: message, code, retryable }), { [ERROR_REPLY_KEY]: code });
}

/**
 * Reverses {@link encodeErrorReply}. A source calls it on a reply, to send an error in its system's own form.
 * @returns `undefined` for an ordinary reply. Both the payload and the metadata must be those of an error reply.
 */
export function decodeErrorReply(reply: Message): ErrorReply | undefined {
  // The payload is tested first, because some sinks create the metadata on demand.
  const { payload } = reply;
  if (!PAYLOAD_START.every((byte, index) => payload[index] === byte)) return undefined;

  const code = reply.metadata.get(ERROR_REPLY_KEY);
  return code ? parseErrorReply(code, payload) : undefined;
}

/** Reads a reply that is marked with `code`. If the payload does not describe the error, the code alone decides. */
export function parseErrorReply(code: string, payload: Uint8Array): ErrorReply {
  if (!isCode(code)) return ERROR_REPLIES.internal;

  const body = tryParseJson(asBuffer(payload).toString()) as Record<string, unknown> | null | undefined;
  if (body?.["code"] === code) return { code, message: shorten(body["error"]), retryable: body["retryable"] !== false };
  return Object.values(ERROR_REPLIES).find((known) => known.code === code) ?? { ...ERROR_REPLIES.internal, code };
}
