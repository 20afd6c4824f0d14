import type { OutgoingHttpHeaders } from "node:http";
import { CODINGS, codingsOf } from "@mqb/codecs/content-encoding";
import {
  BASIC_CHALLENGE,
  FOREIGN_ORIGIN,
  isDisconnected,
  type Request,
  type Response,
  respondEarly,
} from "@mqb/net/http-listener";
import type { SourceContext } from "./context.ts";
import type { Owner } from "./entry.ts";
import { Exchange } from "./exchange.ts";
import { StreamExchange } from "./stream-exchange.ts";

type ActiveExchange = Exchange | StreamExchange;

interface QueuedRequest {
  readonly request: Request;
  readonly response: Response;
  readonly expectsContinue: boolean;
  readonly codings: readonly string[];
  readonly since: number;
}

interface Rejection {
  readonly status: number;
  readonly text: string;
  readonly headers?: OutgoingHttpHeaders;
}

/** Limits the wait queue: each request costs a few kilobytes, and one connection can send thousands. */
const MIN_QUEUE_LENGTH = 1000;
const QUEUED_PER_ACTIVE = 100;
const NONE: readonly string[] = [];
const RETRY_AFTER: OutgoingHttpHeaders = { "retry-after": "1" };
/** The maximum interval between timeout checks. */
const MAX_CHECK_INTERVAL_MS = 500;

/** Enforces the concurrency limit, and checks the timeouts of all requests on one timer. */
export class Admission {
  private readonly context: SourceContext;
  private readonly consumer: Owner;
  private readonly open = new Set<ActiveExchange>();
  private waiting: QueuedRequest[] = [];
  private readonly checkIntervalMs: number;
  private readonly maxWaiting: number;
  private cancelCheck: (() => void) | undefined;
  private closeReason: string | undefined;
  private admitting = false;
  active = 0;

  constructor(context: SourceContext, consumer: Owner) {
    this.context = context;
    this.consumer = consumer;
    this.maxWaiting = Math.max(MIN_QUEUE_LENGTH, QUEUED_PER_ACTIVE * context.settings.concurrency);
    this.checkIntervalMs = Math.max(
      5,
      Math.min(MAX_CHECK_INTERVAL_MS, context.settings.timeoutMs / 10, context.settings.queueTimeoutMs / 4),
    );
  }

  handle(request: Request, response: Response, expectsContinue: boolean): void {
    const encoding = request.headers["content-encoding"];
    const codings = encoding === undefined ? NONE : codingsOf(encoding);
    const rejection = this.validate(request, codings);
    if (rejection) {
      const headers = { ...this.context.responder.extraHeaders(request, undefined), ...rejection.headers };
      respondEarly(request, response, rejection.status, rejection.text, headers);
    } else if (this.active < this.context.settings.concurrency) {
      this.start(request, response, expectsContinue, codings);
    } else if (this.waiting.length >= this.maxWaiting) {
      this.rejectOverload(request, response);
    } else {
      this.waiting.push({ request, response, expectsContinue, codings, since: this.context.clock.monotonic() });
      this.scheduleCheck();
    }
  }

  finished(request: object): void {
    this.open.delete(request as ActiveExchange);
    this.active -= 1;
    // A request that is rejected immediately finishes inside `admit`, which must not recurse.
    if (this.admitting) return;
    this.admitting = true;
    try {
      this.admit();
    } finally {
      this.admitting = false;
    }
  }

  close(text: string): void {
    this.closeReason = text;
    this.cancelCheck?.();
    this.cancelCheck = undefined;
    for (const { request, response } of this.waiting)
      respondEarly(request, response, 503, text, { "retry-after": "1" });
    this.waiting = [];
    for (const exchange of [...this.open]) exchange.reject(503, text);
    this.open.clear();
  }

  /** Validates the request headers. */
  private validate(request: Request, codings: readonly string[]): Rejection | undefined {
    const { auth, maxBodyBytes, streamable } = this.context.settings;
    const { headers } = request;
    if (this.closeReason !== undefined) return { status: 503, text: this.closeReason, headers: RETRY_AFTER };
    if (this.context.settings.isForeign(request)) return { status: 403, text: FOREIGN_ORIGIN };
    if (auth) {
      const credentials = auth(headers.authorization);
      if (credentials === "malformed") return { status: 400, text: "Malformed credentials" };
      if (credentials === "invalid")
        return { status: 401, text: "Unauthorized", headers: { "www-authenticate": BASIC_CHALLENGE } };
    }
    if (request.httpVersionMajor < 1) return { status: 400, text: "HTTP/0.9 is not supported" };
    if (hasSeveralHosts(request.rawHeaders)) return { status: 400, text: "More than one Host header" };
    if (!streamable && Number(headers["content-length"] ?? 0) > maxBodyBytes) {
      return { status: 413, text: `Request body exceeds maximum of ${maxBodyBytes} bytes` };
    }
    if (codings.length === 0) return undefined;
    if (streamable) return { status: 415, text: "A streamed body cannot be compressed" };
    const unknown = codings.length > 2 ? "more than two" : codings.find((coding) => !CODINGS.has(coding));
    if (unknown === undefined) return undefined;
    const text = `Content-Encoding ${unknown} is not supported`;
    return { status: 415, text, headers: { "accept-encoding": ACCEPT_ENCODING } };
  }

  private admit(): void {
    while (this.waiting.length > 0 && this.active < this.context.settings.concurrency) {
      const next = this.waiting.shift()!;
      if (!isDisconnected(next.response)) this.start(next.request, next.response, next.expectsContinue, next.codings);
    }
  }

  private start(request: Request, response: Response, expectsContinue: boolean, codings: readonly string[]): void {
    this.active += 1;
    const { context, consumer } = this;
    const exchange = context.settings.streamable
      ? new StreamExchange(request, response, context, consumer)
      : new Exchange(request, response, codings, context, consumer);
    exchange.since = context.clock.monotonic();
    this.open.add(exchange);
    this.scheduleCheck();
    exchange.read(expectsContinue);
  }

  private rejectOverload(request: Request, response: Response): void {
    const headers = { ...this.context.responder.extraHeaders(request, undefined), ...RETRY_AFTER };
    respondEarly(request, response, 503, "The route has too many requests", headers);
  }

  private scheduleCheck(): void {
    this.cancelCheck ??= this.context.clock.timer(this.checkIntervalMs, this.checkTimeouts);
  }

  private readonly checkTimeouts = (): void => {
    this.cancelCheck = undefined;
    const { timeoutMs, queueTimeoutMs } = this.context.settings;
    const now = this.context.clock.monotonic();
    this.consumer.expire(now);
    for (const exchange of this.open) {
      // A closed connection notifies only the response that it was writing, not the pipelined ones.
      if (exchange.isAbandoned) exchange.closed();
      else if (now - exchange.since > timeoutMs) exchange.expire();
    }
    while (this.waiting.length > 0 && now - this.waiting[0]!.since > queueTimeoutMs) {
      const { request, response } = this.waiting.shift()!;
      this.rejectOverload(request, response);
    }
    if (this.open.size > 0 || this.waiting.length > 0) this.scheduleCheck();
  };
}

const ACCEPT_ENCODING = [...CODINGS].join(", ");

/** Duplicate Host headers can be used to confuse proxies. */
function hasSeveralHosts(raw: readonly string[]): boolean {
  let hosts = 0;
  for (let i = 0; i < raw.length; i += 2) {
    const name = raw[i]!;
    if (name.length === 4 && name.toLowerCase() === "host") hosts += 1;
  }
  return hosts > 1;
}
