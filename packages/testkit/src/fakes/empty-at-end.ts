import { batchOf, type Delivery, isEndOfInput } from "@mqb/core/plugin";

/**
 * Converts the end of input into an empty delivery, for tests that read a draining source in a loop.
 * @example
 * const { batch } = await consumer.receive(100, signal).catch(emptyAtEnd);
 */
export function emptyAtEnd(error: unknown): Delivery {
  if (!isEndOfInput(error)) throw error;
  return { batch: batchOf([]), commit: async () => {} };
}
