import type { IncomingHttpHeaders } from "node:http";
import type { Dispatcher } from "undici";
import { Body } from "../body.ts";

/** Callbacks of a request. Exactly one of `ended` and `failed` is called. */
export interface ExchangeEvents {
  /** Called with the response headers. Return a sink to stream the body instead of buffering it. */
  started(exchange: ClientExchange): BodySink | undefined;
  ended(exchange: ClientExchange): void;
  failed(exchange: ClientExchange, error: unknown): void;
}

/** Consumes a streamed response body. */
export interface BodySink {
  /** True while the sink applies backpressure, during which the server must not be timed out. */
  readonly isBusy: boolean;
  data(chunk: Buffer): void;
}

/** A handler for `Dispatcher.dispatch` that buffers at most `maxBytes` of the response, or streams it. */
export class ClientExchange implements Dispatcher.DispatchHandler {
  readonly index: number;
  readonly method: string;
  readonly path: string;
  /** Monotonic time of the last activity, in milliseconds. */
  since: number;
  /** Whether this is a second attempt. */
  retried = false;
  /** The bearer token that was sent, as a header value. */
  authorization: string | undefined;
  status = 0;
  headers: IncomingHttpHeaders = {};
  controller: Dispatcher.DispatchController | undefined;
  sink: BodySink | undefined;
  private readonly events: ExchangeEvents;
  private readonly maxBytes: number;
  private readonly received = new Body();
  private settled = false;

  constructor(
    request: { readonly index: number; readonly method: string; readonly path: string; readonly since: number },
    maxBytes: number,
    events: ExchangeEvents,
  ) {
    this.index = request.index;
    this.method = request.method;
    this.path = request.path;
    this.since = request.since;
    this.maxBytes = maxBytes;
    this.events = events;
  }

  get body(): Buffer {
    return this.received.toBuffer();
  }

  /** Fails the request with `error`, unless it has settled. */
  abort(error: Error): void {
    if (this.settled) return;
    const { controller } = this;
    this.settled = true;
    this.events.failed(this, error);
    controller?.abort(error);
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    if (this.settled) controller.abort(new Error("request aborted"));
    this.controller = controller;
  }

  onResponseStart(_: Dispatcher.DispatchController, status: number, headers: IncomingHttpHeaders): void {
    // Skip informational responses such as 103.
    if (status < 200) return;
    this.status = status;
    this.headers = headers;
    this.sink = this.events.started(this);
  }

  onResponseData(_: Dispatcher.DispatchController, chunk: Buffer): void {
    if (this.settled) return;
    if (this.sink) {
      this.sink.data(chunk);
      return;
    }
    if (this.received.size + chunk.length > this.maxBytes) {
      this.abort(new ResponseTooLarge(`it is larger than ${this.maxBytes} bytes`));
      return;
    }
    this.received.add(chunk);
  }

  onResponseEnd(): void {
    if (this.settled) return;
    this.settled = true;
    this.events.ended(this);
  }

  onResponseError(_: Dispatcher.DispatchController, error: Error): void {
    if (this.settled) return;
    this.settled = true;
    this.events.failed(this, error);
  }
}

/** The response body exceeded the limit of its exchange. */
export class ResponseTooLarge extends Error {}
