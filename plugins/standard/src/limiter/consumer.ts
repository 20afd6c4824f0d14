import {
  batchOf,
  type Consumer,
  type Delivery,
  type InputCapabilities,
  type MiddlewareContext,
  wrapConsumer,
} from "@mqb/sdk";
import { Sleeper } from "../sleeper.ts";
import { type RateLimiter, sleepFor } from "./rate-limiter.ts";

type Context = Pick<MiddlewareContext<InputCapabilities>, "clock" | "draining" | "below">;

/**
 * Receives small batches at the configured rate. A drain reads first and waits afterwards, so that reporting the end of
 * input is not delayed.
 */
export function limitedConsumer(
  inner: Consumer,
  rateLimiter: RateLimiter,
  { clock, draining, below }: Context,
): Consumer {
  const sleeper = new Sleeper(clock);
  const redelivers = below.redelivery !== "none";
  /** A delivery whose wait was interrupted. */
  let pending: { readonly delivery: Delivery; readonly dueAt: number } | undefined;

  const waitThenReceive = async (max: number, signal: AbortSignal): Promise<Delivery> => {
    if (!(await sleepFor(sleeper, rateLimiter.delayMs, signal))) return EMPTY_DELIVERY;
    const delivery = await inner.receive(max, signal);
    if (delivery.batch.length > 0) rateLimiter.reserve(delivery.batch.length);
    return delivery;
  };

  const receiveThenWait = async (max: number, signal: AbortSignal): Promise<Delivery> => {
    if (!pending) {
      const delivery = await inner.receive(max, signal);
      const { length } = delivery.batch;
      const ms = length > 0 ? rateLimiter.reserve(length) : 0;
      if (ms < 1) return delivery;
      pending = { delivery, dueAt: clock.monotonic() + ms };
    }
    const { delivery, dueAt } = pending;
    const waited = await sleepFor(sleeper, dueAt - clock.monotonic(), signal);
    // The delivery is held for the next call, or returned to the source on close.
    if (!waited && redelivers) return EMPTY_DELIVERY;
    pending = undefined;
    return delivery;
  };

  return wrapConsumer(inner, {
    receive: (max, signal) =>
      (draining ? receiveThenWait : waitThenReceive)(Math.min(max, rateLimiter.maxBatchSize), signal),
    close() {
      sleeper.close();
      return inner.close();
    },
  });
}

const EMPTY_DELIVERY: Delivery = { batch: batchOf([]), commit: async () => {} };
