import { findMqbError, isMqbError } from "@mqb/sdk";

const BAD_GATEWAY = Symbol.for("mqb.http.badGateway");

/** Marks a failure of an output with `pass_through_status`, so that an HTTP input responds with 502. */
export function markBadGateway(error: unknown): void {
  if (isMqbError(error)) Object.defineProperty(error, BAD_GATEWAY, { value: true });
}

export function isBadGateway(error: unknown): boolean {
  return findMqbError(error, (link) => BAD_GATEWAY in link) !== undefined;
}
