import { defineErrors, errorRow } from "@mqb/core/plugin";

interface Answered {
  readonly method: string;
  /** Without credentials and query. */
  readonly target: string;
  readonly status: number;
  /** The first part of the body. */
  readonly body: string;
}

const answered = (p: Answered): string =>
  `${p.method} ${p.target} was answered with ${p.status}${p.body === "" ? "" : `: ${p.body}`}`;

const CONTENT_TYPE_HINT = "set content-type in custom_headers to a type that the server accepts";

/** Every error of the http endpoint. */
export const errors = defineErrors("MQB_HTTP", {
  URL: errorRow<{ url: string; reason: string }>({
    kind: "config",
    message: (p) => `"${p.url}" cannot be sent to: ${p.reason}`,
    hint: "write http://host:port/path, or https:// for TLS",
  }),
  STREAMED: errorRow<{ field: string; reason: string }>({
    kind: "config",
    message: (p) => `"${p.field}" cannot be combined with receive_streamable: ${p.reason}`,
    hint: "remove one of them",
  }),
  LISTENER_FAILED: errorRow<{ address: string; reason: string }>({
    kind: "connection",
    message: (p) => `the listener on ${p.address} failed: ${p.reason}`,
  }),
  CLOSED: errorRow<{ target: string }>({
    kind: "connection",
    message: (p) => `the http endpoint ${p.target} is closed`,
  }),
  GONE: errorRow<{ target: string }>({
    kind: "connection",
    message: (p) => `the requests of this batch were already rejected when ${p.target} closed`,
  }),
  UNREACHABLE: errorRow<{ target: string; reason: string }>({
    kind: "retryable",
    message: (p) => `${p.target} could not be reached: ${p.reason}`,
  }),
  BROKEN_OFF: errorRow<{ target: string; reason: string }>({
    kind: "retryable",
    message: (p) => `the answer of ${p.target} broke off: ${p.reason}`,
    hint: "the request may have had its effect",
  }),
  TIMEOUT: errorRow<{ target: string; ms: number }>({
    kind: "retryable",
    message: (p) => `${p.target} did not answer within ${p.ms} ms`,
    hint: "raise request_timeout_ms, or look why the server is slow",
  }),
  GIVEN_UP: errorRow<{ target: string }>({
    kind: "retryable",
    message: (p) => `the request to ${p.target} was aborted`,
  }),
  BUSY: errorRow<Answered>({ kind: "retryable", message: answered }),
  REFUSED: errorRow<Answered>({
    kind: "permanent",
    message: answered,
    hint: (p) => (p.status === 415 ? CONTENT_TYPE_HINT : undefined),
  }),
  WRONG_TARGET: errorRow<Answered>({
    kind: "connection",
    message: answered,
    hint: (p) => (p.status === 415 ? CONTENT_TYPE_HINT : "check the url and method of the output"),
  }),
  NOT_FORWARDED: errorRow<Answered>({
    kind: "retryable",
    message: answered,
    hint: "the path and method of the incoming request replace those of the output; set pass_through_status to return the status to the caller",
  }),
  CREDENTIALS: errorRow<Answered>({
    kind: "connection",
    message: (p) => `the server rejected the credentials: ${answered(p)}`,
    hint: "check basic_auth and custom_headers",
  }),
  FORBIDDEN: errorRow<Answered>({
    kind: "retryable",
    message: (p) => `the server denied the request: ${answered(p)}`,
    hint: "check basic_auth and custom_headers, and the message's http_path and http_method",
  }),
  BAD_RESPONSE: errorRow<{ target: string; reason: string }>({
    kind: "permanent",
    message: (p) => `the answer of ${p.target} cannot be used: ${p.reason}`,
  }),
  BAD_REQUEST: errorRow<{ target: string; reason: string }>({
    kind: "permanent",
    message: (p) => `no request to ${p.target} can be made of the message: ${p.reason}`,
  }),
});

/** What an error of the system or of a library says, in short. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { code } = error as { code?: unknown };
  if (error.message !== "") return error.message;
  const { errors: many } = error as Partial<AggregateError>;
  if (Array.isArray(many) && many.length > 0) return many.map(reasonOf).join(", ");
  return typeof code === "string" ? code : error.name;
}

export function codeOfSystem(error: unknown): string | undefined {
  const code = (error as { code?: unknown } | null)?.code;
  return typeof code === "string" ? code : undefined;
}
