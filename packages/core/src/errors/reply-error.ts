import { tryParseJson } from "../contract/util.ts";
import { asBuffer, Message } from "../message/message.ts";
import { classify } from "./classify.ts";
import { coreErrors } from "./errors.ts";
import { findMqbError } from "./mqb-error.ts";
import { chain } from "./chain.ts";

/** The metadata that marks a reply as an error. Its value is the code. */
export const ERROR_REPLY_KEY = "mqb.error";

/** A code must fit into the headers of every transport. */
const CODE = /^[\w.:-]{1,100}$/;
/** In characters. NATS and gRPC send the message as a header. */
const MAX_MESSAGE_LENGTH = 1000;
const PAYLOAD_START = Buffer.from('{"error":');
const INVALID_PAYLOAD_CODES = ["MQB_BRIDGE_INVALID", "MQB_CORE_NOT_JSON"];

/** What a requester learns about a failure. */
export interface ErrorReply {
  /** Up to 100 letters, digits and the characters `_.:-`, such as `OUT_OF_STOCK`. */
  readonly code: string;
  /** Up to 1,000 characters. It leaves the service, so it must not contain internal details. */
  readonly message: string;
  /** The same request may succeed later. */
  readonly retryable: boolean;
}

/** The replies to failures for which the application has not chosen one. */
export const ERROR_REPLIES = {
  invalid: { code: "MQB_REPLY_INVALID_REQUEST", message: "the request is invalid", retryable: false },
  rejected: { code: "MQB_REPLY_REJECTED", message: "the request was rejected", retryable: false },
  timeout: { code: "MQB_REPLY_TIMEOUT", message: "the request timed out in the service", retryable: true },
  internal: { code: "MQB_REPLY_INTERNAL", message: "the request failed in the service", retryable: true },
} as const;

/**
 * A handler throws it to choose the code and message of the error reply, and `bridge.request` rejects with it.
 * @example
 * throw new ReplyError("OUT_OF_STOCK", "only 3 items are left");
 */
export class ReplyError extends Error {
  readonly code: string;
  /** The same request may succeed later. Otherwise the error is permanent. */
  readonly retryable: boolean;
  /**
   * The code to reply with. Any error with this property is sent to the requester, so a module needs no import. A received
   * error has none, which keeps the text of another service private.
   */
  readonly replyCode: string | undefined;

  /**
   * @param code Up to 100 letters, digits and the characters `_.:-`.
   * @param message The requester gets its first 1,000 characters.
   * @param options `retryable` is `false` by default.
   * @throws A `TypeError` if the code is invalid.
   */
  constructor(code: string, message: string, options: { readonly retryable?: boolean; readonly cause?: unknown } = {}) {
    super(message, options);
    if (!isCode(code)) throw new TypeError(`the code of a ReplyError must be a string that matches ${CODE}`);
    this.name = "ReplyError";
    this.code = code;
    this.retryable = options.retryable ?? false;
    this.replyCode = code;
  }
}

function isCode(code: unknown): code is string {
  return typeof code === "string" && CODE.test(code);
}

/** Returns the reply that the application has chosen for an error, if any. */
export function chosenReply(error: unknown): ErrorReply | undefined {
  for (const link of chain(error)) {
    const { replyCode, message, retryable } = link as Partial<ReplyError>;
    if (isCode(replyCode)) return { code: replyCode, message: shorten(message), retryable: retryable === true };
  }
  return undefined;
}

/** Returns what the requester may learn about an error. */
export function errorReplyFor(error: unknown): ErrorReply {
  const chosen = chosenReply(error);
  if (chosen) return chosen;

  if (classify(error) === "invalid") {
    const isMalformed = findMqbError(error, ({ code }) => INVALID_PAYLOAD_CODES.includes(code));
    return isMalformed ? ERROR_REPLIES.invalid : ERROR_REPLIES.rejected;
  }

  const isTimeout =
    findMqbError(error, ({ code }) => code.endsWith("_TIMEOUT")) ||
    findReceivedError(error)?.code === ERROR_REPLIES.timeout.code;
  return isTimeout ? ERROR_REPLIES.timeout : ERROR_REPLIES.internal;
}

/** Whether the application's schema or code, or the service behind the route, has produced this error for a requester. */
export function isForRequester(error: unknown): boolean {
  return Boolean(chosenReply(error) ?? findReceivedError(error)) || errorReplyFor(error) === ERROR_REPLIES.invalid;
}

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

/**
 * Returns the failure of a message that `target` has answered with an error reply. It is deliberately not an `MqbError`:
 * the route acts on the codes of those, and a remote system chose this one.
 */
export function receivedError({ code, message, retryable }: ErrorReply, target: string, cause?: unknown): ReplyError {
  const origin = coreErrors.ERROR_REPLY({ target, code }, cause === undefined ? {} : { cause });
  return Object.assign(new ReplyError(code, message, { retryable, cause: origin }), { replyCode: undefined });
}

/** Finds a `receivedError` inside the errors with which middlewares such as `retry` have wrapped it. */
export function findReceivedError(error: unknown): ReplyError | undefined {
  return [...chain(error)].find((link): link is ReplyError => link instanceof ReplyError && !link.replyCode);
}

/** The round trip replaces unpaired surrogates, which gRPC cannot encode. */
function shorten(message: unknown): string {
  return typeof message === "string" ? Buffer.from(message.slice(0, MAX_MESSAGE_LENGTH)).toString() : "";
}
