import {
  type Consumer,
  type Disposition,
  describeError,
  type Outcome,
  type Publisher,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import type { Span } from "@opentelemetry/api";
import { endSpan, injectSpans, type SpanMode, startSpans, type Tracing } from "./tracing.ts";

/** Adds spans that last from the receipt of a message to its commit. */
export function tracedConsumer(inner: Consumer, tracing: Tracing, mode: SpanMode): Consumer {
  const uncommitted = new Set<readonly Span[]>();
  const end = (spans: readonly Span[], errorAt: (index: number) => string | undefined): void => {
    if (uncommitted.delete(spans)) for (const [index, span] of spans.entries()) endSpan(tracing, span, errorAt(index));
  };
  return wrapConsumer(inner, {
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      if (delivery.batch.length === 0) return delivery;
      const spans = startSpans(tracing, "receive", mode, delivery.batch);
      uncommitted.add(spans);
      return {
        batch: injectSpans(delivery.batch, spans),
        commitPart: delivery.commitPart?.bind(delivery),
        async commit(dispositions) {
          try {
            await delivery.commit(dispositions);
          } catch (error) {
            end(spans, () => `the commit failed: ${describeError(error)}`);
            throw error;
          }
          end(spans, (index) =>
            describeNacks(spans.length === 1 ? dispositions : dispositions?.slice(index, index + 1)),
          );
        },
      };
    },
    async close() {
      for (const spans of uncommitted) end(spans, () => "closed before it was committed");
      await inner.close();
    },
  });
}

function describeNacks(dispositions: readonly Disposition[] = []): string | undefined {
  const nacks = dispositions.filter((disposition) => disposition.type === "nack");
  const [first] = nacks;
  if (!first) return undefined;
  const summary = nacks.length === 1 ? "nacked" : `${nacks.length} messages were nacked`;
  return first.error === undefined ? summary : `${summary}: ${describeError(first.error)}`;
}

/** Adds spans that last for the duration of a send. */
export function tracedPublisher(inner: Publisher, tracing: Tracing, mode: SpanMode): Publisher {
  const { context, trace } = tracing.api;
  return wrapPublisher(inner, {
    // The inner publisher receives a different batch.
    unsafePrepareSend() {},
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
  });
}

function describeFailures(outcomes: readonly Outcome[] = []): string | undefined {
  const failures = outcomes.filter((outcome) => outcome.type === "failed");
  const [first] = failures;
  if (!first) return undefined;
  return (failures.length > 1 ? `${failures.length} messages failed: ` : "") + describeError(first.error);
}
