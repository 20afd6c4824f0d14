import {
  batchOf,
  type CheckContext,
  type Consumer,
  type Delivery,
  type Diagnostic,
  defineMiddleware,
  field,
  integer,
  Message,
  type OpenContext,
  type Publisher,
  sessionKey,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import * as z from "zod";
import { errors } from "./errors.ts";

const FAULTS = ["panic", "disconnect", "timeout", "json_format_error", "nack"] as const;

const randomPanicSchema = z.strictObject({
  mode: field(z.enum(FAULTS), "panic", {
    description:
      "The fault to inject. `disconnect`, `timeout` and `nack` are retryable, `json_format_error` is permanent, and `panic` is an unclassified error.",
  }),
  trigger_on_message: integer(1).nullish().meta({
    description: "Fail only the receive or send with this number, starting at 1. By default, every call fails.",
  }),
  enabled: field(z.boolean(), true, { description: "Set to `false` to disable the middleware without removing it." }),
});

export type RandomPanicConfig = z.input<typeof randomPanicSchema>;
type RandomPanicSettings = z.output<typeof randomPanicSchema>;

/** Inactive unless the route sets `allow_fault_injection`. */
export const randomPanic = defineMiddleware({
  description: "Injects receive or send failures; for tests only",
  schema: randomPanicSchema,
  readOnly: true,
  commands: { role: "attempt" },
  effects: () => ({}),
  preservesPayload: true,
  input: (inner, settings, context) =>
    isEnabled(settings, context) ? faultyConsumer(inner, settings.mode, triggerOf(settings, context), context) : inner,
  output: (inner, settings, context) =>
    isEnabled(settings, context) ? faultyPublisher(inner, settings.mode, triggerOf(settings, context)) : inner,
  check,
});

function isEnabled({ enabled }: RandomPanicSettings, { allowFaultInjection, log, path }: OpenContext): boolean {
  if (enabled && !allowFaultInjection)
    log.info("random_panic is disabled: the route does not set allow_fault_injection", { path });
  return enabled && allowFaultInjection;
}

const TRIGGER = sessionKey<Trigger>("random_panic");

/** The count survives reconnects, so that a one-time fault occurs once. */
function triggerOf({ trigger_on_message: number }: RandomPanicSettings, { session }: OpenContext): Trigger {
  return session.ensure(TRIGGER, () => new Trigger(number ?? undefined));
}

function check(settings: RandomPanicSettings, context: CheckContext): Diagnostic[] {
  if (!settings.enabled) return [];
  if (!context.allowFaultInjection) {
    const message = `random_panic does nothing: route "${context.route}" does not allow faults to be injected`;
    const hint = "set `allow_fault_injection: true` in the route, in tests only";
    return [{ level: "note", path: [], code: "MQB_CONFIG_NO_EFFECT", message, hint }];
  }
  if (context.side !== "input" || !context.drain || settings.trigger_on_message != null) return [];
  const message = "every receive fails, so this route never reaches the end of its source";
  const hint = "set `trigger_on_message`";
  return [{ level: "warning", path: ["trigger_on_message"], code: "MQB_STANDARD_FAULTS_BLOCK_DRAIN", message, hint }];
}

/** Selects the calls that fail: the nth call, starting at 1, or all of them. */
class Trigger {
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

type Fault = (typeof FAULTS)[number];

const MESSAGES: Readonly<Record<Fault, string>> = {
  panic: "Simulated panic",
  disconnect: "Simulated disconnect",
  timeout: "Simulated timeout",
  json_format_error: "Simulated JSON format error",
  nack: "Simulated nack",
};

/** Creates the error for a fault. `component` is the component name that mq-bridge writes to dead letters. */
function faultError(fault: Fault, component: "RandomPanicPublisher" | "RandomPanicConsumer"): Error {
  const text = `${component}: ${MESSAGES[fault]}`;
  // Simulates a bug: an error without a kind.
  if (fault === "panic") return new Error(text);
  return fault === "json_format_error" ? errors.FAULT_PERMANENT({ text }) : errors.FAULT({ text });
}

/** Fails receives before reading the source. `json_format_error` delivers invalid JSON instead of failing. */
function faultyConsumer(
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
function faultyPublisher(inner: Publisher, fault: Fault, trigger: Trigger): Publisher {
  return wrapPublisher(inner, {
    async send(batch, signal) {
      if (batch.length > 0 && trigger.fires()) throw faultError(fault, "RandomPanicPublisher");
      return inner.send(batch, signal);
    },
  });
}
