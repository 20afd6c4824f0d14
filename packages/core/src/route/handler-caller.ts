import { sleep } from "../contract/abort.ts";
import { bisect } from "../contract/bisect.ts";
import type { Clock } from "../contract/clock.ts";
import { failed, type Outcome } from "../contract/disposition.ts";
import type { BatchHandler, Handler } from "../contract/handler.ts";
import type { MaybePromise } from "../contract/maybe-promise.ts";
import { coreErrors } from "../errors/errors.ts";
import { asError, describeError, isMqbError, kindOf } from "../errors/mqb-error.ts";
import type { MessageBatch } from "../message/batch.ts";
import { Message } from "../message/message.ts";
import { inheritOrigin } from "../message/origin.ts";
import { createBackoff } from "./backoff.ts";
import type { HandlerQueue } from "./handler-queue.ts";
import { Yielder } from "./yielder.ts";

export interface HandlerCallerOptions {
  readonly handler: Handler | BatchHandler;
  readonly route: string;
  readonly clock: Clock;
  /** See `InputCapabilities.originKeys`. */
  readonly originKeys: readonly string[] | undefined;
  /** Calls per message, including the first. */
  readonly maxAttempts: number;
  /** The delay before the first retry in milliseconds. It doubles with each attempt, up to 10 seconds. */
  readonly backoffMs: number;
  /** Without a queue, the messages of a batch are handled sequentially. */
  readonly queue: HandlerQueue | undefined;
  /** Requires `queue`. `undefined` is a key like any other. Must not throw. */
  readonly keyOf: ((batch: MessageBatch, index: number) => string | undefined) | undefined;
  /** Creates the message that the handler receives. Default: `batch.at`. */
  messageAt?(batch: MessageBatch, index: number): Message;
  /** Decides the outcome of a message after its last attempt. Must not throw. */
  onFailure(batch: MessageBatch, index: number, error: unknown, signal: AbortSignal): MaybePromise<Outcome>;
  /** Whether the source delivers a message again that has failed with this error. */
  isRedelivered(error: unknown): boolean;
}

/** What a handler made of a batch. A message that is in neither `origins` nor `failures` had no result. */
export interface HandlerResults {
  /** In the order of the input. */
  readonly messages: readonly Message[];
  /** For each of them, its index in the batch. */
  readonly origins: readonly number[];
  /** The outcomes of the failed messages, by index. */
  readonly failures: ReadonlyMap<number, Outcome>;
  /**
   * Fails each message that follows one with the same key that will be redelivered, so that both are redelivered in order.
   * Call it with the outcomes of the whole batch, after the sink has responded.
   */
  keepOrder(outcomes: Outcome[]): Outcome[];
}

/** One batch while it is being handled. */
interface Work {
  readonly batch: MessageBatch;
  readonly signal: AbortSignal;
  /** The sequence number of its first message. */
  readonly first: number;
  readonly keys: readonly (string | undefined)[] | undefined;
  /** By index: `null` for a success without a result, and `undefined` unless the message has succeeded. */
  readonly results: (Message | null | undefined)[];
  readonly failures: Map<number, Outcome>;
}

/** A handler's results for the messages at `indices`, or what it threw. */
type Call = { readonly indices: readonly number[] } & ({ readonly returned: unknown } | { readonly error: unknown });

/**
 * Calls a handler for the batches of one connection: retries, bisection, the concurrency limit and the order of keys.
 *
 * With keys, a message is retried in place, while the later ones of its key wait. If it fails and will be redelivered, the
 * caller is halted: no later message is passed to the handler, and each fails with a `connection` error. The source then
 * starts again at its oldest unacknowledged message, with a new caller.
 */
export class HandlerCaller {
  private readonly options: HandlerCallerOptions;
  private readonly yielder = new Yielder();
  private nextSequence = 0;
  /** The earliest message that will be redelivered, and the outcome of those after it. */
  private halt: { readonly sequence: number; readonly outcome: Outcome } | undefined;

  constructor(options: HandlerCallerOptions) {
    this.options = options;
  }

  /** Call it in the order of the input. Never rejects. */
  async run(batch: MessageBatch, signal: AbortSignal): Promise<HandlerResults> {
    const { handler, queue, keyOf } = this.options;
    const indices = Array.from({ length: batch.length }, (_, index) => index);
    const keys = keyOf && indices.map((index) => keyOf(batch, index));
    const work: Work = { batch, signal, first: this.nextSequence, keys, results: [], failures: new Map() };
    this.nextSequence += batch.length;
    if (typeof handler !== "function") await this.submit(work, indices);
    else if (queue) await Promise.all(indices.map((index) => this.submit(work, [index])));
    else await this.callEach(work, handler);
    const origins = indices.filter((index) => work.results[index]);
    const messages = origins.map((index) => work.results[index]!);
    return { messages, origins, failures: work.failures, keepOrder: (outcomes) => this.keepOrder(keys, outcomes) };
  }

  /** The default mode, in which a synchronous handler that succeeds needs no promise. */
  private async callEach(work: Work, handler: Handler): Promise<void> {
    for (let index = 0; index < work.batch.length; index++) {
      try {
        work.signal.throwIfAborted();
        const message = this.messageAt(work, index);
        const returned = handler(message);
        work.results[index] = this.toResult(isThenable(returned) ? await returned : returned, message);
      } catch (error) {
        await this.handle(work, [index], { indices: [index], error });
      }
      const pause = this.yielder.yieldIfDue();
      if (pause) await pause;
    }
  }

  private submit(work: Work, indices: readonly number[]): Promise<void> {
    const { keys } = work;
    if (!keys) return this.handle(work, indices);
    const ownKeys = indices.map((index) => keys[index]);
    return this.options.queue!.inOrder(ownKeys, () => this.handle(work, indices));
  }

  /** Gives each message a result or a failure. `firstCall` is the first attempt, if that was already made. */
  private handle(work: Work, indices: readonly number[], firstCall?: Call): Promise<void> {
    return bisect(indices, indices, {
      // Retrying every half would multiply the delays.
      write: (part) => this.attempt(work, part, part.length === indices.length || part.length === 1, firstCall),
      reject: (index, error) => this.fail(work, index, error),
      stopIndex: () => Number.POSITIVE_INFINITY,
      skip: () => {},
    });
  }

  /** Calls the handler until the messages are settled. Returns a thrown error that a single message may have caused. */
  private async attempt(work: Work, indices: readonly number[], retriesAnyError: boolean, firstCall?: Call) {
    const { maxAttempts, backoffMs, clock } = this.options;
    let backoff: ReturnType<typeof createBackoff> | undefined;
    for (let attempt = 1; ; attempt++) {
      const call = attempt === 1 && firstCall ? firstCall : await this.callInSlot(work, indices);
      const canRetry = attempt < maxAttempts && !work.signal.aborted;
      if ("returned" in call) {
        if (await this.settleReturned(work, call.indices, call.returned, canRetry)) return undefined;
      } else {
        const { error } = call;
        const mayBeOneMessage = kindOf(error, "permanent") === "permanent" && !work.signal.aborted;
        if (!canRetry || !isRetryable(error) || (mayBeOneMessage && !retriesAnyError)) {
          if (mayBeOneMessage) return { error };
          for (const index of call.indices) await this.fail(work, index, error);
          return undefined;
        }
      }
      backoff ??= createBackoff(backoffMs);
      await sleep(clock, backoff.next(), work.signal);
    }
  }

  private callInSlot(work: Work, indices: readonly number[]): Promise<Call> {
    const { queue } = this.options;
    return queue ? queue.withSlot(() => this.call(work, indices)) : this.call(work, indices);
  }

  /** Passes those of the messages that are not settled to the handler. */
  private async call(work: Work, candidates: readonly number[]): Promise<Call> {
    const { handler } = this.options;
    const pause = this.yielder.yieldIfDue();
    if (pause) await pause;
    const indices = candidates.filter((index) => work.results[index] === undefined && !this.hasFailed(work, index));
    if (indices.length === 0) return { indices, returned: undefined };
    try {
      work.signal.throwIfAborted();
      const messages = indices.map((index) => this.messageAt(work, index));
      if (typeof handler === "function")
        return { indices, returned: [this.toResult(await handler(messages[0]!), messages[0]!)] };
      const returned: unknown = await handler.batch(messages);
      if (returned === undefined) return { indices, returned };
      if (!Array.isArray(returned) || returned.length !== indices.length) {
        const what = Array.isArray(returned) ? `${returned.length} results` : typeof returned;
        throw coreErrors.BATCH_RESULT({ route: this.options.route, what, count: indices.length });
      }
      return { indices, returned: messages.map((message, at) => this.toBatchResult(returned[at], message)) };
    } catch (error) {
      return { indices, error };
    }
  }

  /** Returns `false` if some of the messages need another attempt. */
  private async settleReturned(work: Work, indices: readonly number[], returned: unknown, canRetry: boolean) {
    const results = returned as readonly (Message | Error | null)[] | undefined;
    /** The keys of earlier messages that are not settled. The results of their successors are discarded. */
    const unsettledKeys = new Set<string | undefined>();
    let isSettled = true;
    for (const [at, index] of indices.entries()) {
      const result = results?.[at] ?? null;
      const key = work.keys?.[index];
      if (work.keys && unsettledKeys.has(key)) this.hasFailed(work, index);
      else if (!isError(result)) work.results[index] = result;
      else if (canRetry && isRetryable(result)) {
        unsettledKeys.add(key);
        isSettled = false;
      } else {
        await this.fail(work, index, result);
        if (this.halt && this.halt.sequence <= work.first + index) unsettledKeys.add(key);
      }
    }
    return isSettled;
  }

  private async fail(work: Work, index: number, error: unknown): Promise<void> {
    if (work.results[index] !== undefined || this.hasFailed(work, index)) return;
    const outcome = await this.options.onFailure(work.batch, index, error, work.signal);
    work.failures.set(index, outcome);
    const sequence = work.first + index;
    const successor = work.keys && this.successorOutcome(outcome);
    if (successor && !(this.halt && this.halt.sequence < sequence)) this.halt = { sequence, outcome: successor };
  }

  /** Whether a message has failed. One that follows the halt fails now. */
  private hasFailed({ failures, first }: Work, index: number): boolean {
    if (this.halt && first + index > this.halt.sequence && !failures.has(index)) failures.set(index, this.halt.outcome);
    return failures.has(index);
  }

  /** The outcome of the messages that must not overtake one with this outcome, if it will be redelivered. */
  private successorOutcome(outcome: Outcome): Outcome | undefined {
    if (outcome.type !== "failed" || !this.options.isRedelivered(outcome.error)) return undefined;
    return failed(coreErrors.KEY_ORDER({ reason: describeError(outcome.error) }));
  }

  private keepOrder(keys: Work["keys"], outcomes: Outcome[]): Outcome[] {
    if (!keys) return outcomes;
    const redelivered = new Map<string | undefined, Outcome>();
    for (const [index, outcome] of outcomes.entries()) {
      const earlier = redelivered.get(keys[index]);
      if (outcome.type !== "failed") outcomes[index] = earlier ?? outcome;
      else if (!earlier && this.options.isRedelivered(outcome.error))
        // The same error, so that an outer `retry` resends both. A permanent one would be blamed on the wrong message.
        redelivered.set(keys[index], isRetryable(outcome.error) ? outcome : this.successorOutcome(outcome)!);
    }
    return outcomes;
  }

  private messageAt({ batch }: Work, index: number): Message {
    return this.options.messageAt?.(batch, index) ?? batch.at(index);
  }

  private toResult(returned: unknown, original: Message): Message | null {
    if (returned === undefined || returned === null) return null;
    if (!isMessage(returned)) throw coreErrors.HANDLER_RESULT({ route: this.options.route, what: typeof returned });
    return inheritOrigin(returned, original, this.options.originKeys);
  }

  /** An invalid entry fails only its message, because the call has taken effect. */
  private toBatchResult(returned: unknown, original: Message): Message | Error | null {
    try {
      return isError(returned) ? returned : this.toResult(returned, original);
    } catch (error) {
      return asError(error);
    }
  }
}

function isRetryable(error: unknown): boolean {
  return kindOf(error, "retryable") === "retryable";
}

function isError(value: unknown): value is Error {
  return value instanceof Error || isMqbError(value);
}

function isThenable(value: unknown): value is Promise<unknown> {
  return typeof (value as { then?: unknown } | null | undefined)?.then === "function";
}

/** Also true for a message of another copy of core. */
function isMessage(value: object): value is Message {
  if (value instanceof Message) return true;
  const { payload, id, metadata } = value as Partial<Message>;
  return payload instanceof Uint8Array && typeof id === "string" && metadata instanceof Map;
}
