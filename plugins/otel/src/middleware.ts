import {
  type Consumer,
  type Delivery,
  type Disposition,
  type Outcome,
  type Publisher,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import type { Context, Span } from "@opentelemetry/api";
import { endSpan, type Failure } from "./failure.ts";
import { injectSpans, type SpanMode, startSpans, type Tracing } from "./tracing.ts";

/** Adds spans that last from the receipt of a message until it is settled. */
export function tracedConsumer(inner: Consumer, tracing: Tracing, mode: SpanMode): Consumer {
  const unsettled = new Set<Span>();
  const end = (span: Span, failure: Failure | undefined): void => {
    if (unsettled.delete(span)) endSpan(tracing, span, failure);
  };

  /** Runs a full or partial commit, and ends the spans whose messages it settles. */
  const settle = async (
    spans: readonly Span[],
    dispositions: readonly (Disposition | undefined)[] | undefined,
    commit: () => Promise<void> | undefined,
  ): Promise<void> => {
    try {
      await commit();
    } catch (error) {
      for (const span of spans) end(span, { summary: "the commit failed", error });
      throw error;
    }

    for (const [index, span] of spans.entries()) {
      if (!unsettled.has(span)) continue;
      const own = spans.length === 1 ? dispositions : dispositions && [dispositions[index]];
      if (!own?.includes(undefined)) end(span, failureOfCommit(own));
    }
  };

  return wrapConsumer(inner, {
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      if (delivery.batch.length === 0) return delivery;

      const spans = startSpans(tracing, "receive", mode, delivery.batch);
      for (const span of spans) unsettled.add(span);

      const commitPart: Delivery["commitPart"] = (parts) => settle(spans, parts, () => delivery.commitPart?.(parts));
      return {
        batch: injectSpans(delivery.batch, spans),
        commitPart: delivery.commitPart && commitPart,
        commit: (dispositions) => settle(spans, dispositions, () => delivery.commit(dispositions)),
      };
    },
    async close() {
      for (const span of unsettled) end(span, { summary: "closed before it was committed" });
      await inner.close();
    },
  });
}

function failureOfCommit(dispositions: readonly (Disposition | undefined)[] = []): Failure | undefined {
  const failures = dispositions.filter((disposition) => disposition?.type === "nack" || disposition?.type === "reject");
  const [first] = failures;
  if (!first) return undefined;

  const verb = first.type === "nack" ? "nacked" : "rejected";
  const count = failures.filter(({ type }) => type === first.type).length;
  return { summary: count === 1 ? verb : `${count} messages were ${verb}`, error: first.error };
}

/** Adds spans that last for the duration of a send. */
export function tracedPublisher(inner: Publisher, tracing: Tracing, mode: SpanMode): Publisher {
  return wrapPublisher(inner, {
    // The inner publisher receives a different batch.
    unsafePrepareSend() {},
    async send(batch, signal) {
      const spans = startSpans(tracing, "send", mode, batch);
      const single = spans.length === 1 ? spans[0] : undefined;

      let outcomes: readonly Outcome[] | undefined;
      try {
        const send = () => inner.send(injectSpans(batch, spans), signal);
        outcomes = await tracing.api.context.with(sinkContext(tracing, single), send);
      } catch (error) {
        for (const span of spans) endSpan(tracing, span, { error });
        throw error;
      }

      for (const [index, span] of spans.entries())
        endSpan(tracing, span, failureOfSend(single ? outcomes : outcomes?.slice(index, index + 1)));
      return outcomes;
    },
  });
}

/**
 * The application may have instrumented the sink's client. Its spans become children of a single `send` span. With several,
 * it would put all messages into a new trace. Over HTTP, it would add a second `traceparent`, which invalidates both.
 */
function sinkContext({ api, endpoint, suppressTracing }: Tracing, single: Span | undefined): Context {
  if (!single || endpoint.attributes["messaging.system"] === "http") return suppressTracing(api.ROOT_CONTEXT);
  return api.trace.setSpan(api.ROOT_CONTEXT, single);
}

function failureOfSend(outcomes: readonly Outcome[] = []): Failure | undefined {
  const failures = outcomes.filter((outcome) => outcome.type === "failed");
  const [first] = failures;
  if (first)
    return { summary: failures.length > 1 ? `${failures.length} messages failed` : undefined, error: first.error };
  return outcomes.some(({ type }) => type === "dead_lettered") ? { summary: "dead-lettered" } : undefined;
}
