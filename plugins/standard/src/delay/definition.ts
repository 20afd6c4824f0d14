import { defineMiddleware } from "@mqb/core/plugin";
import { milliseconds, wrapConsumer, wrapPublisher } from "@mqb/sdk";
import * as z from "zod";
import { errors } from "../errors.ts";
import { Pauses } from "../pause.ts";

export const delaySchema = z.strictObject({
  delay_ms: milliseconds().meta({
    description: "Pause before each receive or send; 0 = none.",
    examples: [100],
    "x-mqb-waits": true,
  }),
});

export type DelayConfig = z.input<typeof delaySchema>;

export const delay = defineMiddleware({
  description: "Pauses before each receive or send; for tests and for crude pacing",
  schema: delaySchema,
  preservesPayload: true,
  input(inner, { delay_ms }, { clock, draining }) {
    const pauses = new Pauses(clock);
    return wrapConsumer(inner, {
      async receive(max, signal) {
        if (delay_ms > 0 && !draining) await pauses.wait(delay_ms, signal);
        const delivery = await inner.receive(max, signal);
        // A drain pauses after the read, so that reporting the end of input is not delayed.
        if (delay_ms > 0 && draining && delivery.batch.length > 0) await pauses.wait(delay_ms, signal);
        return delivery;
      },
      close() {
        pauses.end();
        return inner.close();
      },
    });
  },
  output(inner, { delay_ms }, { clock }) {
    const pauses = new Pauses(clock);
    return wrapPublisher(inner, {
      async send(batch, signal) {
        if (delay_ms > 0 && !(await pauses.wait(delay_ms, signal))) throw errors.PAUSE_CUT({ middleware: "delay" });
        return inner.send(batch, signal);
      },
      close() {
        pauses.end();
        return inner.close();
      },
    });
  },
});
