import {
  ACK,
  batchOf,
  type Consumer,
  type Delivery,
  type Disposition,
  type InputCapabilities,
  type MessageBatch,
  type MiddlewareContext,
  scatter,
} from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { wrapConsumer } from "@mqb/sdk";
import { joinDeliveries } from "../batch/join-deliveries.ts";
import { ReadAhead } from "../batch/read-ahead.ts";
import type { MessageFilter } from "./message-filter.ts";

export type FilterContext = Pick<MiddlewareContext<InputCapabilities>, "accounting" | "clock" | "below" | "draining">;

/** Refilling stops at this ratio, because the remainder would take many small reads. */
const MIN_FILL_RATIO = 3 / 4;
/** Maximum payload bytes read to refill one batch. */
const REFILL_BYTES = 8 * 1024 * 1024;
/** Maximum wait for a refill. */
const REFILL_WAIT_MS = 10;

/**
 * Removes messages that do not match. A batch that was full is refilled if the source redelivers durably. An emptied
 * batch is still returned, so that it is committed.
 */
export function filterConsumer(inner: Consumer, matcher: MessageFilter, context: FilterContext): Consumer {
  const { accounting, clock, below } = context;
  const readAhead = new ReadAhead(inner, clock, below);

  const applyFilter = (delivery: Delivery): Part => {
    const { batch } = delivery;
    const { kept, rejected = [] } = batch.length > 0 ? matcher.apply(batch) : {};
    if (!kept) return { delivery, batch, kept };
    const [first] = rejected;
    if (first) accounting.reject(rejected.length, batch.id(first.index), first.error, { log: false, onError: "drop" });
    accounting.settle("filtered", batch.length - kept.length - rejected.length);
    return { delivery, batch: batch.select(kept), kept };
  };

  const refill = async (first: Part, max: number, signal: AbortSignal): Promise<readonly Part[]> => {
    const parts = [first];
    let remaining = max - first.batch.length;
    let bytes = first.delivery.batch.byteLength;
    while (remaining > max * (1 - MIN_FILL_RATIO) && bytes < REFILL_BYTES) {
      const requested = remaining;
      let next: Delivery | undefined;
      let part: Part;
      try {
        next = await readAhead.receiveWithin(REFILL_WAIT_MS, requested, signal);
        if (!next) break;
        part = applyFilter(next);
      } catch (error) {
        // Deliver the collected messages first; the next read reports the error.
        readAhead.failNext(error);
        break;
      }
      parts.push(part);
      remaining -= part.batch.length;
      bytes += next.batch.byteLength;
      if (next.batch.length < requested) break;
    }
    return parts;
  };

  return wrapConsumer(inner, {
    async receive(max, signal) {
      const part = applyFilter(await readAhead.receive(max, signal));
      if (!part.kept) return part.delivery;
      if (part.batch.length === 0) return emptyDelivery(part.delivery);
      // Reading ahead is safe only if the source redelivers after a stop.
      const refills = below.redelivery === "durable" && part.delivery.batch.length === max;
      return joinParts(refills ? await refill(part, max, signal) : [part]);
    },
    close() {
      readAhead.close();
      if (context.draining) matcher.end();
      return inner.close();
    },
  });
}

/** A delivery and the indices of its matching messages. */
interface Part {
  readonly delivery: Delivery;
  readonly batch: MessageBatch;
  /** Undefined keeps all messages. */
  readonly kept: Uint32Array | undefined;
}

const EMPTY_BATCH = batchOf([]);

function emptyDelivery(delivery: Delivery): Delivery {
  return { batch: EMPTY_BATCH, commit: () => delivery.commit(), unsafeRecycle: () => delivery.unsafeRecycle?.() };
}

function joinParts(parts: readonly Part[]): Delivery {
  return joinDeliveries(
    parts.map((part) => ({
      batch: part.batch,
      commit: (dispositions) => commitPart(part, dispositions),
      unsafeRecycle: () => part.delivery.unsafeRecycle?.(),
    })),
  );
}

function commitPart({ delivery, kept }: Part, dispositions: readonly Disposition[] | undefined): Promise<void> {
  if (!dispositions || dispositions.length === 0) return delivery.commit();
  return delivery.commit(kept ? scatter(delivery.batch.length, kept, dispositions, ACK, ACK) : dispositions);
}
