import { isNativeError } from "node:util/types";
import { chain } from "./chain.ts";
import { stepOf } from "./step.ts";

/**
 * Determines how the route reacts to an error.
 * - `retryable`: a transient failure. The route, or a `retry` middleware, tries the message again.
 * - `permanent`: the message is invalid. It is dead-lettered, or else follows the route's `on_error`. From `receive`, it
 *   fails the route.
 * - `connection`: an environment fault that would fail any message, such as a lost connection or a revoked permission.
 *   The message is nacked and the route reconnects with backoff. `dlq` takes it only if the error is `exhausted`.
 * - `config`: the configuration is invalid. The route fails, unless it was reopening an endpoint.
 * - `end`: the source has finished or the sink accepts no more. The route completes.
 */
export type ErrorKind = "retryable" | "permanent" | "connection" | "config" | "end";

const BRAND = Symbol.for("mqb.error");

export interface MqbErrorOptions {
  readonly cause?: unknown;
  /** One remedy for the cause. Omit it if there is none: the route then says how to set the message aside. */
  readonly hint?: string;
  /** Replaces `hint` in `mqb copy`, for a remedy that is a flag there and an option in a route. */
  readonly copyHint?: string;
  /** The words in the message that name the failing component. If that is a step, they are replaced by its name in the route. */
  readonly subject?: string;
  /**
   * Retries are exhausted or futile, so `dlq` takes the message. The route treats a transient error with this mark like the last
   * of its `max_attempts`. An outage stays an outage.
   */
  readonly exhausted?: boolean;
  /** With `exhausted`: the number of attempts that were made, for the dead letter. Default: 1. */
  readonly attempts?: number;
  /**
   * For a `retryable` error: the server is at fault and not the message, so it uses none of the route's `max_attempts`.
   * - `unreachable`: no connection was made. It never leads to a dead letter.
   * - `overloaded`: the server or its gateway responded, as with HTTP 429 or 503. An explicit `retry` can still exhaust it.
   *   On a `TIMEOUT` while connecting: the server has accepted the connection and may be waking, so a copy waits longer.
   */
  readonly outage?: "unreachable" | "overloaded";
  /** For a permanent error of an output middleware with `on_error: fail`: it overrides the route's policy. */
  readonly onError?: "fail";
  /** The shortest delay before a retry, as the server or a `retry` middleware has requested it, in milliseconds. */
  readonly retryAfterMs?: number;
}

/** An error with a stable code and a kind. Test for it with `isMqbError`, which works across copies of core. */
export class MqbError extends Error {
  readonly code: string;
  readonly kind: ErrorKind;
  declare readonly hint?: string;
  declare readonly copyHint?: string;
  declare readonly subject?: string;
  declare readonly exhausted?: boolean;
  declare readonly attempts?: number;
  declare readonly outage?: "unreachable" | "overloaded";
  declare readonly onError?: "fail";
  declare readonly retryAfterMs?: number;

  constructor(code: string, kind: ErrorKind, message: string, options: MqbErrorOptions = {}) {
    const { cause, ...more } = options;
    super(message, "cause" in options ? { cause } : undefined);
    this.name = "MqbError";
    this.code = code;
    this.kind = kind;
    Object.assign(this, more);
    Object.defineProperty(this, BRAND, { value: true });
  }
}

/** Like `instanceof Error`, but also true for an error of another realm. Under Jest, all errors of Node.js itself are such. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || isNativeError(value) || isMqbError(value);
}

export function isMqbError(value: unknown): value is MqbError {
  return typeof value === "object" && value !== null && (value as { [BRAND]?: unknown })[BRAND] === true;
}

/**
 * Returns the kind of the first classified error in the cause chain, or `fallback`. A foreign error with a boolean
 * `retryable` property counts as `retryable` or `permanent`. One with only a `replyCode` is `permanent`, like a `ReplyError`.
 */
export function kindOf(error: unknown, fallback: ErrorKind): ErrorKind {
  for (const link of chain(error)) {
    if (isMqbError(link)) return link.kind;
    const { retryable, replyCode } = link as { retryable?: unknown; replyCode?: unknown };
    if (typeof retryable === "boolean") return retryable ? "retryable" : "permanent";
    if (typeof replyCode === "string") return "permanent";
  }
  return fallback;
}

/** Returns the first mqb error in the cause chain of `error` that satisfies `predicate`. */
export function findMqbError(error: unknown, predicate: (error: MqbError) => boolean): MqbError | undefined {
  return chain(error).filter(isMqbError).find(predicate);
}

/** The code of the first mqb error in the chain of causes, if any. */
export function codeOf(error: unknown): string | undefined {
  return chain(error).find(isMqbError)?.code;
}

/** Returns whether any error in the cause chain is marked `exhausted`. */
export function isExhausted(error: unknown): boolean {
  return chain(error).some((link) => isMqbError(link) && link.exhausted === true);
}

/** The code of the SDK's `errors.NOT_ATTEMPTED`. */
const NOT_ATTEMPTED = "MQB_NOT_ATTEMPTED";

/** Whether a message was skipped. That is no failure of its own: the route sends it again when its predecessors are settled. */
export function isNotAttempted(error: unknown): boolean {
  return codeOf(error) === NOT_ATTEMPTED;
}

/** The system errors of a connection that was never established. A handler's client library may throw them. */
const UNREACHABLE: ReadonlySet<unknown> = new Set(["ECONNREFUSED", "EHOSTUNREACH", "ENETUNREACH", "EAI_AGAIN"]);

/** Returns the first `outage` in the cause chain. The SDK's `errors.THROTTLED` and a refused connection are always one. */
export function outageOf(error: unknown): MqbError["outage"] {
  const link = findMqbError(error, ({ outage, code }) => outage !== undefined || code === "MQB_THROTTLED");
  if (link) return link.outage ?? "overloaded";

  const cause = rootCause(error);
  const isUnreachable = isError(cause) && "code" in cause && UNREACHABLE.has(cause.code);
  return isUnreachable && kindOf(error, "retryable") === "retryable" ? "unreachable" : undefined;
}

/** The last error of the cause chain. */
export function rootCause(error: unknown): unknown {
  return chain(error).at(-1);
}

/** The longest `retryAfterMs` of an error and its causes, or 0. */
export function requestedDelay(error: unknown): number {
  return Math.max(
    0,
    ...chain(error)
      .filter(isMqbError)
      .map(({ retryAfterMs = 0 }) => retryAfterMs),
  );
}

/** Joins the messages of the cause chain, omitting duplicates. It names the step in which a message has failed. */
export function describeError(error: unknown): string {
  const parts: string[] = [];
  for (const link of chain(error)) {
    const text = textOf(link);
    // Ignore the syscall and path suffix of Node errors: the wrapping error already names the path.
    const isRepeated = (candidate: string) => parts.some((part) => part.includes(candidate.replace(/, \w+ '.*'$/, "")));
    const named = withStep(link, text);
    if (!isRepeated(text) && !isRepeated(named)) parts.push(named);
  }
  return parts.length > 0 ? parts.join(": ") : inspect(error);
}

function withStep(link: object | string, text: string): string {
  const step = typeof link === "object" ? stepOf(link) : undefined;
  if (step === undefined) return text;

  const subject = isMqbError(link) ? link.subject : undefined;
  return subject && text.includes(subject) ? text.replace(subject, () => step) : `${step} failed: ${text}`;
}

function textOf(link: object | string): string {
  if (typeof link === "string") return link;
  const { message, name, errors } = link as Partial<AggregateError>;
  if (typeof message === "string" && message !== "") return message;
  // Node reports a failed connection to a multi-address host as an AggregateError without a message.
  if (Array.isArray(errors) && errors.length > 0) return errors.map(describeError).join(", ");
  return isError(link) ? (name ?? "Error") : inspect(link);
}

/** Converts any thrown value to an `Error`. */
export function asError(thrown: unknown): Error {
  return isError(thrown) ? thrown : new Error(`thrown value: ${inspect(thrown)}`);
}

function inspect(value: unknown): string {
  try {
    return typeof value === "object" && value !== null ? JSON.stringify(value) : String(value);
  } catch {
    return Object.prototype.toString.call(value);
  }
}
