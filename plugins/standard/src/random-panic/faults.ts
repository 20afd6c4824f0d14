import {
  batchOf,
  type Consumer,
  type Delivery,
  Message,
  type OpenContext,
  type Publisher,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import { errors } from "../errors.ts";

/** Selects the calls that fail: the nth call, starting at 1, or all of them. */
export class Trigger {
  private readonly number: number | undefined;
  private calls = 0;

  constructor(number: number | undefined) {
    this.number = number;
  }

  /** Counts a call and returns whether it fails. */
  fires(): boolean {
    this.calls += 1;
    return this.number === undefined || this.calls === this.number;
  }
}

export const FAULTS = ["panic", "disconnect", "timeout", "json_format_error", "nack"] as const;

export type Fault = (typeof FAULTS)[number];

const MESSAGES: Readonly<Record<Fault, string>> = {
  panic: "Simulated panic",
  disconnect: "Simulated disconnect",
  timeout: "Simulated timeout",
  json_format_error: "Simulated JSON format error",
  nack: "Simulated nack",
};

/** Creates the error for a fault. `component` is the component name that mq-bridge writes to dead letters. */
export function faultError(fault: Fault, component: "RandomPanicPublisher" | "RandomPanicConsumer"): Error {
  const text = `${component}: ${MESSAGES[fault]}`;
  // Simulates a bug: an error without a kind.
  if (fault === "panic") return new Error(text);
  return fault === "json_format_error" ? errors.FAULT_PERMANENT({ text }) : errors.FAULT({ text });
}

/** Fails receives before reading the source. `json_format_error` delivers invalid JSON instead of failing. */
export function faultyConsumer(
  inner: Consumer,
  fault: Fault,
  trigger: Trigger,
  { accounting }: Pick<OpenContext, "accounting">,
): Consumer {
  return wrapConsumer(inner, {
    async receive(max, signal) {
      if (signal.aborted || !trigger.fires()) return inner.receive(max, signal);
      if (fault !== "json_format_error") throw faultError(fault, "RandomPanicConsumer");
      accounting.receive(1);
      return invalidJsonDelivery();
    },
  });
}

function invalidJsonDelivery(): Delivery {
  return { batch: batchOf([new Message('{"random_panic": "this is no JSON')]), commit: async () => {} };
}

/** Fails entire sends before they reach the sink. */
export function faultyPublisher(inner: Publisher, fault: Fault, trigger: Trigger): Publisher {
  return wrapPublisher(inner, {
    async send(batch, signal) {
      if (batch.length > 0 && trigger.fires()) throw faultError(fault, "RandomPanicPublisher");
      return inner.send(batch, signal);
    },
  });
}
