import type { IncomingHttpHeaders } from "node:http";
import type { Clock } from "@mqb/sdk";
import type { Dispatcher } from "undici";
import { Body } from "../body.ts";
import type { AbortGroups } from "./abort-groups.ts";
import type { HttpResponse } from "./status.ts";

export type ResponseHead = Pick<HttpResponse, "status" | "headers">;

/**
 * Receives the chunks of a response body. While a returned promise is pending, reading and the deadline are suspended. An
 * error ends the response.
 */
export type BodyConsumer = (chunk: Buffer) => Promise<void> | undefined;

export interface ExchangeOptions {
  /** The largest body that is buffered, in bytes. */
  readonly maxResponseBytes: number;
  /** Limits the time for the request and its whole response. It starts again whenever a `BodyConsumer` has waited. */
  readonly deadline?: { readonly ms: number; error(isConnected: boolean): Error };
  /** Called with the response headers. Return a consumer to stream the body instead of buffering it. */
  readonly consume?: ((head: ResponseHead) => BodyConsumer | undefined) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A response whose headers have arrived. */
export interface ExchangeResult extends HttpResponse {
  /** Why the body is incomplete, or `undefined` if it is complete. */
  readonly error: unknown;
}

/** The response body exceeded `maxResponseBytes`. */
export class ResponseTooLarge extends Error {}

/** What the exchanges of one client share. */
export interface ExchangeContext {
  readonly clock: Clock;
  readonly aborts: AbortGroups;
}

const NO_BODY = Buffer.alloc(0);

/**
 * One attempt at a request, as a handler for `Dispatcher.dispatch`. Unlike `Dispatcher.request`, it creates no stream.
 *
 * It first waits for the response headers, and a failure then rejects `result`. Once they have arrived, `result` resolves,
 * with an `error` if the body is incomplete. Settling releases the timer and the signal, and later events are ignored.
 */
export class Exchange implements Dispatcher.DispatchHandler {
  readonly result: Promise<ExchangeResult>;
  private readonly options: ExchangeOptions;
  private readonly context: ExchangeContext;
  private readonly received = new Body();
  private resolve!: (result: ExchangeResult) => void;
  private reject!: (error: unknown) => void;
  private controller: Dispatcher.DispatchController | undefined;
  private head: ResponseHead | undefined;
  private consumer: BodyConsumer | undefined;
  private cancelDeadline: (() => void) | undefined;
  private settled = false;

  constructor(
    pool: Dispatcher,
    request: Dispatcher.DispatchOptions,
    options: ExchangeOptions,
    context: ExchangeContext,
  ) {
    this.options = options;
    this.context = context;
    this.result = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
    const { signal } = options;
    this.startDeadline();
    if (signal) context.aborts.add(signal, this);
    try {
      if (!this.settled) pool.dispatch(request, this);
    } catch (error) {
      this.settle(error);
    }
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    if (this.settled) controller.abort(new Error("request aborted"));
    this.controller = controller;
  }

  onResponseStart(_: Dispatcher.DispatchController, status: number, headers: IncomingHttpHeaders): void {
    // Skip informational responses such as 103.
    if (status < 200) return;
    this.head = { status, headers };
    try {
      this.consumer = this.options.consume?.(this.head);
    } catch (error) {
      this.abort(error);
    }
  }

  onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    if (this.settled) return;
    const { maxResponseBytes } = this.options;
    if (this.consumer) void this.forward(this.consumer, chunk, controller);
    else if (this.received.size + chunk.length <= maxResponseBytes) this.received.add(chunk);
    else this.abort(new ResponseTooLarge(`it is larger than ${maxResponseBytes} bytes`));
  }

  onResponseEnd(): void {
    this.settle(undefined);
  }

  onResponseError(_: Dispatcher.DispatchController, error: Error): void {
    this.settle(error);
  }

  private async forward(
    consumer: BodyConsumer,
    chunk: Buffer,
    controller: Dispatcher.DispatchController,
  ): Promise<void> {
    try {
      const consuming = consumer(chunk);
      if (!consuming) return;
      controller.pause();
      this.cancelDeadline?.();
      await consuming;
      if (this.settled) return;
      this.startDeadline();
      controller.resume();
    } catch (error) {
      this.abort(error);
    }
  }

  private startDeadline(): void {
    const { deadline } = this.options;
    this.cancelDeadline?.();
    this.cancelDeadline =
      deadline &&
      this.context.clock.timer(deadline.ms, () => this.abort(deadline.error(this.controller !== undefined)));
  }

  abort(error: unknown): void {
    if (this.settled) return;
    this.settle(error);
    this.controller?.abort(error as Error);
  }

  private settle(error: unknown): void {
    if (this.settled) return;
    this.settled = true;
    this.cancelDeadline?.();
    const { signal } = this.options;
    if (signal) this.context.aborts.delete(signal, this);
    const { head } = this;
    if (!head) this.reject(error);
    else {
      const body = error === undefined ? this.received.toBuffer() : NO_BODY;
      this.resolve({ status: head.status, headers: head.headers, body, error });
    }
  }
}
