import type { Consumer, Delivery, InputCapabilities, MiddlewareContext } from "@mqb/sdk";
import { wrapConsumer } from "@mqb/sdk";
import { joinDeliveries } from "../batch/join-deliveries.ts";
import { ReadAhead } from "../batch/read-ahead.ts";
import { Sleeper } from "../sleeper.ts";
import type { BufferSettings } from "./config.ts";

type Context = Pick<MiddlewareContext<InputCapabilities>, "accounting" | "clock" | "below">;

/** Poll interval for an idle source. */
const POLL_MS = 10;

/** Waits for more messages after the first ones. A read that completes at the deadline is included in the batch. */
export function bufferedConsumer(inner: Consumer, settings: BufferSettings, context: Context): Consumer {
  const { accounting, clock, below } = context;
  const readAhead = new ReadAhead(inner, clock, below);
  const sleeper = new Sleeper(clock);

  /** Appends deliveries to `parts` until the deadline or the end of input. */
  const collect = async (parts: Delivery[], limit: number, signal: AbortSignal): Promise<void> => {
    const deadline = clock.monotonic() + settings.max_delay_ms;
    let remaining = limit - parts[0]!.batch.length;
    while (remaining > 0) {
      const remainingMs = deadline - clock.monotonic();
      if (remainingMs <= 0) break;
      const { reads } = accounting.source;
      const next = await readAhead.receiveWithin(remainingMs, remaining, signal);
      if (!next) break;
      parts.push(next);
      remaining -= next.batch.length;
      // The source is not idle if an inner middleware removed its messages.
      if (next.batch.length > 0 || accounting.source.reads !== reads) continue;
      if (!(await sleeper.sleep(Math.min(POLL_MS, deadline - clock.monotonic()), signal))) break;
    }
  };

  return wrapConsumer(inner, {
    async receive(max, signal) {
      const limit = Math.min(max, settings.max_messages);
      const first = await readAhead.receive(limit, signal);
      if (first.batch.length === 0 || first.batch.length >= limit || settings.max_delay_ms === 0) return first;
      const parts = [first];
      try {
        await collect(parts, limit, signal);
      } catch (error) {
        // Deliver the collected messages first; the next read reports the error.
        readAhead.failNext(error);
      }
      return joinDeliveries(parts);
    },
    close() {
      sleeper.close();
      readAhead.close();
      return inner.close();
    },
  });
}
