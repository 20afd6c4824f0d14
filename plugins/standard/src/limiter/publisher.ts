import type { OpenContext, Publisher } from "@mqb/core/plugin";
import { wrapPublisher } from "@mqb/sdk";
import { errors } from "../errors.ts";
import { Gate } from "./gate.ts";
import type { Pace } from "./pace.ts";

/** Sends batches unchanged, at the configured rate. */
export function limitedPublisher(inner: Publisher, pace: Pace, { clock }: Pick<OpenContext, "clock">): Publisher {
  const gate = new Gate(pace, clock);
  return wrapPublisher(inner, {
    async send(batch, signal) {
      if (batch.length > 0 && !(await gate.pass(batch.length, signal))) {
        throw errors.PAUSE_CUT({ middleware: "limiter" });
      }
      return inner.send(batch, signal);
    },
    close() {
      gate.close();
      return inner.close();
    },
  });
}
