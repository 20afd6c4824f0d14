import {
  batchOf,
  type Consumer,
  type Delivery,
  type InputCapabilities,
  type MiddlewareContext,
} from "@mqb/core/plugin";
import { wrapConsumer } from "@mqb/sdk";
import { Pauses } from "../pause.ts";
import { type Pace, rest } from "./pace.ts";

type Context = Pick<MiddlewareContext<InputCapabilities>, "clock" | "draining" | "below">;

/**
 * Receives small batches at the configured rate. A drain reads first and waits afterwards, so that reporting the end of
 * input is not delayed.
 */
export function limitedConsumer(inner: Consumer, pace: Pace, { clock, draining, below }: Context): Consumer {
  const pauses = new Pauses(clock);
  const redelivers = below.redelivery !== "none";
  /** A delivery whose wait was interrupted. */
  let held: { readonly delivery: Delivery; readonly at: number } | undefined;

  const paced = async (max: number, signal: AbortSignal): Promise<Delivery> => {
    if (!(await rest(pauses, pace.wait, signal))) return NOTHING;
    const delivery = await inner.receive(max, signal);
    if (delivery.batch.length > 0) pace.take(delivery.batch.length);
    return delivery;
  };

  const drained = async (max: number, signal: AbortSignal): Promise<Delivery> => {
    if (!held) {
      const delivery = await inner.receive(max, signal);
      const { length } = delivery.batch;
      const ms = length > 0 ? pace.take(length) : 0;
      if (ms < 1) return delivery;
      held = { delivery, at: clock.monotonic() + ms };
    }
    const { delivery, at } = held;
    const waited = await rest(pauses, at - clock.monotonic(), signal);
    // The delivery is held for the next call, or returned to the source on close.
    if (!waited && redelivers) return NOTHING;
    held = undefined;
    return delivery;
  };

  return wrapConsumer(inner, {
    receive: (max, signal) => (draining ? drained : paced)(Math.min(max, pace.group), signal),
    close() {
      pauses.end();
      return inner.close();
    },
  });
}

const NOTHING: Delivery = { batch: batchOf([]), commit: async () => {} };
