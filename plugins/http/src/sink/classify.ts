import type { IncomingHttpHeaders } from "node:http";
import { maskLogin } from "@mqb/net/unstable";
import { errorForStatus, retryAfterMs } from "@mqb/net/http-client";
import { displayUrl, errors, type MqbError } from "@mqb/sdk";

/** Maximum number of body bytes in an error. */
const MAX_SUMMARY_BYTES = 2048;
/** The server may accept the same request later. */
const TRANSIENT: ReadonlySet<number> = new Set([408, 425, 429]);
const UNAUTHORIZED: ReadonlySet<number> = new Set([401, 402, 407]);
const FORBIDDEN_HINT = "check that the credentials permit this path and method";
const CLICKHOUSE_HINT = "the server is ClickHouse: to write to a table, use clickhouse://HOST:PORT?table=NAME";
const NOT_FORWARDED_HINT = "to return this status to the caller, set pass_through_status";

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
 * Returns the error for a status other than 2xx. A status that every message would get is an outage. 403, and 404 or 410
 * from a fixed URL, may concern one message or all, so they are transient. Both kinds are marked `exhausted`, because repeating
 * the request at once is futile and mq-bridge lets a `dlq` take the message.
 * @param isCallerWaiting The message is a request to an HTTP input, whose caller would take a drop for success. The
 *   route does not reconnect for it, because that would close the listener for all callers.
 * @param now Unix milliseconds.
 */
export function classifyStatus(
  response: HttpResponse,
  overrides: Overrides,
  isCallerWaiting: boolean,
  now: number,
): MqbError {
  const { status, headers } = response;
  const text = summarize(response);
  const failure = {
    target: response.target,
    reason: `${response.method} returned HTTP ${status}${text && `: ${text}`}`,
  };
  if (status === 403) return errors.REQUEST_FAILED(failure, { exhausted: true, hint: FORBIDDEN_HINT });
  if (UNAUTHORIZED.has(status)) {
    // The other paths may work, so one that a message has chosen does not make the route reconnect. `overloaded` is the
    // outage of a server that has responded.
    if (overrides.path || overrides.method || isCallerWaiting)
      return errors.REQUEST_FAILED(failure, { exhausted: true, outage: "overloaded", hint: FORBIDDEN_HINT });
    const error = status === 402 ? errors.PERMISSION_DENIED : errors.AUTH_FAILED;
    return error(failure, { exhausted: true, hint: "check the credentials" });
  }
  // ClickHouse treats every query parameter as a setting.
  if (text.includes("DB::Exception") && /\btable\b.*UNKNOWN_SETTING/.test(text) && !overrides.path && !isCallerWaiting)
    return errors.INVALID_CONFIG(failure, { hint: CLICKHOUSE_HINT });
  const hint = status === 415 && { hint: "set content-type in custom_headers to a type that the server accepts" };
  // 304 is the response to a conditional header, not a redirect.
  const causes = status < 400 && status !== 304 ? (["path"] as const) : OVERRIDES.get(status);
  if (causes && isCallerWaiting) return errors.REQUEST_FAILED(failure, { exhausted: true, hint: NOT_FORWARDED_HINT });
  if (causes && !causes.some((part) => overrides[part])) {
    const error = status === 404 || status === 410 ? errors.REQUEST_FAILED : errors.UNAVAILABLE;
    return error(failure, {
      exhausted: true,
      hint: "check the URL and the method; a database or search index needs its own scheme, which `mqb list` shows",
      ...hint,
    });
  }
  if (causes || (status < 500 && !TRANSIENT.has(status))) return errors.REJECTED(failure, { ...hint });
  const delay = retryAfterMs(headers["retry-after"], now);
  return errorForStatus(status, failure, delay === undefined ? {} : { retryAfterMs: delay });
}

function summarize({ status, headers, body }: HttpResponse): string {
  const location = headers["location"];
  if (status >= 300 && status < 400 && typeof location === "string") {
    return `it redirects to ${displayLocation(location).slice(0, 200)}, which is not followed`;
  }
  const part = body.subarray(0, MAX_SUMMARY_BYTES);
  return Buffer.from(part.buffer, part.byteOffset, part.length).toString("utf8").trim();
}

/** A redirect often repeats the path of the request, which may contain a token. */
function displayLocation(location: string): string {
  const url = URL.parse(location);
  return url
    ? displayUrl(url)
    : displayUrl({ protocol: "", host: "", pathname: maskLogin(location).split("?", 1)[0]! }).slice(2);
}
