import type { MessageBatch, Metadata } from "@mqb/sdk";
import { withMetadata } from "@mqb/sdk/unstable";
import type * as otel from "@opentelemetry/api";

/** The OpenTelemetry API, which is imported when a route opens. */
export type Api = typeof otel;

export type SpanMode = "message" | "batch";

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
  return withMetadata(batch, (index) =>
    withContext(batch.metadata(index), spans[spans.length === 1 ? 0 : index]!.spanContext()),
  );
}

/** Ends a span, with an error status if `error` is given. */
export function endSpan({ api }: Tracing, span: otel.Span, error?: string): void {
  if (error !== undefined) span.setStatus({ code: api.SpanStatusCode.ERROR, message: error });
  span.end();
}

/** The metadata keys of the W3C Trace Context. */
const TRACEPARENT = "traceparent";
const TRACESTATE = "tracestate";

/** Version 00 ends after the flags; later versions may append fields. */
const PARENT = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;
const NO_TRACE = "0".repeat(32);
const NO_SPAN = "0".repeat(16);
const MAX_STATE_LENGTH = 8192;

/** Extracts the parent span of a message. Returns `undefined` if `traceparent` is missing or invalid. */
export function readContext(
  metadata: Metadata,
  parseState: (text: string) => otel.TraceState,
): otel.SpanContext | undefined {
  const text = metadata.get(TRACEPARENT);
  const parts = text === undefined ? null : PARENT.exec(text.trim());
  if (!parts) return undefined;
  const [, version, traceId, spanId, flags, more] = parts as unknown as readonly string[];
  if (version === "ff" || (version === "00" && more !== undefined)) return undefined;
  if (traceId === NO_TRACE || spanId === NO_SPAN) return undefined;
  const state = metadata.get(TRACESTATE);
  return {
    traceId: traceId!,
    spanId: spanId!,
    traceFlags: Number.parseInt(flags!, 16),
    isRemote: true,
    ...(state !== undefined && state.length <= MAX_STATE_LENGTH ? { traceState: parseState(state) } : {}),
  };
}

/** Returns a copy of the metadata with the given span as the parent. */
export function withContext(
  metadata: Metadata,
  { traceId, spanId, traceFlags, traceState }: otel.SpanContext,
): Metadata {
  const changed = new Map(metadata);
  const flags = (traceFlags & 0xff).toString(16).padStart(2, "0");
  changed.set(TRACEPARENT, `00-${traceId}-${spanId}-${flags}`);
  const state = traceState?.serialize();
  if (state) changed.set(TRACESTATE, state);
  else changed.delete(TRACESTATE);
  return changed;
}
