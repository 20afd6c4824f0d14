import type { MessageBatch } from "@mqb/sdk";
import { withMetadata } from "@mqb/sdk/unstable";
import type * as otel from "@opentelemetry/api";
import type { TracedEndpoint } from "./endpoint.ts";
import { readContext, withContext } from "./trace-context.ts";

/** The OpenTelemetry API, which is imported when a route opens. */
export type Api = typeof otel;

export type SpanMode = "message" | "batch";

export interface Tracing {
  readonly api: Api;
  readonly tracer: otel.Tracer;
  readonly route: string;
  readonly endpoint: TracedEndpoint;
  /** Masks the secrets that the host knows. */
  readonly redact: (text: string) => string;
  /** Returns a context in which instrumented libraries create no spans and add no headers. */
  readonly suppressTracing: (context: otel.Context) => otel.Context;
}

type Operation = "receive" | "process" | "send";

/** The SDK's default limit of links per span. */
const MAX_LINKS = 128;

/** Starts one span per message, or a single one for the batch. */
export function startSpans(tracing: Tracing, operation: Operation, mode: SpanMode, batch: MessageBatch): otel.Span[] {
  if (mode === "batch") return [startBatchSpan(tracing, operation, batch)];
  return Array.from({ length: batch.length }, (_, index) => startMessageSpan(tracing, operation, batch, index));
}

export function startMessageSpan(
  tracing: Tracing,
  operation: Operation,
  batch: MessageBatch,
  index: number,
): otel.Span {
  const span = startSpan(tracing, operation, readContext(batch.metadata(index), tracing.api.createTraceState));

  // Ids are generated lazily, so request one only for a sampled span.
  if (span.isRecording()) {
    span.setAttribute("messaging.message.id", batch.id(index));
    const destination = tracing.endpoint.destinationOf?.(batch, index);
    if (destination) span.setAttribute("messaging.destination.name", tracing.redact(destination));
  }
  return span;
}

/** A span has one parent, so it continues a trace only if no message belongs to another. It links to the messages. */
export function startBatchSpan(tracing: Tracing, operation: Operation, batch: MessageBatch): otel.Span {
  const parents = distinctParents(tracing.api, batch);
  const [first] = parents;
  const sharesTrace = parents.every(({ traceId }) => traceId === first?.traceId);
  const links = parents.length > 1 ? parents.map((context) => ({ context })) : [];

  const span = startSpan(tracing, operation, sharesTrace ? first : undefined, links);
  return span.setAttribute("messaging.batch.message_count", batch.length);
}

/** Ignores the active context, which belongs to whichever message or timer caused this batch to be read or written. */
function startSpan(
  { api, tracer, route, endpoint }: Tracing,
  operation: Operation,
  parent: otel.SpanContext | undefined,
  links: otel.Link[] = [],
): otel.Span {
  const kind = operation === "send" ? api.SpanKind.PRODUCER : api.SpanKind.CONSUMER;
  const attributes = {
    ...endpoint.attributes,
    "mqb.route": route,
    "messaging.operation.name": operation,
    "messaging.operation.type": operation,
  };
  const context = parent ? api.trace.setSpanContext(api.ROOT_CONTEXT, parent) : api.ROOT_CONTEXT;
  return tracer.startSpan(`${route} ${operation}`, { kind, attributes, links }, context);
}

function distinctParents(api: Api, batch: MessageBatch): otel.SpanContext[] {
  const parents = new Map<string, otel.SpanContext>();
  for (let i = 0; i < batch.length && parents.size < MAX_LINKS; i++) {
    const context = readContext(batch.metadata(i), api.createTraceState);
    if (context) parents.set(`${context.traceId} ${context.spanId}`, context);
  }
  return [...parents.values()];
}

/** Returns the batch with the context of each message's span in its metadata. */
export function injectSpans(batch: MessageBatch, spans: readonly otel.Span[]): MessageBatch {
  return withMetadata(batch, (index) =>
    withContext(batch.metadata(index), spans[spans.length === 1 ? 0 : index]!.spanContext()),
  );
}
