import { batchOf, type Delivery } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { joinBatches } from "./join.ts";

const EMPTY_BATCH = batchOf([]);

/** Merges deliveries of one source. They are committed sequentially, in receive order. */
export function joinDeliveries(parts: readonly Delivery[]): Delivery {
  if (parts.length === 1) return parts[0]!;
  const nonEmpty = parts.map((part) => part.batch).filter((batch) => batch.length > 0);
  return {
    batch: nonEmpty.length > 0 ? joinBatches(nonEmpty) : EMPTY_BATCH,
    async commit(dispositions) {
      let from = 0;
      for (const part of parts) {
        const to = from + part.batch.length;
        await part.commit(to > from ? dispositions?.slice(from, to) : undefined);
        from = to;
      }
    },
    unsafeRecycle() {
      for (const part of parts) part.unsafeRecycle?.();
    },
  };
}
