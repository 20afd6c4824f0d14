import { batchOf, Message, type MessageBatch, type Metadata } from "@mqb/sdk";
import { fieldsFrom, slabBatch } from "@mqb/sdk/unstable";
import type * as otel from "@opentelemetry/api";
import type { SpanMode } from "./config.ts";
import { readContext, withContext } from "./trace-context.ts";

/** The OpenTelemetry API, which is imported when a route opens. */
export type Api = typeof otel;

export interface Tracing {
  readonly api: Api;
  readonly tracer: otel.Tracer;
  readonly route: string;
}

/** The SDK's default limit of links per span. */
const MAX_LINKS = 128;

/** Starts one span per message, or a single one for the batch. */
export function startSpans(
  { api, tracer, route }: Tracing,
  operation: "receive" | "send",
  mode: SpanMode,
  batch: MessageBatch,
): otel.Span[] {
  const kind = operation === "receive" ? api.SpanKind.CONSUMER : api.SpanKind.PRODUCER;
  const start = (parent: otel.SpanContext | undefined, { attributes, links = [] }: otel.SpanOptions = {}): otel.Span =>
    tracer.startSpan(
      `${route} ${operation}`,
      { kind, attributes: { "mqb.route": route, ...attributes }, links },
      parent ? api.trace.setSpanContext(api.ROOT_CONTEXT, parent) : api.ROOT_CONTEXT,
    );
  if (mode === "batch") {
    const parents = distinctParents(api, batch);
    const attributes = { "messaging.batch.message_count": batch.length };
    if (parents.length === 1) return [start(parents[0], { attributes })];
    return [start(undefined, { attributes, links: parents.map((context) => ({ context })) })];
  }
  return Array.from({ length: batch.length }, (_, index) => {
    const span = start(readContext(batch.metadata(index), api.createTraceState));
    // Ids are generated lazily, so request one only for a sampled span.
    if (span.isRecording()) span.setAttribute("messaging.message.id", batch.id(index));
    return span;
  });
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
  const inject = (index: number): Metadata =>
    withContext(batch.metadata(index), spans[spans.length === 1 ? 0 : index]!.spanContext());
  if (!batch.unsafeSlab)
    return batchOf(Array.from(batch, (message, index) => new Message(message.payload, inject(index), message.id)));
  const cache = new Array<Metadata | undefined>(batch.length);
  return slabBatch(batch.unsafeSlab, { ...fieldsFrom(batch), metadata: (index) => (cache[index] ??= inject(index)) });
}

/** Ends a span, with an error status if `error` is given. */
export function endSpan({ api }: Tracing, span: otel.Span, error?: string): void {
  if (error !== undefined) span.setStatus({ code: api.SpanStatusCode.ERROR, message: error });
  span.end();
}
