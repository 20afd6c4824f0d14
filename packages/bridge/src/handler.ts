import type { ConfigSchema, Handler, HandlerContext, MaybePromise, Message, SchemaIssue } from "@mqb/core/plugin";
import { errors } from "./errors.ts";

export interface TypedOptions {
  /** Parses the payload before validation. Default: `message.json()`. */
  readonly parse?: (message: Message) => unknown;
}

/**
 * Creates a handler whose result is published, or sent as the reply: see `HandlerResult`. With a Standard Schema (zod, valibot,
 * arktype, …), the function receives the validated payload, and invalid payloads fail permanently.
 * @example
 * command(orderSchema, async (order, _message, { signal }) => await prices.quote(order, signal));
 */
export function command(handle: Handler): Handler;
export function command<Value>(
  schema: ConfigSchema<Value>,
  handle: (value: Value, message: Message, context: HandlerContext) => ReturnType<Handler>,
  options?: TypedOptions,
): Handler;
export function command(...args: readonly unknown[]): Handler {
  return resolveHandler<Awaited<ReturnType<Handler>>>(args);
}

/** Creates a handler that publishes nothing. Each message is acknowledged when the function completes. */
export function event(handle: (message: Message, context: HandlerContext) => unknown): Handler;
export function event<Value>(
  schema: ConfigSchema<Value>,
  handle: (value: Value, message: Message, context: HandlerContext) => unknown,
  options?: TypedOptions,
): Handler;
export function event(...args: readonly unknown[]): Handler {
  const handle = resolveHandler<unknown>(args);
  return (message, context) => then(handle(message, context), () => undefined);
}

function resolveHandler<Result>(
  args: readonly unknown[],
): (message: Message, context: HandlerContext) => MaybePromise<Result> {
  const [first, handle, options] = args;
  if (typeof first === "function" && handle === undefined)
    return first as (message: Message, context: HandlerContext) => MaybePromise<Result>;
  const schema = first as Partial<ConfigSchema> | null | undefined;
  if (typeof handle === "function" && typeof schema?.["~standard"]?.validate === "function") {
    const typed = handle as (value: unknown, message: Message, context: HandlerContext) => MaybePromise<Result>;
    return withValue(schema as ConfigSchema, typed, options as TypedOptions | undefined);
  }
  throw new TypeError("a handler requires a function, or a Standard Schema and a function");
}

/** Wraps a function so that it receives the validated payload. */
export function withValue<Value, Result>(
  schema: ConfigSchema<Value>,
  handle: (value: Value, message: Message, context: HandlerContext) => MaybePromise<Result>,
  { parse = (message) => message.json() }: TypedOptions = {},
): (message: Message, context: HandlerContext) => MaybePromise<Result> {
  const { validate } = schema["~standard"];
  return (message, context) =>
    then(validate(parse(message)), (result) => {
      if (result.issues) throw errors.INVALID({ id: message.id, issues: result.issues.map(issueText) });
      return handle(result.value, message, context);
    });
}

function issueText({ path = [], message }: SchemaIssue): string {
  const steps = path.map((step) => String(typeof step === "object" ? step.key : step));
  return steps.length > 0 ? `${steps.join(".")}: ${message}` : message;
}

/** Like `Promise.then`, but synchronous for a plain value, so that synchronous handlers allocate no promise. */
function then<A, B>(result: MaybePromise<A>, next: (value: A) => MaybePromise<B>): MaybePromise<B> {
  return isThenable(result) ? result.then(next) : next(result);
}

function isThenable<T>(value: MaybePromise<T>): value is Promise<T> {
  return typeof (value as { then?: unknown } | null | undefined)?.then === "function";
}

export interface KindHandlerOptions {
  /** Handles messages whose kind is missing or has no handler. */
  readonly fallback?: Handler;
  /** Without a fallback: `fail` with a permanent error (default), `pass` the message through, or `drop` it. */
  readonly onUnknownKind?: "fail" | "pass" | "drop";
}

/** Creates a handler that dispatches on the `kind` metadata of each message. */
export function handlerByKind(handlers: Readonly<Record<string, Handler>>, options: KindHandlerOptions = {}): Handler {
  const byKind = new Map(Object.entries(handlers));
  const unknown = options.onUnknownKind ?? "fail";
  return (message, context) => {
    const kind = message.metadata.get("kind");
    const handler = (kind === undefined ? undefined : byKind.get(kind)) ?? options.fallback;
    if (handler) return handler(message, context);
    if (unknown === "pass") return message;
    if (unknown === "drop") return undefined;
    throw errors.UNKNOWN_KIND({ kind, known: [...byKind.keys()] });
  };
}
