import { findMqbError, type OpenContext } from "@mqb/core/plugin";
import { classify } from "@mqb/core/unstable";
import { errors } from "../errors.ts";

/**
 * Whether a nacked message goes back to its broker instead of being redelivered from memory. A broker counts each return
 * toward a delivery limit, and may deliver newer messages first. So only a message that failed by itself is returned, and
 * only on a route that keeps no order.
 * @param error The error of the nack. Without one, the message was not attempted.
 */
export function returnsToBroker(error: unknown, { keepsOrder, closing, accounting }: OpenContext): boolean {
  if (error === undefined || keepsOrder || closing()?.stoppedReading) return false;

  const wasAborted = findMqbError(error, ({ code }) => code === errors.ABORTED.code) !== undefined;
  if (wasAborted) return false;

  // An input middleware may nack an invalid message. Under `on_error: fail`, a delivery limit must not discard it.
  const failureClass = classify(error);
  return failureClass === "transient" || (failureClass === "invalid" && !accounting.stopsAtInvalid());
}
