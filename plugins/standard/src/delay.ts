import { AbortScope, defineMiddleware, errors, milliseconds, sleep, wrapConsumer, wrapPublisher } from "@mqb/sdk";
import * as z from "zod";

export const delaySchema = z.strictObject({
  delay_ms: milliseconds().meta({
    description: "Pause before each receive or send; 0 = none.",
    examples: [100],
    "x-mqb-send-delay": true,
  }),
});

export type DelayConfig = z.input<typeof delaySchema>;

export const delay = defineMiddleware({
  description: "Pauses before each receive or send; for tests and for crude pacing",
  schema: delaySchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  input(inner, { delay_ms }, { clock, drain }) {
    const closing = new AbortScope();
    return wrapConsumer(inner, {
      async receive(max, signal) {
        if (delay_ms > 0 && !drain) await sleep(clock, delay_ms, signal, closing.signal);
        const delivery = await inner.receive(max, signal);
        // A drain pauses after the read, so that reporting the end of input is not delayed.
        if (delay_ms > 0 && drain && delivery.batch.length > 0) await sleep(clock, delay_ms, signal, closing.signal);
        return delivery;
      },
      close() {
        closing.abort();
        return inner.close();
      },
    });
  },
  output(inner, { delay_ms }, { clock }) {
    const closing = new AbortScope();
    return wrapPublisher(inner, {
      async send(batch, signal) {
        if (delay_ms > 0 && !(await sleep(clock, delay_ms, signal, closing.signal)))
          throw errors.ABORTED({ target: "the delay step", reason: "the messages were not sent" });
        return inner.send(batch, signal);
      },
      close() {
        closing.abort();
        return inner.close();
      },
    });
  },
});
