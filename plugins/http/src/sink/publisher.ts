import type { ClientExchange } from "@mqb/net/http-client";
import type { Clock, EndpointStatus, MessageBatch, Outcome, Publisher, Shared } from "@mqb/sdk";
import { errors } from "@mqb/sdk";
import type { Dispatcher } from "undici";
import { httpErrors } from "../errors.ts";
import type { DroppedHeaders } from "../wire/dropped-headers.ts";
import { BatchSend } from "./batch-send.ts";
import type { SinkSettings } from "./settings.ts";

const TIMEOUT_CHECK_MS = 500;

/** Sends one request per message, concurrently, and replies with the responses. */
export class HttpPublisher implements Publisher {
  readonly settings: SinkSettings;
  readonly clock: Clock;
  private readonly pool: Shared<Dispatcher>;
  readonly dropped: DroppedHeaders;
  private readonly inFlight = new Set<ClientExchange>();
  private readonly sends = new Set<BatchSend>();
  private readonly checkIntervalMs: number;
  private cancelCheck: (() => void) | undefined;
  private lastError: string | undefined;
  private closing: Promise<void> | undefined;

  constructor(settings: SinkSettings, pool: Shared<Dispatcher>, dropped: DroppedHeaders, clock: Clock) {
    this.settings = settings;
    this.pool = pool;
    this.dropped = dropped;
    this.clock = clock;
    this.checkIntervalMs = Math.max(5, Math.min(TIMEOUT_CHECK_MS, settings.timeoutMs / 10));
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closing) return Promise.reject(errors.CLOSED({ target: this.settings.target.display }));
    if (batch.length === 0) return Promise.resolve(undefined);
    const send = new BatchSend(batch, signal, this);
    this.sends.add(send);
    return send.run();
  }

  close(): Promise<void> {
    return (this.closing ??= this.shutdown());
  }

  status(): EndpointStatus {
    const { lastError } = this;
    const { details } = this.dropped;
    return {
      healthy: !this.closing && lastError === undefined,
      target: this.settings.target.display,
      pending: this.inFlight.size,
      ...(lastError === undefined ? {} : { error: lastError }),
      ...(details.dropped_headers ? { details } : {}),
    };
  }

  /** Sends a request and reports its progress to `exchange`. Throws if undici rejects the arguments. */
  dispatch(exchange: ClientExchange, headers: string[], body: Uint8Array): void {
    this.inFlight.add(exchange);
    this.cancelCheck ??= this.clock.timer(this.checkIntervalMs, this.checkTimeouts);
    const { method, path } = exchange;
    const request = { method: method as Dispatcher.HttpMethod, path, headers, body: body.length > 0 ? body : null };
    this.pool.value.dispatch(request, exchange);
  }

  untrack(exchange: ClientExchange): void {
    this.inFlight.delete(exchange);
  }

  finished(send: BatchSend, lastError: string | undefined): void {
    this.sends.delete(send);
    this.lastError = lastError;
    if (this.sends.size > 0) return;
    this.cancelCheck?.();
    this.cancelCheck = undefined;
  }

  private async shutdown(): Promise<void> {
    const { display } = this.settings.target;
    for (const send of [...this.sends]) send.cancel(errors.CLOSED({ target: display }));
    this.cancelCheck?.();
    this.cancelCheck = undefined;
    await this.settings.stream?.close();
    await this.settings.tokens?.close();
    await this.pool.release();
  }

  private readonly checkTimeouts = (): void => {
    this.cancelCheck = undefined;
    const { timeoutMs, target } = this.settings;
    const now = this.clock.monotonic();
    for (const exchange of [...this.inFlight]) {
      if (now - exchange.since > timeoutMs && !exchange.sink?.isBusy)
        exchange.abort(httpErrors.TIMEOUT({ target: target.display, ms: timeoutMs }));
    }
    if (this.inFlight.size > 0 || this.sends.size > 0)
      this.cancelCheck ??= this.clock.timer(this.checkIntervalMs, this.checkTimeouts);
  };
}
