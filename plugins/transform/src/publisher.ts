import type { MessageBatch, MiddlewareContext, OutputCapabilities, Publisher } from "@mqb/sdk";
import { sendMapped } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";
import type { Transformed, Transformer } from "./transformer.ts";

/** The result of transforming a batch, or the error. */
interface Prepared {
  readonly transformed?: Transformed;
  readonly error?: unknown;
}

/** Transforms messages before sending. Rejected messages fail permanently, so that a `dlq` receives them. */
export function transformSent(
  inner: Publisher,
  transformer: Transformer,
  context: MiddlewareContext<OutputCapabilities>,
): Publisher {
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
      const invalid = rejected.map(({ index, failure }) => ({ index, error: errors.FAILED(failure) }));
      const outcomes = await sendMapped(inner, original.length, { batch, origins: kept, invalid }, context, signal);
      if (context.below.unsafeBufferReuse) release();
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
