import { type OpenContext, routeKey } from "@mqb/sdk";

/** The sessions of the inputs whose callers wait. */
const WAITING_INPUTS = routeKey("@mqb/http waiting callers", () => new Set<OpenContext["session"]>());

/** Records that a route's input responds to each caller with the outcome of its message. Returns the undo function. */
export function registerWaitingCallers(context: OpenContext): () => void {
  WAITING_INPUTS.of(context).add(context.session);
  return () => void WAITING_INPUTS.of(context).delete(context.session);
}

/** Whether a message that this output nacks goes back to an HTTP caller instead of being redelivered. */
export function hasWaitingCallers(context: OpenContext): boolean {
  // Lookups and dead-letter queues have their own rules for a rejected request.
  if (!context.path.startsWith("output") || context.path.includes("middlewares")) return false;
  return WAITING_INPUTS.of(context).size > 0;
}
