import type { Publisher } from "@mqb/core/plugin";
import { wrapPublisher } from "@mqb/sdk";
import { type Fault, faultError } from "./faults.ts";
import type { Trigger } from "./trigger.ts";

/** Fails entire sends before they reach the sink. */
export function faultyPublisher(inner: Publisher, fault: Fault, trigger: Trigger): Publisher {
  return wrapPublisher(inner, {
    async send(batch, signal) {
      if (batch.length > 0 && trigger.fires()) throw faultError(fault, "RandomPanicPublisher");
      return inner.send(batch, signal);
    },
  });
}
