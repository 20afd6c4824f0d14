import { defineErrors, errorRow, type Failure, findMqbError, isMqbError } from "@mqb/sdk";

/** Errors that the SDK does not provide. As in mq-bridge, the transport errors of an output are retryable. */
export const httpErrors = defineErrors("MQB_HTTP", {
  STREAM_CONFLICT: errorRow<{ field: string; reason: string }>({
    kind: "config",
    message: (p) => `"${p.field}" cannot be combined with receive_streamable: ${p.reason}`,
    hint: "remove one of them",
  }),
  LISTENER_FAILED: errorRow<{ address: string; reason: string }>({
    kind: "connection",
    message: (p) => `the listener on ${p.address} failed: ${p.reason}`,
  }),
  UNREACHABLE: errorRow<Failure>({
    kind: "retryable",
    message: (p) => `${p.target} could not be reached: ${p.reason}`,
  }),
  INTERRUPTED: errorRow<Failure>({
    kind: "retryable",
    message: (p) => `the response from ${p.target} was interrupted: ${p.reason}`,
    hint: "the server may have processed the request",
  }),
  TIMEOUT: errorRow<{ target: string; ms: number }>({
    kind: "retryable",
    message: (p) => `${p.target} did not respond within ${p.ms} ms`,
    hint: "raise request_timeout_ms, or check the server's load",
  }),
  NOT_FORWARDED: errorRow<Failure>({
    kind: "retryable",
    message: (p) => `cannot forward the request to ${p.target}: ${p.reason}`,
    hint: "check the output's url and method, and the message's http_path and http_method; set pass_through_status to return the status to the caller",
  }),
  FORBIDDEN: errorRow<Failure>({
    kind: "retryable",
    message: (p) => `${p.target} denied the request: ${p.reason}`,
    hint: "check basic_auth, oauth2 and custom_headers, and the message's http_path and http_method",
  }),
  INVALID_RESPONSE: errorRow<Failure>({
    kind: "permanent",
    message: (p) => `invalid response from ${p.target}: ${p.reason}`,
  }),
});

/** Returns a short description of a system or library error. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { code } = error as { code?: unknown };
  if (error.message !== "") return error.message;
  const { errors: causes } = error as Partial<AggregateError>;
  if (Array.isArray(causes) && causes.length > 0) return causes.map(reasonOf).join(", ");
  return typeof code === "string" ? code : error.name;
}

const BAD_GATEWAY = Symbol.for("mqb.http.badGateway");

/** Marks a failure of an output with `pass_through_status`, so that an HTTP input responds with 502. */
export function markBadGateway(error: unknown): void {
  if (isMqbError(error)) Object.defineProperty(error, BAD_GATEWAY, { value: true });
}

export function isBadGateway(error: unknown): boolean {
  return findMqbError(error, (link) => BAD_GATEWAY in link) !== undefined;
}
