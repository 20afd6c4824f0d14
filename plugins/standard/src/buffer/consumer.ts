import type { Consumer, Delivery, InputCapabilities, MiddlewareContext } from "@mqb/core/plugin";
import { wrapConsumer } from "@mqb/sdk";
import { joinDeliveries } from "../batch/join-deliveries.ts";
import { ReadAhead } from "../batch/read-ahead.ts";
import { Pauses } from "../pause.ts";
import type { BufferSettings } from "./config.ts";

type Context = Pick<MiddlewareContext<InputCapabilities>, "accounting" | "clock" | "below">;

/** Poll interval for an idle source. */
const POLL_MS = 10;

/** Waits for more messages after the first ones. A read that completes at the deadline is included in the batch. */
export function bufferedConsumer(inner: Consumer, settings: BufferSettings, context: Context): Consumer {
  const { accounting, clock, below } = context;
  const ahead = new ReadAhead(inner, clock, below);
  const pauses = new Pauses(clock);

  /** Appends deliveries to `parts` until the deadline or the end of input. */
  const gather = async (parts: Delivery[], most: number, signal: AbortSignal): Promise<void> => {
    const until = clock.monotonic() + settings.max_delay_ms;
    let room = most - parts[0]!.batch.length;
    while (room > 0) {
      const left = until - clock.monotonic();
      if (left <= 0) break;
      const { reads } = accounting.source;
      const next = await ahead.within(left, room, signal);
      if (!next) break;
      parts.push(next);
      room -= next.batch.length;
      // The source is not idle if an inner middleware removed its messages.
      if (next.batch.length > 0 || accounting.source.reads !== reads) continue;
      if (!(await pauses.wait(Math.min(POLL_MS, until - clock.monotonic()), signal))) break;
    }
  };

  return wrapConsumer(inner, {
    async receive(max, signal) {
      const most = Math.min(max, settings.max_messages);
      const first = await ahead.receive(most, signal);
      if (first.batch.length === 0 || first.batch.length >= most || settings.max_delay_ms === 0) return first;
      const parts = [first];
      try {
        await gather(parts, most, signal);
      } catch (error) {
        // Deliver the collected messages first; the next read reports the error.
        ahead.failNext(error);
      }
      return joinDeliveries(parts);
    },
    close() {
      pauses.end();
      ahead.close();
      return inner.close();
    },
  });
}
