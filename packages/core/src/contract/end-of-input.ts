import { coreErrors } from "../errors/errors.ts";
import { findMqbError, type MqbError } from "../errors/mqb-error.ts";

/**
 * Creates the error that a bounded source throws from `receive` when the route is draining and everything has been read.
 *
 * It is a rejection rather than a flag so that it passes through middlewares that are unaware of it. It is not final: the
 * route waits for the batches in flight and calls `receive` again if any message was nacked.
 *
 * @example
 * if (rows.length === 0 && context.drain) throw endOfInput();
 */
export function endOfInput(): MqbError {
  return coreErrors.END_OF_INPUT({});
}

/**
 * Returns whether `error`, or one of its causes, was created by {@link endOfInput}. A middleware that buffers messages
 * uses it to emit them before it rethrows the error.
 */
export function isEndOfInput(error: unknown): boolean {
  return findMqbError(error, ({ code }) => code === coreErrors.END_OF_INPUT.code) !== undefined;
}
