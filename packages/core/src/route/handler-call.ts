import { AbortScope } from "../contract/abort.ts";
import type { HandlerContext, HandlerWrapper } from "../contract/handler.ts";
import type { Logger } from "../contract/log.ts";
import type { Message } from "../message/message.ts";

/**
 * The context of one call. Each call has its own signal, so that a listener which the handler never removes is freed with it.
 * A signal is expensive and few handlers read it, so it is created on first use.
 */
export class HandlerCall {
  /** A plain object, so that a wrapper can spread it. */
  readonly context: HandlerContext;
  private readonly parent: AbortSignal;
  private scope: AbortScope | undefined;
  private hasEnded = false;

  constructor(parent: AbortSignal, attempt: number, log: Logger) {
    const openScope = (): AbortScope => this.openScope();
    this.parent = parent;
    this.context = {
      attempt,
      log,
      get signal() {
        return openScope().signal;
      },
    };
  }

  abort(reason: unknown): void {
    this.openScope().abort(reason);
  }

  end(): void {
    this.hasEnded = true;
    this.scope?.release();
  }

  private openScope(): AbortScope {
    this.scope ??= new AbortScope(this.hasEnded ? undefined : this.parent);
    return this.scope;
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
