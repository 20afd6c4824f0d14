import { ACCEPTED, FILTERED, type MessageBatch, type Outcome, type Publisher, scatter } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { wrapPublisher } from "@mqb/sdk";
import type { FilterResult, MessageFilter } from "./message-filter.ts";

/** The filter result for a batch, or the evaluation error. */
type Prepared = Partial<FilterResult> & { readonly failure?: { readonly error: unknown } };

/** Sends matching messages and settles the others as filtered. With `draining`, closing marks the end of input. */
export function filterPublisher(inner: Publisher, matcher: MessageFilter, draining: boolean): Publisher {
  /** Results for prepared batches that are not sent yet. */
  const prepared = new WeakMap<MessageBatch, Prepared>();
  return wrapPublisher(inner, {
    unsafePrepareSend(batch) {
      const filterResult = applyFilter(matcher, batch);
      prepared.set(batch, filterResult);
      if (!filterResult.kept && !filterResult.failure) inner.unsafePrepareSend?.(batch);
    },
    async send(batch, signal) {
      const { kept, rejected = [], failure } = prepared.get(batch) ?? applyFilter(matcher, batch);
      // A retry evaluates the filter again.
      prepared.delete(batch);
      if (failure) throw failure.error;
      if (!kept) return inner.send(batch, signal);
      const outcomes = kept.length > 0 ? await inner.send(batch.select(kept), signal) : undefined;
      const all = scatter<Outcome>(batch.length, kept, outcomes, ACCEPTED, FILTERED);
      for (const { index, error } of rejected) all[index] = { type: "filtered", error };
      return all;
    },
    close() {
      if (draining) matcher.end();
      return inner.close();
    },
  });
}

function applyFilter(matcher: MessageFilter, batch: MessageBatch): Prepared {
  try {
    return matcher.apply(batch);
  } catch (error) {
    return { failure: { error } };
  }
}
