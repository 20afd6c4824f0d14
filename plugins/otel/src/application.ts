// Inside mqb, the trace context travels in metadata. Application code has an active span instead. This module converts
// between the two where mqb calls a handler and where the application sends.

import { batchOf, type MessageBatch, type OpenContext } from "@mqb/sdk";
import { type HandlerWrapper, withMetadata } from "@mqb/sdk/unstable";
import { endSpan, recordException } from "./failure.ts";
import { readContext, withContext } from "./trace-context.ts";
import { startBatchSpan, startMessageSpan, type Tracing } from "./tracing.ts";

/** All `otel` middlewares of a route use one key, so that a call gets one span. */
const KEY = "@mqb/otel";

/** Traces the handlers of this route, and the code that sends to this target. */
export function traceApplication(tracing: Tracing, { path, handlerWrappers, beforeSend }: OpenContext): void {
  beforeSend?.set(KEY, (batch) => withActiveSpan(tracing, batch));

  // A `process` span names the source of its message, which only a middleware of the route's own input knows.
  if (/^input\.middlewares\[\d+\](?:\.otel)?$/.test(path)) {
    handlerWrappers.set(KEY, processSpans(tracing));
  } else if (!handlerWrappers.has(KEY)) {
    handlerWrappers.set(KEY, processSpans({ ...tracing, endpoint: { attributes: {} } }));
  }
}

function processSpans(tracing: Tracing): HandlerWrapper {
  const { context, trace, ROOT_CONTEXT } = tracing.api;

  return async (next, messages, { attempt }) => {
    const batch = batchOf(messages);
    const span =
      batch.length === 1 ? startMessageSpan(tracing, "process", batch, 0) : startBatchSpan(tracing, "process", batch);
    span.setAttribute("mqb.attempt", attempt);

    try {
      const result = await context.with(trace.setSpan(ROOT_CONTEXT, span), next);
      span.end();
      return result;
    } catch (error) {
      recordException(tracing, span, error);
      endSpan(tracing, span, { error });
      throw error;
    }
  };
}

/**
 * Makes the caller's active span the parent of each message. A message of another trace stays in that trace, as when a batch
 * handler forwards the messages of several requests.
 */
function withActiveSpan({ api }: Tracing, batch: MessageBatch): MessageBatch {
  const active = api.trace.getActiveSpan()?.spanContext();
  if (!active || !api.isSpanContextValid(active)) return batch;

  return withMetadata(batch, (index) => {
    const metadata = batch.metadata(index);
    const own = readContext(metadata, api.createTraceState);
    return own && own.traceId !== active.traceId ? undefined : withContext(metadata, active);
  });
}
