import { describeError, findMqbError, isMqbError } from "@mqb/sdk";
import type { Span } from "@opentelemetry/api";
import type { Tracing } from "./tracing.ts";

/** Why a span failed. It has at least one member. */
export interface Failure {
  readonly summary?: string | undefined;
  readonly error?: unknown;
}

/** An error may quote a payload, and a collector rejects a whole export that is too large. */
const MAX_TEXT_LENGTH = 4096;

/** Ends a span, with an error status if `failure` is given. */
export function endSpan(tracing: Tracing, span: Span, failure?: Failure): void {
  if (failure && span.isRecording()) {
    const { summary, error } = failure;
    const text = [summary, error !== undefined && describeError(error)].filter(Boolean).join(": ");
    span.setStatus({ code: tracing.api.SpanStatusCode.ERROR, message: exportable(tracing, text) });
    span.setAttribute("error.type", errorType(error));
  }
  span.end();
}

/** Like `Span.recordException`, which would export the message and the stack with their secrets. */
export function recordException(tracing: Tracing, span: Span, error: unknown): void {
  if (!span.isRecording()) return;

  const stack = error instanceof Error ? error.stack : undefined;
  span.recordException({
    name: errorType(error),
    message: exportable(tracing, describeError(error)),
    stack: exportable(tracing, stack ?? ""),
  });
}

/** Prefers the innermost code, because a wrapper such as "retries exhausted" does not distinguish causes. */
function errorType(error: unknown): string {
  const code = findMqbError(error, ({ cause }) => !isMqbError(cause))?.code;
  return code ?? (error instanceof Error ? error.name : "_OTHER");
}

function exportable({ redact }: Tracing, text: string): string {
  return redact(text).slice(0, MAX_TEXT_LENGTH);
}
