import { findMqbError, isExhausted, kindOf, type OpenContext, outageOf } from "@mqb/core/plugin";
import { errors } from "../errors.ts";

/**
 * Whether a nacked message goes back to its broker instead of being redelivered from memory. A broker counts each return
 * toward a delivery limit, and may deliver newer messages first. So only a message that failed by itself is returned, and
 * only on a route that keeps no order.
 * @param error The error of the nack. Without one, the message was not attempted.
 */
export function returnsToBroker(error: unknown, { keepsOrder, accounting }: OpenContext): boolean {
  if (error === undefined || keepsOrder || accounting.isClosing) return false;

  const wasAborted = findMqbError(error, ({ code }) => code === errors.ABORTED.code) !== undefined;
  if (wasAborted || outageOf(error)) return false;

  const kind = kindOf(error, "retryable");
  // With `on_error: fail`, an invalid message stops the route, and closing the source returns it.
  if (kind === "permanent") return isExhausted(error) || accounting.policy.actionFor(error) !== "stop";
  return kind === "retryable";
}
