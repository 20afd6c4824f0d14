// In dynamic mode a request has no metadata of its own, so the W3C trace context travels in the metadata of its call.

import type { Metadata } from "@grpc/grpc-js";

const TRACEPARENT = /^[\da-f]{2}-([\da-f]{32})-[\da-f]{16}-[\da-f]{2}(?:-[!-~]{1,200})?$/;
/** The library throws for other characters, and a server resets a call whose headers are too large. */
const TRACESTATE = /^[ -~]{1,2048}$/;

export interface TraceContext {
  readonly traceId: string;
  readonly entries: readonly { readonly key: string; readonly value: string }[];
}

/** Ignores invalid values, as the W3C specification requires. */
export function readTraceContext(get: (key: string) => string | undefined): TraceContext | undefined {
  const [traceparent, traceId] = TRACEPARENT.exec(get("traceparent") ?? "") ?? [];
  if (!traceparent || !traceId) return undefined;

  const entries = [{ key: "traceparent", value: traceparent }];
  const tracestate = get("tracestate")?.trim() ?? "";
  if (TRACESTATE.test(tracestate)) entries.push({ key: "tracestate", value: tracestate });
  return { traceId, entries };
}

/** Returns the metadata for a call. A call has one parent, so it continues a trace only if all its requests belong to it. */
export function withTraceContext(
  configured: Metadata,
  requests: readonly { readonly trace?: TraceContext | undefined }[],
): Metadata {
  const first = requests[0]?.trace;
  if (!first || requests.some(({ trace }) => trace?.traceId !== first.traceId)) return configured;
  if (configured.get("traceparent").length > 0) return configured;

  const metadata = configured.clone();
  for (const { key, value } of first.entries) if (configured.get(key).length === 0) metadata.set(key, value);
  return metadata;
}
