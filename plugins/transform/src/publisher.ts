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
  const pending = new WeakMap<MessageBatch, Prepared>();
  return {
    unsafePrepareSend(batch) {
      const prepared = prepare(transformer, batch);
      pending.set(batch, prepared);
      if (prepared.transformed && prepared.transformed.batch.length > 0)
        inner.unsafePrepareSend?.(prepared.transformed.batch);
    },
    close: () => inner.close(),
    ...(inner.flush ? { flush: () => inner.flush!() } : {}),
    ...(inner.status ? { status: () => inner.status!() } : {}),
    async send(original, signal) {
      const { transformed, error } = pending.get(original) ?? prepare(transformer, original);
      // A retry transforms the batch again, because the result's buffer is recycled.
      pending.delete(original);
      if (!transformed) throw error;
      const { batch, kept, rejected, release } = transformed;
      const sent = batch.length > 0 ? await inner.send(batch, signal) : undefined;
      if (below.unsafeBufferReuse) release();
      if (!kept) return sent;
      const outcomes = scatter<Outcome>(original.length, kept, sent, ACCEPTED, ACCEPTED);
      for (const { index, failure } of rejected) outcomes[index] = failed(errors.FAILED(failure));
      return outcomes;
    },
  };
}

function prepare(transformer: Transformer, batch: MessageBatch): Prepared {
  try {
    return { transformed: transformer.run(batch) };
  } catch (error) {
    return { error };
  }
}
