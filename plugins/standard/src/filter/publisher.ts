import type { MessageBatch, OpenContext, Publisher } from "@mqb/sdk";
import { sendMapped, wrapPublisher } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import type { FilterResult, MessageFilter } from "./message-filter.ts";

/** Sends matching messages and settles the others as filtered. In a drain, closing marks the end of input. */
export function filterPublisher(inner: Publisher, matcher: MessageFilter, context: OpenContext): Publisher {
  /** Results for prepared batches that are not sent yet. */
  const prepared = new WeakMap<MessageBatch, FilterResult>();
  return wrapPublisher(inner, {
    unsafePrepareSend(batch) {
      const filterResult = matcher.apply(batch);
      prepared.set(batch, filterResult);
      if (!filterResult.kept) inner.unsafePrepareSend?.(batch);
    },
    async send(batch, signal) {
      const { kept, invalid } = prepared.get(batch) ?? matcher.apply(batch);
      // A retry evaluates the filter again.
      prepared.delete(batch);
      if (!kept) return inner.send(batch, signal);
      return sendMapped(inner, batch.length, { batch: batch.select(kept), origins: kept, invalid }, context, signal);
    },
    close() {
      if (context.draining) matcher.end();
      return inner.close();
    },
  });
}
