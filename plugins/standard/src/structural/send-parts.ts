import { type Clock, errors as commonErrors, failed, type MessageBatch, type Outcome, type Publisher } from "@mqb/sdk";
import { errors } from "../errors.ts";

/** A batch and the publisher that sends it. */
export interface Part {
  readonly publisher: Publisher;
  /** The configuration path, for errors. */
  readonly path: string;
  readonly batch: MessageBatch;
}

/** Grace period after an abort; shorter than the route's own. */
const ABORT_GRACE_MS = 150;

/**
 * Sends the parts concurrently and returns one result per part. A part that throws, or that ignores an abort beyond the
 * grace period, fails for all of its messages.
 */
export async function sendParts(
  parts: readonly Part[],
  signal: AbortSignal,
  clock: Clock,
): Promise<(readonly Outcome[] | undefined)[]> {
  const results = new Array<readonly Outcome[] | undefined | typeof PENDING>(parts.length).fill(PENDING);
  const sending = Promise.all(
    parts.map(async (part, index) => {
      const result = await sendPart(part, signal);
      results[index] = result;
    }),
  );
  await waitWithGrace(sending, signal, clock);
  return results.map((result, index) => {
    if (result !== PENDING) return result;
    const { path, batch } = parts[index]!;
    return allFailed(batch, commonErrors.ABORTED({ target: path, reason: "it did not confirm the messages in time" }));
  });
}

const PENDING: unique symbol = Symbol("not settled");

/** Like `send`, but converts a rejection into a failed outcome for each message. */
export async function sendPart(
  { publisher, path, batch }: Part,
  signal: AbortSignal,
): Promise<readonly Outcome[] | undefined> {
  try {
    const outcomes = await publisher.send(batch, signal);
    if (!outcomes || outcomes.length === batch.length) return outcomes;
    throw errors.PART_OUTCOMES({ path, sent: batch.length, got: outcomes.length });
  } catch (error) {
    return allFailed(batch, error);
  }
}

function allFailed(batch: MessageBatch, error: unknown): readonly Outcome[] {
  return new Array<Outcome>(batch.length).fill(failed(error));
}

/** Resolves when `work` completes, or `ABORT_GRACE_MS` after an abort. `work` must not reject. */
function waitWithGrace(work: Promise<unknown>, signal: AbortSignal, clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    let cancel = (): void => {};
    const stop = (): void => {
      cancel = clock.timer(ABORT_GRACE_MS, done);
    };
    const done = (): void => {
      signal.removeEventListener("abort", stop);
      cancel();
      resolve();
    };
    if (signal.aborted) stop();
    else signal.addEventListener("abort", stop, { once: true });
    void work.then(done);
  });
}
