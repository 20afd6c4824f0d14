import {
  type Consumer,
  type Delivery,
  defineMiddleware,
  type InputCapabilities,
  integer,
  type MiddlewareContext,
  milliseconds,
  sleep,
  wrapConsumer,
} from "@mqb/sdk";
import { BufferedPublisher, ReadAhead } from "@mqb/sdk/unstable";
import * as z from "zod";
import { joinDeliveries } from "./batch/join.ts";

const bufferSchema = z
  .strictObject({
    max_messages: integer(1).meta({
      description: "Number of messages that triggers a flush. An output does not split a larger batch.",
      examples: [500],
    }),
    max_delay_ms: milliseconds().meta({
      description:
        "Maximum wait before a flush. With 0, an output only collects messages while the previous batch is in flight.",
      examples: [20],
      "x-mqb-send-delay": true,
    }),
  })
  .meta({
    "x-mqb-sequential": "batches may reach the destination in another order than they were read in",
    "x-mqb-order": [
      {
        side: "output",
        others: ["pack"],
        handles: "before",
        consequence: "each packed message contains only the messages of one send",
      },
    ],
  });

export type BufferConfig = z.input<typeof bufferSchema>;
export type BufferSettings = z.output<typeof bufferSchema>;

export const buffer = defineMiddleware({
  description: "Combines small batches into larger ones",
  schema: bufferSchema,
  readOnly: true,
  effects: () => ({ keepsBatches: true }),
  preservesPayload: true,
  input: (inner, settings, context) => bufferedConsumer(inner, settings, context),
  output: (inner, settings, { clock }) => new BufferedPublisher(inner, settings, clock),
});

type ConsumerContext = Pick<MiddlewareContext<InputCapabilities>, "accounting" | "clock" | "below">;

/** Poll interval for an idle source. */
const POLL_MS = 10;

/** Waits for more messages after the first ones. A read that completes at the deadline is included in the batch. */
function bufferedConsumer(inner: Consumer, settings: BufferSettings, context: ConsumerContext): Consumer {
  const { accounting, clock, below } = context;
  const readAhead = new ReadAhead(inner, clock, below);
  const closing = new AbortController();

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
      if (!(await sleep(clock, Math.min(POLL_MS, deadline - clock.monotonic()), signal, closing.signal))) break;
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
      closing.abort();
      readAhead.close();
      return inner.close();
    },
  });
}
