import { defineErrors, errorRow, findMqbError, isMqbError } from "@mqb/sdk";
import type { Failure } from "@mqb/sdk/unstable";
import { isError } from "@mqb/sdk/unstable";

/** The transport errors of an output. As in mq-bridge, and unlike `CONNECT_FAILED` and `CONNECTION_LOST`, they are retryable. */
export const httpErrors = defineErrors("MQB_HTTP", {
  UNREACHABLE: errorRow<Failure>({
    kind: "retryable",
    message: (p) => `${p.target} could not be reached: ${p.reason}`,
    hint: "check the address and that the server is running",
  }),
  INTERRUPTED: errorRow<Failure>({
    kind: "retryable",
    message: (p) => `the response from ${p.target} was interrupted: ${p.reason}`,
    hint: "the server may have processed the request",
  }),
});

/** Returns a short description of a system or library error. */
export function reasonOf(error: unknown): string {
  if (!isError(error)) return String(error);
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
