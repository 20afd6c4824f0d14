import type { RoutePlan } from "../config/check-route.ts";
import { MAX_TIMER } from "../config/route-options.ts";
import type { BatchHandler, Handler } from "../contract/handler.ts";
import { coreErrors } from "../errors/errors.ts";
import { asError, findMqbError, isNotAttempted, kindOf } from "../errors/mqb-error.ts";
import type { MessageBatch } from "../message/batch.ts";
import type { Message } from "../message/message.ts";
import { HandlerCaller, type HandlerCallerOptions } from "./handler-caller.ts";
import { HandlerQueue } from "./handler-queue.ts";

/** The options of `Bridge.route` that concern its handler. */
export interface HandlerOptions {
  readonly handler?: Handler | BatchHandler;
  /**
   * The maximum number of calls at a time, over all batches in flight. A positive integer. The messages of a batch are then
   * handled concurrently. Their results keep the order of the input, but a reply leaves when its call ends. Default: one call per batch in flight.
   */
  readonly handlerConcurrency?: number;
  /**
   * Messages with equal keys are handled one at a time and published in the order of the input. While a message is retried,
   * the later ones of its key wait. Messages for which the function returns nothing or throws share one key.
   */
  readonly handlerKey?: (message: Message) => string | number | bigint | null | undefined;
  /**
   * The deadline of each call, in milliseconds. It then aborts `context.signal` and fails the message with the retryable error
   * `MQB_CORE_HANDLER_TIMEOUT`. A late result is discarded, but the call may still be running during the retry. Default: none.
   */
  readonly handlerTimeoutMs?: number;
}

/** A route's handler with the state that outlives its connections. */
export interface RouteHandler extends HandlerOptions {
  readonly handler: Handler | BatchHandler;
  readonly queue: HandlerQueue | undefined;
  readonly caller: HandlerCaller;
}

/** @throws A `TypeError` or `RangeError` if the options are invalid. */
export function checkHandlerOptions(route: string, options: HandlerOptions): void {
  const { handler, handlerConcurrency: limit, handlerKey, handlerTimeoutMs: timeoutMs } = options;
  const invalid = (option: string, requirement: string): string => `${option} of route "${route}" ${requirement}`;
  if ("onHandlerError" in options)
    throw new TypeError(invalid("onHandlerError", "is not an option: set dead_letter and max_attempts on the route"));
  if (handler && typeof handler !== "function" && typeof handler.batch !== "function")
    throw new TypeError(invalid("the handler", "must be a function, or an object with a batch function"));
  if (limit !== undefined && !(Number.isInteger(limit) && limit >= 1))
    throw new RangeError(invalid("handlerConcurrency", `must be an integer from 1, not ${limit}`));
  if (handlerKey !== undefined && typeof handlerKey !== "function")
    throw new TypeError(invalid("handlerKey", "must be a function of the message"));
  if (timeoutMs !== undefined && !(Number.isInteger(timeoutMs) && timeoutMs >= 1 && timeoutMs <= MAX_TIMER))
    throw new RangeError(invalid("handlerTimeoutMs", `must be an integer from 1 to ${MAX_TIMER}, not ${timeoutMs}`));

  for (const option of ["handlerKey", "handlerConcurrency", "handlerTimeoutMs"] as const) {
    if (!handler && options[option] !== undefined) throw new TypeError(invalid(option, "requires a handler"));
  }
}

export function toRouteHandler(
  options: HandlerOptions,
  plan: RoutePlan,
  { clock, log }: Pick<HandlerCallerOptions, "clock" | "log">,
): RouteHandler | undefined {
  const { handler, handlerConcurrency: limit, handlerKey } = options;
  if (!handler) return undefined;

  // Two requests must not wait for each other only because they share a batch.
  const { concurrency } = plan.options;
  const needsQueue =
    limit !== undefined || handlerKey !== undefined || (concurrency > 1 && plan.delivery.repliesOvertake);
  const queue = needsQueue ? new HandlerQueue(limit ?? concurrency) : undefined;

  const caller = new HandlerCaller({
    handler,
    queue,
    timeoutMs: options.handlerTimeoutMs,
    route: plan.name,
    path: "handler",
    originKeys: plan.input.input!.originKeys,
    positions: plan.positions,
    replyOnly: plan.output.output!.replyOnly,
    clock,
    log: log.module?.("handler") ?? log,
  });
  return { ...options, handler, queue, caller };
}

/** Returns the error with which a message fails after its handler has thrown. */
export function handlerFailure(thrown: unknown, batch: MessageBatch, index: number, route: string): unknown {
  try {
    const cause = asError(thrown);
    // The wrapper must not hide the kind that the handler's own error has. `NOT_ATTEMPTED` from the handler's own send
    // is wrapped too, or the route would take this message for skipped.
    if (kindOf(thrown, "retryable") !== "retryable" && !isNotAttempted(thrown)) return cause;
    return coreErrors.HANDLER_FAILED({ route, id: batch.id(index) }, { cause });
  } catch (unreadable) {
    return unreadable;
  }
}

/** Whether a handler has thrown the error. That includes the `handler` middleware, which is a part of the output. */
export function isHandlerFailure(error: unknown): boolean {
  return findMqbError(error, ({ code }) => code.endsWith("_HANDLER_FAILED")) !== undefined;
}

/** The key of each message, or `undefined` if the route has no `handlerKey`. */
export function keysOf(batch: MessageBatch, handler: RouteHandler | undefined): (string | undefined)[] | undefined {
  const key = handler?.handlerKey;
  return key && Array.from({ length: batch.length }, (_, index) => keyOf(key, batch, index));
}

function keyOf(key: NonNullable<HandlerOptions["handlerKey"]>, batch: MessageBatch, index: number): string | undefined {
  try {
    return key(batch.at(index))?.toString();
  } catch {
    // The handler decides whether the message is invalid.
    return undefined;
  }
}
