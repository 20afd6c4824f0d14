import type { IncomingHttpHeaders } from "node:http";
import type { MqbError } from "@mqb/core/plugin";
import { maskLogin } from "@mqb/net";
import { retryAfterMs } from "@mqb/net/http-client";
import { errors } from "../errors.ts";

/** Bytes of a body that an error shows. */
const SHOWN_BYTES = 2048;
/** The server may accept the same request later. */
const TRANSIENT: ReadonlySet<number> = new Set([408, 425, 429]);
const UNAUTHORIZED: ReadonlySet<number> = new Set([401, 402, 403, 407]);

/** For statuses that reject a part of the request other than its body: the metadata that can override that part. */
const OVERRIDES: ReadonlyMap<number, readonly (keyof Overrides)[]> = new Map([
  [404, ["path"]],
  [405, ["path", "method"]],
  [406, ["accept"]],
  [410, ["path"]],
  [415, ["contentType"]],
  [421, []],
  [426, []],
  [501, ["path", "method"]],
  [505, []],
]);

/** The parts of a request that its message chose instead of the configuration. */
export interface Overrides {
  readonly path: boolean;
  readonly method: boolean;
  readonly accept: boolean;
  readonly contentType: boolean;
}

export interface HttpResponse {
  readonly method: string;
  readonly target: string;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Uint8Array;
}

/**
 * Returns the error for a status other than 2xx. A status that every message would get is an environment fault; it is
 * marked `exhausted` because mq-bridge lets a `dlq` take the message.
 * @param isCallerWaiting The message is a request to an HTTP input, whose caller would take a drop for success.
 * @param now Unix milliseconds.
 */
export function classifyStatus(
  response: HttpResponse,
  overrides: Overrides,
  isCallerWaiting: boolean,
  now: number,
): MqbError {
  const { status, headers } = response;
  const params = { ...response, body: shown(response) };
  if (UNAUTHORIZED.has(status)) {
    // One forbidden path must not make the route reconnect, but the credentials may still be at fault: nack.
    const row = overrides.path || overrides.method ? errors.FORBIDDEN : errors.CREDENTIALS;
    return row(params, { exhausted: true });
  }
  // 304 is the response to a conditional header, not a redirect.
  const causes = status < 400 && status !== 304 ? (["path"] as const) : OVERRIDES.get(status);
  if (causes && !causes.some((part) => overrides[part])) return errors.WRONG_TARGET(params, { exhausted: true });
  if (causes && isCallerWaiting) return errors.NOT_FORWARDED(params, { exhausted: true });
  if (causes || (status < 500 && !TRANSIENT.has(status))) return errors.REFUSED(params);
  const wait = retryAfterMs(headers["retry-after"], now);
  return errors.BUSY(params, wait === undefined ? {} : { retryAfterMs: wait });
}

function shown({ status, headers, body }: HttpResponse): string {
  const location = headers["location"];
  if (status >= 300 && status < 400 && typeof location === "string") {
    return `it redirects to ${maskLogin(location).slice(0, 200)}, which is not followed`;
  }
  const part = body.subarray(0, SHOWN_BYTES);
  return Buffer.from(part.buffer, part.byteOffset, part.length).toString("utf8").trim();
}
