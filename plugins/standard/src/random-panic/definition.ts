import { type CheckContext, type Diagnostic, defineMiddleware, field, integer, type OpenContext } from "@mqb/sdk";
import * as z from "zod";
import { FAULTS, faultyConsumer, faultyPublisher, Trigger } from "./faults.ts";

export const randomPanicSchema = z.strictObject({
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
export type RandomPanicSettings = z.output<typeof randomPanicSchema>;

/** Inactive unless the route sets `allow_fault_injection`. */
export const randomPanic = defineMiddleware({
  description: "Injects receive or send failures; for tests only",
  schema: randomPanicSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  input: (inner, settings, context) =>
    isEnabled(settings, context) ? faultyConsumer(inner, settings.mode, triggerOf(settings, context), context) : inner,
  output: (inner, settings, context) =>
    isEnabled(settings, context) ? faultyPublisher(inner, settings.mode, triggerOf(settings, context)) : inner,
  check,
});

function isEnabled({ enabled }: RandomPanicSettings, { allowFaultInjection, log, route, path }: OpenContext): boolean {
  if (enabled && !allowFaultInjection)
    log.info("random_panic is disabled: the route does not set allow_fault_injection", { route, path });
  return enabled && allowFaultInjection;
}

/** The count survives reconnects, so that a one-time fault occurs once. */
function triggerOf({ trigger_on_message: number }: RandomPanicSettings, { session }: OpenContext): Trigger {
  const existing = session.get("random_panic") as Trigger | undefined;
  if (existing) return existing;
  const trigger = new Trigger(number ?? undefined);
  session.set("random_panic", trigger);
  return trigger;
}

function check(settings: RandomPanicSettings, context: CheckContext): Diagnostic[] {
  const diagnostic = (
    level: Diagnostic["level"],
    path: string[],
    code: string,
    message: string,
    hint: string,
  ): Diagnostic[] => [{ level, path, code, message, hint }];
  if (!settings.enabled) return [];
  if (!context.allowFaultInjection) {
    return diagnostic(
      "note",
      [],
      "MQB_STANDARD_FAULTS_DISABLED",
      `random_panic does nothing: route "${context.route}" does not allow faults to be injected`,
      "set `allow_fault_injection: true` in the route, in tests only",
    );
  }
  if (context.side === "input" && context.draining && settings.trigger_on_message == null) {
    return diagnostic(
      "warning",
      ["trigger_on_message"],
      "MQB_STANDARD_FAULTS_BLOCK_DRAIN",
      "every receive fails, so this route never reaches the end of its source",
      "set `trigger_on_message`",
    );
  }
  return [];
}
