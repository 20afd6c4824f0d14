import {
  ACCEPTED,
  failed,
  type MessageBatch,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
  scatter,
} from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { errors } from "./errors.ts";
import type { Transformed, Transformer } from "./transformer.ts";

/** The result of transforming a batch, or the error. */
interface Prepared {
  readonly transformed?: Transformed;
  readonly error?: unknown;
}

/** Transforms messages before sending. Rejected messages fail permanently, so that a `dlq` receives them. */
export function transformSent(inner: Publisher, transformer: Transformer, below: OutputCapabilities): Publisher {
  /** Results for prepared batches that are not sent yet. */
  const ahead = new WeakMap<MessageBatch, Prepared>();
  return {
    unsafePrepareSend(batch) {
      const made = prepared(transformer, batch);
      ahead.set(batch, made);
      if (made.transformed && made.transformed.batch.length > 0) inner.unsafePrepareSend?.(made.transformed.batch);
    },
    close: () => inner.close(),
    ...(inner.flush ? { flush: () => inner.flush!() } : {}),
    ...(inner.status ? { status: () => inner.status!() } : {}),
    async send(given, signal) {
      const { transformed, error } = ahead.get(given) ?? prepared(transformer, given);
      // A retry transforms the batch again, because the result's buffer is recycled.
      ahead.delete(given);
      if (!transformed) throw error;
      const { batch, kept, rejected, release } = transformed;
      const sent = batch.length > 0 ? await inner.send(batch, signal) : undefined;
      if (below.unsafeBufferReuse) release();
      if (!kept) return sent;
      const outcomes = scatter<Outcome>(given.length, kept, sent, ACCEPTED, ACCEPTED);
      for (const { index, failure } of rejected) outcomes[index] = failed(errors.FAILED(failure));
      return outcomes;
    },
  };
}

function prepared(transformer: Transformer, batch: MessageBatch): Prepared {
  try {
    return { transformed: transformer.run(batch) };
  } catch (error) {
    return { error };
  }
}
