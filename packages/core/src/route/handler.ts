import { assertReadOnly } from "../bridge/read-only.ts";
import type { BridgeScope } from "../bridge/scope.ts";
import type { RoutePlan } from "../config/check-route.ts";
import type { BatchHandler, Handler, HandlerModule } from "../contract/handler.ts";
import { coreErrors } from "../errors/errors.ts";
import { asError, isNotAttempted, kindOf } from "../errors/mqb-error.ts";
import type { MessageBatch } from "../message/batch.ts";
import { HandlerCaller } from "./handler-caller.ts";

/**
 * Returns the caller of a route's handler, or `undefined` if the route has none.
 * @throws A `config` error if the handler's module cannot be loaded.
 */
export async function openHandler(plan: RoutePlan, bridge: BridgeScope): Promise<HandlerCaller | undefined> {
  if (!plan.handler) return undefined;

  const { run, module, timeoutMs } = plan.handler;
  return new HandlerCaller({
    handler: run ?? (await loadModule(module!, bridge)),
    concurrency: plan.options.concurrency,
    timeoutMs,
    route: plan.name,
    originKeys: plan.input.input!.originKeys,
    positions: plan.positions,
    replyOnly: plan.output.output!.replyOnly,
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

/** Returns the key of each message, or `undefined` if the route's handler has no key. */
export function keysOf(batch: MessageBatch, { handler }: RoutePlan): (string | undefined)[] | undefined {
  const keyOf = handler?.keyOf;
  return keyOf && Array.from({ length: batch.length }, (_, index) => keyOf(batch, index));
}
