import { assertReadOnly } from "../open/read-only.ts";
import type { BridgeScope } from "../open/scope.ts";
import type { RoutePlan } from "../../config/check-route.ts";
import { AbortScope } from "../../contract/abort.ts";
import { bisect } from "../../contract/bisect.ts";
import type { Clock } from "../../util/clock.ts";
import type { BatchHandler, Handler, HandlerContext, HandlerModule, HandlerWrapper } from "../../contract/handler.ts";
import type { Logger } from "../../contract/log.ts";
import { chain } from "../../errors/chain.ts";
import { coreErrors } from "../../errors/errors.ts";
import { asError, codeOf, describeError, isError, kindOf } from "../../errors/mqb-error.ts";
import type { Message } from "../../message/message.ts";
import { Semaphore, TimerGroup, type Wakeup, Yielder } from "../../util/async.ts";
import { type ResultOptions, toResults } from "./handler.ts";

export interface HandlerCallerOptions extends ResultOptions {
  readonly handler: Handler | BatchHandler;
  /** The maximum number of calls at a time. */
  readonly concurrency: number;
  /** The deadline of each call, in milliseconds. It excludes the wait for a slot. */
  readonly timeoutMs: number | undefined;
  /** Woken when `isSaturated` may have become false. */
  readonly slotReleased: Wakeup | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Messages to pass to the handler, each named by its index in a batch. Each gets one of the `on…` callbacks. */
export interface HandlerCalls {
  /** In ascending order. */
  readonly indices: readonly number[];
  /** By index. A message without a key is independent of all others. */
  readonly keys: readonly (string | undefined)[] | undefined;
  /** The parent of each `HandlerContext.signal`. */
  readonly signal: AbortSignal;
  /** See `OpenContext.handlerWrappers`. */
  readonly wrappers: ReadonlyMap<string, HandlerWrapper>;
  messageAt(index: number): Message;
  /** See `HandlerContext.attempt`. */
  attemptOf(index: number): number;
  /** Called just before the handler. `false` skips the message, and the later ones of its key. */
  start(index: number): boolean;
  onSkipped(index: number): void;
  /** @param results Empty if there is nothing to publish. */
  onResult(index: number, results: readonly Message[]): void;
  /**
   * @param suspects The number of messages of which any one may have caused the error. It exceeds 1 if a batch timed out.
   * @returns `true` if the message is not settled by this failure, which skips the later ones of its key.
   */
  onError(index: number, error: unknown, suspects: number): boolean;
}

/** The keys of the messages that were skipped, or have failed and are not settled. */
type BlockedKeys = Set<string>;

/** What the workers of one `run` share. */
interface Run {
  readonly calls: HandlerCalls;
  readonly blocked: BlockedKeys;
  /** See `abandonedCalls`. */
  readonly abandoned: ReadonlyMap<string | undefined, Promise<unknown>>;
}

/** Holds one slot, and makes one call after another. */
interface Worker extends Run {
  /** The messages of its latest call, and what the handler returned. */
  indices: readonly number[];
  returned: unknown;
}

/**
 * Returns the caller of a route's handler, or `undefined` if the route has none.
 * @throws A `config` error if the handler's module cannot be loaded.
 */
export async function openHandler(
  plan: RoutePlan,
  bridge: BridgeScope,
  slotReleased?: Wakeup,
): Promise<HandlerCaller | undefined> {
  if (!plan.handler) return undefined;

  const { run, module, timeoutMs } = plan.handler;
  return new HandlerCaller({
    handler: run ?? (await loadModule(module!, bridge)),
    concurrency: plan.options.concurrency,
    timeoutMs,
    slotReleased,
    originKeys: plan.input.input.originKeys,
    positions: plan.positions,
    replyOnly: plan.output.output.replyOnly,
    clock: bridge.clock,
    log: bridge.log.module?.("handler") ?? bridge.log,
  });
}

function loadModule(module: HandlerModule, bridge: BridgeScope): Promise<Handler | BatchHandler> {
  const { loadHandler, readOnly, baseDir } = bridge;
  if (!loadHandler) throw coreErrors.CANNOT_LOAD_HANDLER({ file: module.file });

  const ifImpure = "its code could have any effect; if it has none, set pure: true";
  if (readOnly) assertReadOnly(`the handler ${module.file}`, () => module.pure || ifImpure);
  return loadHandler(module, baseDir);
}

/**
 * The errors with which calls have ended. They keep their own kind and code, so only their identity tells where they
 * came from.
 */
const handlerErrors = new WeakSet<object>();

/** Whether a handler call has ended with this error or one of its causes. */
export function cameFromHandler(error: unknown): boolean {
  return chain(error).some((link) => typeof link === "object" && handlerErrors.has(link));
}

/**
 * Makes one attempt per message, within the concurrency limit and in the order of each key. Retries are the route's task.
 *
 * Each `run` has workers, and a worker keeps its slot until the run has no message left to start. Earlier runs are therefore
 * finished first, which lets a cumulative position advance.
 *
 * Invariants:
 * - At most `concurrency` calls run at a time, not counting those that have timed out.
 * - The calls of one key never overlap, even across a reconnect, unless the earlier one has timed out.
 */
export class HandlerCaller {
  private readonly options: HandlerCallerOptions;
  private readonly slots: Semaphore;
  private readonly yielder = new Yielder();
  private readonly workers = new Set<Worker>();
  /** The timeouts of the running calls. */
  private readonly timers: TimerGroup;

  constructor(options: HandlerCallerOptions) {
    this.options = options;
    this.slots = new Semaphore(options.concurrency);
    this.timers = new TimerGroup(options.clock);
  }

  /** Whether messages are waiting for a slot, so that further ones could not start either. */
  get isSaturated(): boolean {
    return this.slots.hasWaiters;
  }

  /** Resolves when every call has ended. Rejects only if a callback throws. */
  async run(calls: HandlerCalls): Promise<void> {
    const { handler, concurrency } = this.options;
    const run: Run = { calls, blocked: new Set(), abandoned: this.abandonedCalls() };
    if (typeof handler !== "function")
      return await this.startWorker(run, (worker) => this.callWithBatch(worker, handler));

    const shares = shareOut(calls, concurrency);
    await Promise.all(shares.map((share) => this.startWorker(run, (worker) => this.callEach(worker, share, handler))));
  }

  /** Call it when the route ends, so that the timeout of an abandoned call does not keep the process alive. */
  cancelTimeouts(): void {
    this.timers.cancelAll();
  }

  private async startWorker(run: Run, work: (worker: Worker) => Promise<void>): Promise<void> {
    const worker: Worker = { ...run, indices: [], returned: undefined };
    this.workers.add(worker);
    try {
      await this.slots.run(() => work(worker));
    } finally {
      this.workers.delete(worker);
      this.options.slotReleased?.wake();
    }
  }

  /**
   * Returns the calls that the route has abandoned at a reconnect or a rebalance and that are still running, by key. The next
   * call of such a key waits for it, or the older message could take effect last.
   */
  private abandonedCalls(): Map<string | undefined, Promise<unknown>> {
    const running = new Map<string | undefined, Promise<unknown>>();
    for (const { calls, indices, returned } of this.workers) {
      if (!calls.signal.aborted) continue;
      for (const index of indices) running.set(calls.keys?.[index], Promise.allSettled([returned]));
    }
    running.delete(undefined);
    return running;
  }

  /**
   * Calls the handler with one message after another. It awaits only a result that is a promise, which keeps a
   * synchronous handler fast.
   */
  private async callEach(worker: Worker, indices: Iterable<number>, handler: Handler): Promise<void> {
    const { calls, blocked, abandoned } = worker;

    for (const index of indices) {
      const earlier = abandoned.get(calls.keys?.[index]);
      if (earlier) await earlier;
      if (!start(calls, index, blocked)) continue;

      const call = new HandlerCall(calls.signal, calls.attemptOf(index), this.options.log);
      try {
        const message = calls.messageAt(index);
        const returned = this.invoke(worker, [index], call, [message], () => handler(message, call));
        calls.onResult(index, toResults(isThenable(returned) ? await returned : returned, message, this.options));
      } catch (error) {
        fail(calls, index, error, blocked);
      } finally {
        call.end();
      }

      const pause = this.yielder.yieldIfDue();
      if (pause) await pause;
    }
  }

  /** Calls a batch handler, and halves the batch after an error that one message may have caused. */
  private async callWithBatch(worker: Worker, handler: BatchHandler): Promise<void> {
    const { calls, blocked, abandoned } = worker;
    for (const index of abandoned.size > 0 ? calls.indices : []) await abandoned.get(calls.keys?.[index]);

    const write = async (candidates: readonly number[]) => {
      const pause = this.yielder.yieldIfDue();
      if (pause) await pause;

      const indices = candidates.filter((index) => start(calls, index, blocked));
      try {
        if (indices.length > 0) await this.callOnce(worker, indices, handler);
      } catch (error) {
        const mayBeOneMessage = kindOf(error, "permanent") === "permanent";
        if (mayBeOneMessage && indices.length > 1) return { error };

        // Leave the halving after a timeout to the route's retries. Here it would take one timeout per message during an outage.
        const suspects = codeOf(error) === coreErrors.HANDLER_TIMEOUT.code ? indices.length : 1;
        for (const index of indices) fail(calls, index, error, blocked, suspects);
      }
      return undefined;
    };

    await bisect(calls.indices, calls.indices, {
      write,
      reject: (index, error) => fail(calls, index, error, blocked),
      stopIndex: () => Number.POSITIVE_INFINITY,
      skip: () => {},
    });
  }

  private async callOnce(worker: Worker, indices: readonly number[], handler: BatchHandler): Promise<void> {
    const { calls, blocked } = worker;
    const messages = indices.map((index) => calls.messageAt(index));
    const attempt = indices.reduce((highest, index) => Math.max(highest, calls.attemptOf(index)), 1);
    const call = new HandlerCall(calls.signal, attempt, this.options.log);
    let returned: unknown;
    try {
      returned = await this.invoke(worker, indices, call, messages, () => handler.batch(messages, call));
    } finally {
      call.end();
    }

    returned ??= messages.map(() => null);
    if (!(Array.isArray(returned) && returned.length === indices.length)) {
      const what = Array.isArray(returned) ? `${returned.length} results` : typeof returned;
      throw coreErrors.BATCH_RESULT({ what, count: indices.length });
    }

    const failedKeys: BlockedKeys = new Set();
    for (const [at, index] of indices.entries()) {
      // Discard the result and call again later, because it must take effect after the failed message of its key.
      if (isBlocked(calls, index, failedKeys)) {
        calls.onSkipped(index);
        continue;
      }

      const result = this.toBatchResult(returned[at], messages[at]!);
      if (isError(result)) fail(calls, index, result, failedKeys);
      else calls.onResult(index, result);
    }
    for (const key of failedKeys) blocked.add(key);
  }

  /** Runs one call. The wrappers are outside the timeout, so that they see it as the error of the call. */
  private invoke(
    worker: Worker,
    indices: readonly number[],
    call: HandlerCall,
    messages: readonly Message[],
    handle: () => unknown,
  ): unknown {
    const { wrappers } = worker.calls;
    const timed = () => this.withTimeout(call, handle());
    worker.indices = indices;
    worker.returned = wrappers.size === 0 ? timed() : callWrapped(wrappers.values(), timed, messages, call);
    return worker.returned;
  }

  /**
   * Rejects when a call times out. That frees its slot and its key although it may still be running, and discards its
   * late result.
   */
  private withTimeout(call: HandlerCall, returned: unknown): unknown {
    const { timeoutMs } = this.options;
    if (timeoutMs === undefined || !isThenable(returned)) return returned;

    return new Promise((resolve, reject) => {
      const cancel = this.timers.start(timeoutMs, () => {
        const error = coreErrors.HANDLER_TIMEOUT({ ms: timeoutMs });
        cancel();
        reject(error);
        call.abort(error);
      });

      void Promise.resolve(returned).then(resolve, reject).then(cancel);
    });
  }

  /**
   * Converts one entry of a batch handler's result. An invalid one fails only its message, because the call has taken
   * effect for the others.
   */
  private toBatchResult(returned: unknown, original: Message): readonly Message[] | Error {
    try {
      return isError(returned) ? returned : toResults(returned, original, this.options);
    } catch (error) {
      return asError(error);
    }
  }
}

/**
 * Returns the messages of each worker. They are assigned as the workers ask for them: a worker takes the oldest remaining one,
 * unless another worker is busy with its key. Then the message joins that worker's backlog.
 */
function shareOut({ indices, keys }: HandlerCalls, concurrency: number): Iterable<number>[] {
  if (concurrency === 1) return [indices];

  const remaining = indices.values();
  const backlogs = new Map<string | number, number[]>();
  const laneOf = (index: number): string | number => keys?.[index] ?? index;

  // A generator finds its backlog empty and removes it in one step, so no message can join it in between.
  function* share(): Generator<number> {
    for (const next of remaining) {
      const lane = laneOf(next);
      const backlog = backlogs.get(lane) ?? [];
      backlog.push(next);
      if (backlog.length > 1) continue;

      backlogs.set(lane, backlog);
      yield* backlog;
      backlogs.delete(lane);
    }
  }
  return Array.from({ length: Math.min(concurrency, new Set(indices.map(laneOf)).size) }, share);
}

function isBlocked({ keys }: HandlerCalls, index: number, blocked: BlockedKeys): boolean {
  const key = keys?.[index];
  return key !== undefined && blocked.has(key);
}

function block({ keys }: HandlerCalls, index: number, blocked: BlockedKeys): void {
  const key = keys?.[index];
  if (key !== undefined) blocked.add(key);
}

function start(calls: HandlerCalls, index: number, blocked: BlockedKeys): boolean {
  if (!isBlocked(calls, index, blocked) && calls.start(index)) return true;

  block(calls, index, blocked);
  calls.onSkipped(index);
  return false;
}

function fail(calls: HandlerCalls, index: number, error: unknown, blocked: BlockedKeys, suspects = 1): void {
  if (isError(error)) handlerErrors.add(error);

  // Retry after `new Message({ … })` as after any other TypeError. It is a bug in the handler, and no reason to drop the message.
  const isBug = codeOf(error) === coreErrors.NOT_BYTES.code;
  const isUnsettled = calls.onError(index, isBug ? new TypeError(describeError(error)) : error, suspects);
  if (isUnsettled) block(calls, index, blocked);
}

function isThenable(value: unknown): value is Promise<unknown> {
  return typeof (value as { then?: unknown } | null | undefined)?.then === "function";
}

/**
 * The context of one call. Each call has its own signal, so that a listener which the handler never removes is freed with it.
 * A signal is expensive and few handlers read it, so it is created on first use.
 */
class HandlerCall implements HandlerContext {
  /** Defines `signal` as an own property, so that `{ ...context }` copies it. A new getter per call would be much slower. */
  static readonly #SIGNAL: PropertyDescriptor = {
    enumerable: true,
    get(this: HandlerCall): AbortSignal {
      return this.#openScope().signal;
    },
  };

  declare readonly signal: AbortSignal;
  readonly attempt: number;
  readonly log: Logger;
  readonly #parent: AbortSignal;
  #scope: AbortScope | undefined;
  #hasEnded = false;

  constructor(parent: AbortSignal, attempt: number, log: Logger) {
    this.#parent = parent;
    this.attempt = attempt;
    this.log = log;
    Object.defineProperty(this, "signal", HandlerCall.#SIGNAL);
  }

  abort(reason: unknown): void {
    this.#openScope().abort(reason);
  }

  end(): void {
    this.#hasEnded = true;
    this.#scope?.release();
  }

  #openScope(): AbortScope {
    this.#scope ??= new AbortScope(this.#hasEnded ? undefined : this.#parent);
    return this.#scope;
  }
}

/** Calls `handle` inside the wrappers, of which the first is the outermost. */
export async function callWrapped<Result>(
  [outermost, ...others]: Iterable<HandlerWrapper>,
  handle: () => Result | Promise<Result>,
  messages: readonly Message[],
  context: HandlerContext,
): Promise<Result> {
  if (!outermost) return await handle();
  return await outermost(() => callWrapped(others, handle, messages, context), messages, context);
}
