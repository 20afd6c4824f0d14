import { type Consumer, type Disposition, describeError, wrapConsumer } from "@mqb/sdk";
import type { Span } from "@opentelemetry/api";
import type { SpanMode } from "./config.ts";
import { endSpan, injectSpans, startSpans, type Tracing } from "./tracing.ts";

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
