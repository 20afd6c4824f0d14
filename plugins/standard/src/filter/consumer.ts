import type { Consumer, Delivery, InputCapabilities, MiddlewareContext } from "@mqb/sdk";
import { DeliveryMapper, wrapConsumer } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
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
  const mapper = new DeliveryMapper(accounting);

  const applyFilter = (delivery: Delivery): Delivery => {
    const { kept, invalid } = delivery.batch.length > 0 ? matcher.apply(delivery.batch) : {};
    if (!kept) return delivery;
    const mapped = mapper.map(delivery, { batch: delivery.batch.select(kept), origins: kept, invalid });
    return { ...mapped, unsafeRecycle: () => delivery.unsafeRecycle?.() };
  };

  const refill = async (first: Delivery, bytesRead: number, max: number, signal: AbortSignal): Promise<Delivery> => {
    const parts = [first];
    let remaining = max - first.batch.length;
    let bytes = bytesRead;
    while (remaining > max * (1 - MIN_FILL_RATIO) && bytes < REFILL_BYTES) {
      const requested = remaining;
      let next: Delivery | undefined;
      let part: Delivery;
      try {
        mapper.throwIfStopped();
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
    return joinDeliveries(parts);
  };

  return wrapConsumer(inner, {
    async receive(max, signal) {
      mapper.throwIfStopped();
      const delivery = await readAhead.receive(max, signal);
      const part = applyFilter(delivery);
      if (part === delivery || part.batch.length === 0) return part;
      // Reading ahead is safe only if the source redelivers after a stop.
      const refills = below.redelivery === "durable" && delivery.batch.length === max;
      return refills ? await refill(part, delivery.batch.byteLength, max, signal) : part;
    },
    close() {
      readAhead.close();
      if (context.draining) matcher.end();
      return inner.close();
    },
  });
}
