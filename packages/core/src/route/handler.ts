import type { RoutePlan } from "../config/check-route.ts";
import type { Clock } from "../contract/clock.ts";
import type { EndpointConfig, UriConfig } from "../contract/config-types.ts";
import { ACCEPTED, DEAD_LETTERED, failed, type Outcome } from "../contract/disposition.ts";
import type { Publisher } from "../contract/endpoint.ts";
import type { BatchHandler, Handler } from "../contract/handler.ts";
import type { MaybePromise } from "../contract/maybe-promise.ts";
import { coreErrors } from "../errors/errors.ts";
import { asError, describeError, kindOf } from "../errors/mqb-error.ts";
import { batchOf, inheritPositions, type MessageBatch } from "../message/batch.ts";
import type { Message } from "../message/message.ts";
import type { FailurePolicy } from "./failure-policy.ts";
import { HandlerCaller } from "./handler-caller.ts";
import { HandlerQueue } from "./handler-queue.ts";

/** The options of `Bridge.route` that concern its handler. */
export interface HandlerOptions {
  readonly handler?: Handler | BatchHandler;
  /** Without a policy, a permanent handler error follows the route's `on_error`, and any other error nacks the message. */
  readonly onHandlerError?: HandlerErrorPolicy;
  /**
   * The maximum number of calls at a time, over all batches in flight. A positive integer. The messages of a batch are then
   * handled concurrently, and their results keep the order of the input. Default: one call per batch in flight.
   */
  readonly handlerConcurrency?: number;
  /**
   * Messages with equal keys are handled one at a time and published in the order of the input. A message is attempted up to
   * three times (or `onHandlerError.maxAttempts`) while the later ones of its key wait. After a nack the route reconnects,
   * so that none overtakes it. Messages for which the function returns nothing or throws share one key.
   */
  readonly handlerKey?: (message: Message) => string | number | bigint | null | undefined;
}

/** The result of applying a handler to a batch. */
export interface Handled {
  readonly publish: MessageBatch;
  /** Maps the outcomes of `publish` to the received batch. Messages acked without publishing count as accepted. */
  outcomes(sent: readonly Outcome[] | undefined): Outcome[];
}

/** What a route does when its handler throws. The output's `retry` and `dlq` middlewares do not cover the handler. */
export interface HandlerErrorPolicy {
  /** Calls per message, including the first. A permanent error is not retried. Default: 3. */
  readonly maxAttempts?: number;
  /** Delay before the first retry in milliseconds. It doubles with each attempt, up to 10 seconds. Default: 100. */
  readonly backoffMs?: number;
  /**
   * The output endpoint that receives the original message after the last attempt, with the cause in the metadata
   * `mq_bridge.dlq.error`. If that write fails, the message is nacked. A `connection` error is never dead-lettered.
   */
  readonly deadLetter: EndpointConfig<"output"> | UriConfig;
}

/** A route's handler with the state that outlives its connections. */
export interface RouteHandler extends HandlerOptions {
  readonly handler: Handler | BatchHandler;
  readonly queue: HandlerQueue | undefined;
}

/** @throws A `TypeError` or `RangeError` if the options are invalid. */
export function checkHandlerOptions(route: string, options: HandlerOptions): void {
  const { handler, onHandlerError, handlerConcurrency: limit, handlerKey } = options;
  const invalid = (option: string, requirement: string): string => `${option} of route "${route}" ${requirement}`;
  if (onHandlerError && !onHandlerError.deadLetter)
    throw new TypeError(invalid("onHandlerError", "requires a deadLetter endpoint"));
  if (handler && typeof handler !== "function" && typeof handler.batch !== "function")
    throw new TypeError(invalid("the handler", "must be a function, or an object with a batch function"));
  if (limit !== undefined && !(Number.isInteger(limit) && limit >= 1))
    throw new RangeError(invalid("handlerConcurrency", `must be an integer from 1, not ${limit}`));
  if (handlerKey !== undefined && typeof handlerKey !== "function")
    throw new TypeError(invalid("handlerKey", "must be a function of the message"));
  if (!handler && (limit !== undefined || handlerKey))
    throw new TypeError(invalid(handlerKey ? "handlerKey" : "handlerConcurrency", "requires a handler"));
}

export function toRouteHandler(options: HandlerOptions, plan: RoutePlan): RouteHandler | undefined {
  const { handler, handlerConcurrency: limit, handlerKey } = options;
  const queue = limit !== undefined || handlerKey ? new HandlerQueue(limit ?? plan.options.concurrency) : undefined;
  return handler ? { ...options, handler, queue } : undefined;
}

/** The circumstances of one connection. */
interface RunnerContext {
  readonly plan: RoutePlan;
  readonly clock: Clock;
  readonly policy: FailurePolicy;
  /** The open endpoint of `HandlerErrorPolicy.deadLetter`. */
  readonly deadLetter: Publisher | undefined;
}

/** Applies a handler and its error policy to batches. */
export class HandlerRunner {
  private readonly route: string;
  private readonly publisher: Publisher | undefined;
  private readonly caller: HandlerCaller;
  /** Serializes dead-letter writes, because the endpoint may not support concurrent sends. */
  private lastWrite: Promise<unknown> = Promise.resolve();

  constructor(options: RouteHandler, { plan, clock, policy, deadLetter }: RunnerContext) {
    const { handler, queue, onHandlerError, handlerKey } = options;
    this.route = plan.name;
    this.publisher = deadLetter;
    this.caller = new HandlerCaller({
      handler,
      route: plan.name,
      clock,
      originKeys: plan.input.input!.originKeys,
      maxAttempts: onHandlerError?.maxAttempts ?? (onHandlerError || handlerKey ? 3 : 1),
      backoffMs: onHandlerError?.backoffMs ?? 100,
      queue,
      keyOf: handlerKey && ((batch, index) => keyOf(handlerKey, batch, index)),
      onFailure: (batch, index, thrown, signal) => this.fail(batch, index, thrown, signal),
      isRedelivered: (error) => policy.isRedelivered(error),
    });
  }

  /** Never rejects: a failure becomes the outcome of its message. */
  async run(batch: MessageBatch, signal: AbortSignal): Promise<Handled> {
    const results = await this.caller.run(batch, signal);
    const { messages, origins, failures } = results;
    const merge = (sent: readonly Outcome[] = []): Outcome[] => {
      const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
      for (const [index, outcome] of failures) outcomes[index] = outcome;
      for (let i = 0; i < sent.length; i++) outcomes[origins[i]!] = sent[i]!;
      return results.keepOrder(outcomes);
    };
    return { publish: inheritPositions(batchOf(messages), batch, origins), outcomes: merge };
  }

  private fail(batch: MessageBatch, index: number, thrown: unknown, signal: AbortSignal): MaybePromise<Outcome> {
    const error = asFailure(thrown, batch, index, this.route);
    const kind = kindOf(error, "retryable");
    if (!this.publisher || signal.aborted || (kind !== "retryable" && kind !== "permanent")) return failed(error);
    const write = this.lastWrite.then(() => this.deadLetter(batch, index, error, signal));
    this.lastWrite = write;
    return write;
  }

  private async deadLetter(batch: MessageBatch, index: number, error: unknown, signal: AbortSignal): Promise<Outcome> {
    try {
      const letter = batch.at(index).with({ metadata: { "mq_bridge.dlq.error": describeError(error) } });
      const [outcome] = (await this.publisher!.send(batchOf([letter]), signal)) ?? [];
      if (outcome?.type === "failed") throw outcome.error;
      return DEAD_LETTERED;
    } catch (cause) {
      return failed(coreErrors.DEAD_LETTER_FAILED({ route: this.route }, { cause }));
    }
  }
}

function asFailure(thrown: unknown, batch: MessageBatch, index: number, route: string): unknown {
  try {
    const cause = asError(thrown);
    // The wrapper must not hide the kind that the handler's own error has.
    if (kindOf(thrown, "retryable") !== "retryable") return cause;
    return coreErrors.HANDLER_FAILED({ route, id: batch.id(index) }, { cause });
  } catch (unreadable) {
    return unreadable;
  }
}

function keyOf(key: NonNullable<HandlerOptions["handlerKey"]>, batch: MessageBatch, index: number): string | undefined {
  try {
    return key(batch.at(index))?.toString();
  } catch {
    // The handler decides whether the message is invalid.
    return undefined;
  }
}
