import { describeError, type Outcome, type Publisher } from "@mqb/sdk";
import type { SpanMode } from "./config.ts";
import { endSpan, injectSpans, startSpans, type Tracing } from "./tracing.ts";

/** Adds spans that last for the duration of a send. */
export function tracedPublisher(inner: Publisher, tracing: Tracing, mode: SpanMode): Publisher {
  const { context, trace } = tracing.api;
  return {
    async send(batch, signal) {
      const spans = startSpans(tracing, "send", mode, batch);
      const single = spans.length === 1 ? spans[0] : undefined;
      const send = () => inner.send(injectSpans(batch, spans), signal);
      let outcomes: readonly Outcome[] | undefined;
      try {
        // An active span becomes the parent of the spans that the sink's client creates.
        outcomes = await (single ? context.with(trace.setSpan(context.active(), single), send) : send());
      } catch (error) {
        for (const span of spans) endSpan(tracing, span, describeError(error));
        throw error;
      }
      for (const [index, span] of spans.entries())
        endSpan(tracing, span, describeFailures(single ? outcomes : outcomes?.slice(index, index + 1)));
      return outcomes;
    },
    ...(inner.flush && { flush: () => inner.flush!() }),
    close: () => inner.close(),
    ...(inner.status && { status: () => inner.status!() }),
  };
}

function describeFailures(outcomes: readonly Outcome[] = []): string | undefined {
  const failures = outcomes.filter((outcome) => outcome.type === "failed");
  const [first] = failures;
  if (!first) return undefined;
  return (failures.length > 1 ? `${failures.length} messages failed: ` : "") + describeError(first.error);
}
