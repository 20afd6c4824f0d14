import type { BatchHandler, Handler, HandlerContext, HandlerWrapper, Message } from "@mqb/core/plugin";
import { callWrapped } from "@mqb/core/unstable";
import { errors } from "./errors.ts";

/**
 * Returns a handler of the same kind that runs inside the wrappers. The first wrapper is the outermost. A wrapper that calls
 * `next` and forgets to return its result fails the route, because the message would be acknowledged without that result.
 * @example
 * const logged: HandlerWrapper = (next, messages, { log, attempt }) => {
 *   log.info("handling", { count: messages.length, attempt });
 *   return next();
 * };
 * const handler = wrapHandler(command(orderSchema, price), logged);
 */
export function wrapHandler(handler: Handler, ...wrappers: readonly HandlerWrapper[]): Handler;
export function wrapHandler(handler: BatchHandler, ...wrappers: readonly HandlerWrapper[]): BatchHandler;
export function wrapHandler(
  handler: Handler | BatchHandler,
  ...wrappers: readonly HandlerWrapper[]
): Handler | BatchHandler {
  const checked = wrappers.map(requireResult);
  if (typeof handler === "function")
    return (message, context) => callWrapped(checked, () => handler(message, context), [message], context);
  return {
    batch: (messages, context) => callWrapped(checked, () => handler.batch(messages, context), messages, context),
  };
}

function requireResult(wrapper: HandlerWrapper, index: number): HandlerWrapper {
  return async <Result>(next: () => Promise<Result>, messages: readonly Message[], context: HandlerContext) => {
    // True while the handler runs, and afterward if it has returned something.
    let isResultDue = false;
    const trackedNext = (): Promise<Result> => {
      isResultDue = true;
      const pending = next();
      pending.then(
        (result) => (isResultDue = result !== undefined && result !== null),
        () => (isResultDue = false),
      );
      return pending;
    };

    const returned = await wrapper(trackedNext, messages, context);
    if (returned === undefined && isResultDue) throw errors.RESULT_LOST({ wrapper: wrapper.name || `${index + 1}` });
    return returned;
  };
}
