import { classify } from "./classify.ts";
import { coreErrors } from "./errors.ts";
import { findMqbError } from "./mqb-error.ts";
import { chain } from "./chain.ts";

/** A code must fit into the headers of every transport. */
const CODE = /^[\w.:-]{1,100}$/;
/** In characters. NATS and gRPC send the message as a header. */
const MAX_MESSAGE_LENGTH = 1000;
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

export function isCode(code: unknown): code is string {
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
 * Returns the failure of a message that `target` has answered with an error reply. It is deliberately not an `MqbError`:
 * the route acts on the codes of those, and a remote system chose this one.
 */
export function receivedError({ code, message, retryable }: ErrorReply, target: string, cause?: unknown): ReplyError {
  const origin = coreErrors.ERROR_REPLY({ target, code }, cause === undefined ? {} : { cause });
  return Object.assign(new ReplyError(code, message, { retryable, cause: origin }), { replyCode: undefined });
}

/** Finds a `receivedError` inside the errors with which middlewares such as `retry` have wrapped it. */
export function findReceivedError(error: unknown): ReplyError | undefined {
  return chain(error).find((link): link is ReplyError => link instanceof ReplyError && !link.replyCode);
}

/** The round trip replaces unpaired surrogates, which gRPC cannot encode. */
export function shorten(message: unknown): string {
  return typeof message === "string" ? Buffer.from(message.slice(0, MAX_MESSAGE_LENGTH)).toString() : "";
}
