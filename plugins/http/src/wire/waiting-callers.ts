import type { OpenContext } from "@mqb/sdk";

/** Route names by the session of their input. */
const inputs = (context: OpenContext): Map<unknown, string> => context.local("http.waitingCallers", () => new Map());

/** Records that a route's input responds to each caller with the outcome of its message. Returns the undo function. */
export function registerWaitingCallers(context: OpenContext): () => void {
  inputs(context).set(context.session, context.route);
  return () => void inputs(context).delete(context.session);
}

/** Whether a message that this output nacks goes back to an HTTP caller instead of being redelivered. */
export function hasWaitingCallers(context: OpenContext): boolean {
  // Lookups and dead-letter queues have their own rules for a rejected request.
  if (!context.path.startsWith("output") || context.path.includes("middlewares")) return false;
  return [...inputs(context).values()].includes(context.route);
}
