import { bisect } from "../contract/bisect.ts";
import type { BatchHandler, Handler } from "../contract/handler.ts";
import { coreErrors } from "../errors/errors.ts";
import { asError, isMqbError, kindOf } from "../errors/mqb-error.ts";
import { Message } from "../message/message.ts";
import { inheritOrigin } from "../message/origin.ts";
import type { HandlerQueue } from "./handler-queue.ts";
import { Yielder } from "./yielder.ts";

export interface HandlerCallerOptions {
  readonly handler: Handler | BatchHandler;
  readonly route: string;
  /** See `InputCapabilities.originKeys`. */
  readonly originKeys: readonly string[] | undefined;
  /** Without a queue, the messages of a batch are handled sequentially. */
  readonly queue: HandlerQueue | undefined;
}

/** Messages to pass to the handler, each named by its index in a batch. One that is skipped gets neither callback. */
export interface HandlerCalls {
  /** In ascending order. */
  readonly indices: readonly number[];
  /** By index. Requires a `queue`. `undefined` is a key like any other. */
  readonly keys: readonly (string | undefined)[] | undefined;
  messageAt(index: number): Message;
  /** Called just before the handler. `false` skips the message, and the later ones of its key. */
  start(index: number): boolean;
  /** @param result `null` if there is nothing to publish. */
  onResult(index: number, result: Message | null): void;
  /** @returns `true` if the message is not settled by this failure, which skips the later ones of its key. */
  onError(index: number, error: unknown): boolean;
}

/** The keys of the messages that were skipped, or have failed and are not settled. */
type BlockedKeys = Set<string | undefined>;

/** Makes one attempt per message, within the concurrency limit and in the order of each key. Retries are the route's task. */
export class HandlerCaller {
  private readonly options: HandlerCallerOptions;
  private readonly yielder = new Yielder();

  constructor(options: HandlerCallerOptions) {
    this.options = options;
  }

  /** Resolves when every call has ended. Rejects only if a callback throws. */
  run(calls: HandlerCalls): Promise<void> {
    const { handler, queue } = this.options;
    if (typeof handler === "function") {
      return queue
        ? this.callConcurrently(calls, handler, queue)
        : this.callEach(calls, calls.indices, handler, new Set());
    }

    const call = () => this.callWithBatch(calls, handler);
    return queue ? queue.run(keysOf(calls, calls.indices), call) : call();
  }

  /** A synchronous handler needs no promise per message. */
  private async callEach(calls: HandlerCalls, indices: readonly number[], handler: Handler, blocked: BlockedKeys) {
    for (const index of indices) {
      if (!start(calls, index, blocked)) continue;

      try {
        const message = calls.messageAt(index);
        const returned = handler(message);
        calls.onResult(index, this.toResult(isThenable(returned) ? await returned : returned, message));
      } catch (error) {
        fail(calls, index, error, blocked);
      }

      const pause = this.yielder.yieldIfDue();
      if (pause) await pause;
    }
  }

  /**
   * Each worker takes the next message. If another worker is busy with its key, the message joins that worker's backlog. Old
   * messages are thus handled first, which lets a cumulative position advance.
   */
  private async callConcurrently(calls: HandlerCalls, handler: Handler, queue: HandlerQueue): Promise<void> {
    const blocked: BlockedKeys = new Set();
    const remaining = calls.indices.values();
    const backlogs = new Map<unknown, number[]>();

    const work = async (): Promise<void> => {
      for (const next of remaining) {
        const key = calls.keys ? calls.keys[next] : next;
        const backlog = backlogs.get(key) ?? [];
        backlog.push(next);
        if (backlog.length > 1) continue;

        backlogs.set(key, backlog);
        for (const index of backlog) {
          await queue.run(keysOf(calls, [index]), () => this.callEach(calls, [index], handler, blocked));
        }
        backlogs.delete(key);
      }
    };
    await Promise.all(Array.from({ length: Math.min(queue.limit, calls.indices.length) }, work));
  }

  private callWithBatch(calls: HandlerCalls, handler: BatchHandler): Promise<void> {
    const blocked: BlockedKeys = new Set();

    const write = async (candidates: readonly number[]) => {
      const pause = this.yielder.yieldIfDue();
      if (pause) await pause;

      const indices = candidates.filter((index) => start(calls, index, blocked));
      try {
        if (indices.length > 0) await this.callOnce(calls, indices, handler, blocked);
      } catch (error) {
        const mayBeOneMessage = kindOf(error, "permanent") === "permanent";
        if (mayBeOneMessage) return { error };
        for (const index of indices) fail(calls, index, error, blocked);
      }
      return undefined;
    };

    return bisect(calls.indices, calls.indices, {
      write,
      reject: (index, error) => fail(calls, index, error, blocked),
      stopIndex: () => Number.POSITIVE_INFINITY,
      skip: () => {},
    });
  }

  private async callOnce(calls: HandlerCalls, indices: readonly number[], handler: BatchHandler, blocked: BlockedKeys) {
    const messages = indices.map((index) => calls.messageAt(index));
    const returned = (await handler.batch(messages)) as readonly unknown[] | undefined;
    if (returned !== undefined && !(Array.isArray(returned) && returned.length === indices.length)) {
      const what = Array.isArray(returned) ? `${returned.length} results` : typeof returned;
      throw coreErrors.BATCH_RESULT({ route: this.options.route, what, count: indices.length });
    }

    const failedKeys: BlockedKeys = new Set();
    for (const [at, index] of indices.entries()) {
      // It must take effect after the failed message of its key, so it is passed to the handler again.
      if (calls.keys && failedKeys.has(calls.keys[index])) continue;

      const result = this.toBatchResult(returned?.[at], messages[at]!);
      if (isError(result)) fail(calls, index, result, failedKeys);
      else calls.onResult(index, result);
    }
    for (const key of failedKeys) blocked.add(key);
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

function keysOf({ keys }: HandlerCalls, indices: readonly number[]): (string | undefined)[] {
  return keys ? indices.map((index) => keys[index]) : [];
}

function start(calls: HandlerCalls, index: number, blocked: BlockedKeys): boolean {
  if (!calls.keys) return calls.start(index);

  const key = calls.keys[index];
  if (!blocked.has(key) && calls.start(index)) return true;
  blocked.add(key);
  return false;
}

function fail(calls: HandlerCalls, index: number, error: unknown, blocked: BlockedKeys): void {
  const isUnsettled = calls.onError(index, error);
  if (isUnsettled && calls.keys) blocked.add(calls.keys[index]);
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
