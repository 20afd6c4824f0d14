import type { OutgoingHttpHeaders } from "node:http";
import { CODINGS, codingsOf } from "@mqb/codecs/content-encoding";
import { BASIC_CHALLENGE, FOREIGN_ORIGIN, type Request, type Response, respondEarly } from "@mqb/net/http-listener";
import type { SourceContext } from "./context.ts";
import type { Entry, EntryQueue, OpenRequest, Owner } from "./entry.ts";
import { Exchange, mayHaveBody } from "./exchange.ts";
import { StreamExchange } from "./stream-exchange.ts";

interface Rejection {
  readonly status: number;
  readonly text: string;
  readonly headers?: OutgoingHttpHeaders;
}

/** Limits the wait queue: each request costs a few kilobytes, and one connection can send thousands. */
const MIN_QUEUE_LENGTH = 1000;
const QUEUED_PER_ACTIVE = 100;
const NONE: readonly string[] = [];
const PROBE_METHODS: ReadonlySet<unknown> = new Set(["GET", "HEAD", "OPTIONS"]);
/** Meta verifies a URL with a GET request, whose response must be this parameter. In WebSub, that would confirm a subscription. */
const CHALLENGE = /^(?!.*hub\.topic=).*[?&]hub\.challenge=([\w.-]+)(?:&|$)/;
const RETRY_AFTER: OutgoingHttpHeaders = { "retry-after": "1" };
/** The maximum interval between timeout checks. */
const MAX_CHECK_INTERVAL_MS = 500;

const OVERLOADED = "The route has too many requests";

/**
 * Enforces the concurrency limit, and checks the timeouts of all requests on one timer. A request asks for a slot only
 * when it has something for the route, so that slow clients take none; until then the memory budget limits it.
 */
export class Admission implements Owner {
  private readonly context: SourceContext;
  private readonly queue: EntryQueue;
  private readonly open = new Set<OpenRequest>();
  private readonly active = new Set<OpenRequest>();
  /** The requests that wait for a slot, and since when. */
  private readonly waiting = new Map<OpenRequest, number>();
  private readonly checkIntervalMs: number;
  private readonly maxWaiting: number;
  private cancelCheck: (() => void) | undefined;
  private closeReason: string | undefined;
  private admitting = false;

  constructor(context: SourceContext, queue: EntryQueue) {
    this.context = context;
    this.queue = queue;
    this.maxWaiting = Math.max(MIN_QUEUE_LENGTH, QUEUED_PER_ACTIVE * context.settings.concurrency);
    this.checkIntervalMs = Math.max(
      5,
      Math.min(MAX_CHECK_INTERVAL_MS, context.settings.timeoutMs / 10, context.settings.queueTimeoutMs / 4),
    );
  }

  /** The number of open requests. */
  get count(): number {
    return this.open.size;
  }

  /** Whether requests are waiting for a slot. */
  get hasWaiting(): boolean {
    return this.waiting.size > 0;
  }

  areAllIn(requests: ReadonlySet<unknown>): boolean {
    return [...this.open].every((request) => requests.has(request));
  }

  handle(request: Request, response: Response, expectsContinue: boolean): void {
    const { context } = this;
    const encoding = request.headers["content-encoding"];
    const codings = encoding === undefined ? NONE : codingsOf(encoding);
    const rejection = this.validate(request, codings);
    if (rejection) {
      const headers = { ...context.responder.extraHeaders(request, undefined), ...rejection.headers };
      respondEarly(request, response, rejection.status, rejection.text, headers);
      return;
    }
    const exchange = context.settings.streamable
      ? new StreamExchange(request, response, context, this)
      : new Exchange(request, response, codings, context, this);
    exchange.since = context.clock.monotonic();
    this.open.add(exchange);
    this.scheduleCheck();
    exchange.read(expectsContinue);
  }

  enqueue(entry: Entry): void {
    this.queue.enqueue(entry);
  }

  requestSlot(request: OpenRequest): void {
    if (this.active.size < this.context.settings.concurrency) {
      this.active.add(request);
      request.admitted();
    } else if (this.waiting.size >= this.maxWaiting) request.reject(503, OVERLOADED);
    else this.waiting.set(request, this.context.clock.monotonic());
  }

  releaseSlot(request: OpenRequest): void {
    // A request that is rejected immediately releases its slot inside `admit`, which must not recurse.
    if (!this.active.delete(request) || this.admitting || this.waiting.size === 0) return;
    this.admitting = true;
    try {
      this.admit();
    } finally {
      this.admitting = false;
    }
  }

  finished(request: OpenRequest): void {
    this.open.delete(request);
    this.waiting.delete(request);
    this.releaseSlot(request);
  }

  close(text: string): void {
    this.closeReason = text;
    this.cancelCheck?.();
    this.cancelCheck = undefined;
    this.waiting.clear();
    for (const exchange of [...this.open]) exchange.reject(503, text);
    this.open.clear();
  }

  /** Validates the request headers. */
  private validate(request: Request, codings: readonly string[]): Rejection | undefined {
    const { auth, required, maxBodyBytes, streamable } = this.context.settings;
    const { headers } = request;
    if (this.closeReason !== undefined) return { status: 503, text: this.closeReason, headers: RETRY_AFTER };
    if (this.context.settings.isForeign(request)) return { status: 403, text: FOREIGN_ORIGIN };
    if (auth) {
      const credentials = auth(headers.authorization);
      if (credentials === "malformed") return { status: 400, text: "Malformed credentials" };
      if (credentials === "invalid")
        return { status: 401, text: "Unauthorized", headers: { "www-authenticate": BASIC_CHALLENGE } };
    }
    if (required?.areIn(headers) === false) return { status: 401, text: "Unauthorized" };
    if (this.context.settings.ignoresProbes && PROBE_METHODS.has(request.method)) return probeResponse(request);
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
    for (const next of this.waiting.keys()) {
      if (this.active.size >= this.context.settings.concurrency) return;
      this.waiting.delete(next);
      if (next.isAbandoned) next.closed();
      else this.requestSlot(next);
    }
  }

  private scheduleCheck(): void {
    this.cancelCheck ??= this.context.clock.timer(this.checkIntervalMs, this.checkTimeouts);
  }

  private readonly checkTimeouts = (): void => {
    this.cancelCheck = undefined;
    const { timeoutMs, queueTimeoutMs } = this.context.settings;
    const now = this.context.clock.monotonic();
    this.queue.expire(now);
    for (const exchange of this.open) {
      // A closed connection notifies only the response that it was writing, not the pipelined ones.
      if (exchange.isAbandoned) exchange.closed();
      else if (now - exchange.since > timeoutMs) exchange.expire();
    }
    for (const exchange of this.active) {
      if (this.waiting.size > 0) exchange.yieldSlot(now);
    }
    for (const [exchange, since] of this.waiting) {
      if (now - since > queueTimeoutMs) exchange.reject(503, OVERLOADED);
    }
    if (this.open.size > 0) this.scheduleCheck();
  };
}

const ACCEPT_ENCODING = [...CODINGS].join(", ");

/** A request with a query or a body is no health check. Confirming it would tell its sender that the data was stored. */
function probeResponse(request: Request): Rejection {
  const { headers, method, url = "" } = request;
  const challenge = CHALLENGE.exec(url)?.[1];
  // A browser's preflight has the URL of the request that follows it.
  const isPreflight = method === "OPTIONS" && headers["access-control-request-method"] !== undefined;
  const hasQuery = /\?./.test(url) && challenge === undefined && !isPreflight;
  if (!hasQuery && (!mayHaveBody(request) || headers["content-length"] === "0"))
    return { status: 200, text: challenge ?? "OK" };

  const text = `The data of a ${method} request is not stored; use POST, or set ignore_probes=false on the listener`;
  return { status: 405, text, headers: { allow: "POST, PUT, PATCH, DELETE" } };
}

/** Duplicate Host headers can be used to confuse proxies. */
function hasSeveralHosts(raw: readonly string[]): boolean {
  let hosts = 0;
  for (let i = 0; i < raw.length; i += 2) {
    const name = raw[i]!;
    if (name.length === 4 && name.toLowerCase() === "host") hosts += 1;
  }
  return hosts > 1;
}
