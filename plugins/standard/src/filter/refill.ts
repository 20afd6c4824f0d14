import {
  type Consumer,
  type Delivery,
  EMPTY_BATCH,
  EMPTY_DELIVERY,
  type InputCapabilities,
  type MaybePromise,
  type MiddlewareContext,
  wrapConsumer,
} from "@mqb/sdk";
import { joinDeliveries } from "../batch/join.ts";
import { ReadAhead } from "@mqb/sdk/unstable";

/** Refilling stops at this ratio, because the remainder would take many small reads. */
const MIN_FILL_RATIO = 3 / 4;
/** Maximum payload bytes read to refill one batch. */
const REFILL_BYTES = 8 * 1024 * 1024;
/** Maximum wait for a refill. */
const REFILL_WAIT_MS = 10;

/**
 * Refills a batch that was full before it was filtered, if the source redelivers durably. An emptied batch is returned at
 * once, so that it is committed.
 * @param filter Wraps the source in the consumer that removes messages.
 */
export async function refilling(
  inner: Consumer,
  { clock, below }: MiddlewareContext<InputCapabilities>,
  filter: (source: Consumer) => MaybePromise<Consumer>,
): Promise<Consumer> {
  // Reading ahead is safe only if the source redelivers after a stop.
  if (below.redelivery !== "durable") return filter(inner);
  const readAhead = new ReadAhead(inner, clock, below);
  let isRefilling = false;
  /** The last batch of the source, before it was filtered. */
  let read = EMPTY_BATCH;
  const filtered = await filter(
    wrapConsumer(inner, {
      async receive(max, signal) {
        const reading = isRefilling
          ? readAhead.receiveWithin(REFILL_WAIT_MS, max, signal)
          : readAhead.receive(max, signal);
        const delivery = (await reading) ?? EMPTY_DELIVERY;
        read = delivery.batch;
        return delivery;
      },
      close() {
        readAhead.close();
        return inner.close();
      },
    }),
  );

  async function refill(first: Delivery, max: number, signal: AbortSignal): Promise<Delivery> {
    const parts = [first];
    let remaining = max - first.batch.length;
    let bytes = read.byteLength;
    isRefilling = true;
    try {
      while (remaining > max * (1 - MIN_FILL_RATIO) && bytes < REFILL_BYTES) {
        const part = await filtered.receive(remaining, signal);
        if (part !== EMPTY_DELIVERY) parts.push(part);
        if (read.length < remaining) break;
        remaining -= part.batch.length;
        bytes += read.byteLength;
      }
    } catch (error) {
      // Deliver the collected messages first; the next read reports the error.
      readAhead.failNext(error);
    }
    isRefilling = false;
    return joinDeliveries(parts);
  }

  return wrapConsumer(filtered, {
    async receive(max, signal) {
      const part = await filtered.receive(max, signal);
      const hasGaps = read.length === max && part.batch.length > 0 && part.batch.length < max;
      return hasGaps ? await refill(part, max, signal) : part;
    },
  });
}
