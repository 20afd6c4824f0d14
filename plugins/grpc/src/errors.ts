import type { ServiceError } from "@grpc/grpc-js";
import { defineErrors, errorRow, errors, type MqbError } from "@mqb/sdk";
import type { Failure } from "@mqb/sdk/unstable";

export const grpcErrors = defineErrors("MQB_GRPC", {
  CALL_FAILED: errorRow<Failure>({
    kind: "permanent",
    message: ({ target, reason }) => `the call of ${target} failed: ${reason}`,
  }),
});

/** Status names by code. The client library is not imported here, because it loads only when an endpoint opens. */
const STATUS = `OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED
  RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS
  UNAUTHENTICATED`.split(/\s+/);

/** The size in the message-too-large errors of the C, Go, Java, Node.js and Rust implementations. */
const TOO_LARGE = /(?:larger than max \(|too large: found |exceeds maximum size \d+: )(\d+)/i;

export function statusOf(error: unknown): string | undefined {
  const { code, details } = (error ?? {}) as Partial<ServiceError>;
  return typeof code === "number" && typeof details === "string" ? (STATUS[code] ?? "UNKNOWN") : undefined;
}

function reasonOf(error: unknown): string {
  return `${statusOf(error)}: ${(error as ServiceError).details.replace(/\.? Resolution note: .*$/s, "")}`;
}

/** Classifies a status as a failure of the environment. Only the caller knows whether a status can blame a message. */
export function classify(error: unknown, target: string): MqbError | undefined {
  const status = statusOf(error);
  if (!status) return undefined;
  const reason = reasonOf(error);
  const failure = { target, reason };
  if (/HTTP status code \d+/.test(reason)) {
    return errors.UNAVAILABLE(failure, { hint: "the response is not gRPC; check the port and any proxy" });
  }
  if (TOO_LARGE.test(reason)) return errors.UNAVAILABLE(failure, { hint: "raise max_decoding_message_size" });
  switch (status) {
    case "UNAVAILABLE":
      if (/certificate|SSL|TLS/.test(reason)) return errors.CONNECT_FAILED(failure, { hint: "check the tls settings" });
      return /No connection|resolution/i.test(reason)
        ? errors.CONNECT_FAILED(failure)
        : errors.CONNECTION_LOST(failure);
    case "DEADLINE_EXCEEDED":
      return errors.TIMEOUT(failure);
    case "UNAUTHENTICATED":
      return errors.AUTH_FAILED(failure);
    case "PERMISSION_DENIED":
      return errors.PERMISSION_DENIED(failure);
    case "NOT_FOUND":
    case "UNIMPLEMENTED":
      return errors.NOT_FOUND(failure, { hint: "check the URL and the topic, service and method names" });
    case "RESOURCE_EXHAUSTED":
      return errors.THROTTLED(failure);
    case "UNKNOWN":
    case "ABORTED":
    case "INTERNAL":
      return errors.REQUEST_FAILED(failure);
    default:
      return errors.UNAVAILABLE(failure);
  }
}

/** Returns `MESSAGE_TOO_LARGE` if the status reports the size of one of `requests`, rather than that of a response. */
export function tooLarge(error: unknown, requests: readonly Uint8Array[], target: string): MqbError | undefined {
  const size = statusOf(error) && TOO_LARGE.exec(reasonOf(error))?.[1];
  if (!size || !requests.some(({ length }) => length === Number(size))) return undefined;
  const hint = "raise the server's limit (max_decoding_message_size)";
  return errors.MESSAGE_TOO_LARGE({ target, reason: reasonOf(error) }, { hint });
}

const INVALID_REQUEST = new Set([
  "INVALID_ARGUMENT",
  "NOT_FOUND",
  "ALREADY_EXISTS",
  "FAILED_PRECONDITION",
  "OUT_OF_RANGE",
]);

/** Returns `REJECTED` if the status of a dynamic call blames its request. */
export function rejection(error: unknown, target: string): MqbError | undefined {
  if (!INVALID_REQUEST.has(statusOf(error) ?? "") || TOO_LARGE.test(reasonOf(error))) return undefined;
  return errors.REJECTED({ target, reason: reasonOf(error) });
}
