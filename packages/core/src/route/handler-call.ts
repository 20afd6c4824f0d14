import { AbortScope } from "../contract/abort.ts";
import type { HandlerContext, HandlerWrapper } from "../contract/handler.ts";
import type { Logger } from "../contract/log.ts";
import type { Message } from "../message/message.ts";

/**
 * The context of one call. Each call has its own signal, so that a listener which the handler never removes is freed with it.
 * A signal is expensive and few handlers read it, so it is created on first use.
 */
export class HandlerCall implements HandlerContext {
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
