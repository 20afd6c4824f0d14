import type { IncomingHttpHeaders } from "node:http";
import { type ErrorCode, errors, type MqbError } from "@mqb/sdk";
import type { Failure } from "@mqb/sdk/unstable";

/** A complete response. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

const STATUSES: readonly (readonly [ErrorCode, readonly number[]])[] = [
  ["REJECTED", [400, 409, 422]],
  ["MESSAGE_TOO_LARGE", [413]],
  ["AUTH_FAILED", [401, 407]],
  ["PERMISSION_DENIED", [402, 403]],
  ["NOT_FOUND", [404, 410]],
  ["THROTTLED", [408, 425, 429, 503]],
];
/** The server behind a gateway is down or slow. Like `THROTTLED`, that is an outage. */
const GATEWAY_FAILURES: readonly number[] = [502, 504];

/**
 * Returns the error for a failure with an HTTP status. Only 400, 409, 413 and 422 reject the message; 408, 425, 429 and
 * most 5xx statuses are retryable, and any other status is an environment fault.
 */
export function errorForStatus(status: number, failure: Failure, options: { retryAfterMs?: number } = {}): MqbError {
  const code = STATUSES.find(([, statuses]) => statuses.includes(status))?.[0];
  if (code) return errors[code](failure, options);
  if (GATEWAY_FAILURES.includes(status)) return errors.REQUEST_FAILED(failure, { ...options, outage: "overloaded" });
  if (status >= 500 && status !== 501 && status !== 505) return errors.REQUEST_FAILED(failure, options);
  return errors.UNAVAILABLE(failure, { hint: "check the URL and method; redirects are not followed" });
}

/**
 * Returns the error for a response that is not 2xx, with the start of its body and its `Retry-After`.
 * @param code Overrides the classification by status.
 */
export function responseError(response: HttpResponse, target: string, now: number, code?: ErrorCode): MqbError {
  const { status, headers, body } = response;
  const text = body.toString("utf8", 0, 1024).replace(/\s+/g, " ").trim();
  const failure = { target, reason: `HTTP ${status}${text && `: ${text}`}` };
  const delay = retryAfterMs(headers["retry-after"], now);
  const options = delay === undefined ? {} : { retryAfterMs: delay };
  return code ? errors[code](failure, options) : errorForStatus(status, failure, options);
}

/**
 * Converts `Retry-After` (seconds or a date) to a delay in milliseconds, or undefined. `now` is in Unix milliseconds.
 */
export function retryAfterMs(header: string | string[] | undefined, now: number): number | undefined {
  const text = Array.isArray(header) ? header.at(-1) : header;
  if (text === undefined) return undefined;
  if (/^\s*\d{1,9}\s*$/.test(text)) return Number(text) * 1000;
  const isDate = /^\s*(mon|tue|wed|thu|fri|sat|sun)/i.test(text);
  const date = isDate ? Date.parse(text) : Number.NaN;
  return Number.isNaN(date) ? undefined : Math.max(0, date - now);
}
