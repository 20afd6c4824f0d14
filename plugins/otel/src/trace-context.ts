import type { Metadata } from "@mqb/sdk";
import type * as otel from "@opentelemetry/api";

/** The metadata keys of the W3C Trace Context. */
const TRACEPARENT = "traceparent";
const TRACESTATE = "tracestate";
/** Go's header carrier writes these spellings, and NATS keeps the case of a header. */
const CAPITALIZED = { parent: "Traceparent", state: "Tracestate" };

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
  const text = metadata.get(TRACEPARENT) ?? metadata.get(CAPITALIZED.parent);
  const parts = text === undefined ? null : PARENT.exec(text.trim());
  if (!parts) return undefined;
  const [, version, traceId, spanId, flags, more] = parts as unknown as readonly string[];
  if (version === "ff" || (version === "00" && more !== undefined)) return undefined;
  if (traceId === NO_TRACE || spanId === NO_SPAN) return undefined;
  const state = metadata.get(TRACESTATE) ?? metadata.get(CAPITALIZED.state);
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
  changed.delete(CAPITALIZED.parent);
  changed.delete(CAPITALIZED.state);

  const flags = (traceFlags & 0xff).toString(16).padStart(2, "0");
  changed.set(TRACEPARENT, `00-${traceId}-${spanId}-${flags}`);
  const state = traceState?.serialize();
  if (state) changed.set(TRACESTATE, state);
  else changed.delete(TRACESTATE);
  return changed;
}
