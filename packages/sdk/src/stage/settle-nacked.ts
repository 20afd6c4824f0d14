import type { InputCapabilities, MessageBatch, MiddlewareContext } from "@mqb/core/plugin";

/**
 * Counts the messages that an input stage nacks by itself. If their source cannot redeliver them, it saves them as dead letters,
 * because the route never sees them. Without dead letters, and for a request that gets an error reply, they count as dropped.
 */
export async function settleNacked(
  batch: MessageBatch,
  error: unknown,
  { accounting, below, deadLetters, signal }: MiddlewareContext<InputCapabilities>,
): Promise<void> {
  if (below.redelivery !== "none") return accounting.settle("nacked", batch.length);

  const letters = Array.from(batch)
    .filter(({ id }) => !accounting.requests?.isFinal(id, error))
    .map((message) => ({ message: message.detach(), error, attempts: 1, location: undefined }));
  const outcomes = deadLetters && letters.length > 0 ? await deadLetters.write("input", letters, signal) : [];
  const saved = outcomes.filter(({ type }) => type !== "failed").length;

  accounting.settle("deadLettered", saved);
  if (saved < batch.length) accounting.drop(batch.length - saved, batch.id(0), error);
}
