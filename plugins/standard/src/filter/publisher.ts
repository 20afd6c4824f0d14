import { ACCEPTED, FILTERED, type MessageBatch, type Outcome, type Publisher, scatter } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { wrapPublisher } from "@mqb/sdk";
import type { Sieve, Sifted } from "./sieve.ts";

/** What is left of a batch, or why that cannot be said. */
type Prepared = Partial<Sifted> & { readonly failure?: { readonly error: unknown } };

/** Sends only the messages that the sieve keeps; the others are settled as filtered. `draining`: the close is the end of all. */
export function filterPublisher(inner: Publisher, sieve: Sieve, draining: boolean): Publisher {
  /** Batches that wait for their turn. */
  const ahead = new WeakMap<MessageBatch, Prepared>();
  return wrapPublisher(inner, {
    unsafePrepareSend(batch) {
      const sifted = sift(sieve, batch);
      ahead.set(batch, sifted);
      if (!sifted.kept && !sifted.failure) inner.unsafePrepareSend?.(batch);
    },
    async send(batch, signal) {
      const { kept, rejected = [], failure } = ahead.get(batch) ?? sift(sieve, batch);
      // Sent once more, it is sifted once more.
      ahead.delete(batch);
      if (failure) throw failure.error;
      if (!kept) return inner.send(batch, signal);
      const outcomes = kept.length > 0 ? await inner.send(batch.select(kept), signal) : undefined;
      const all = scatter<Outcome>(batch.length, kept, outcomes, ACCEPTED, FILTERED);
      for (const { index, error } of rejected) all[index] = { type: "filtered", error };
      return all;
    },
    close() {
      if (draining) sieve.end();
      return inner.close();
    },
  });
}

function sift(sieve: Sieve, batch: MessageBatch): Prepared {
  try {
    return sieve.keep(batch);
  } catch (error) {
    return { failure: { error } };
  }
}
