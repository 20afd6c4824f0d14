import { CODINGS, codingsOf, TooLarge } from "@mqb/codecs/content-encoding";
import { tlsFailure } from "@mqb/net";
import {
  type BodySink,
  ClientExchange,
  type ExchangeEvents,
  ResponseTooLarge,
  type TokenSource,
} from "@mqb/net/http-client";
import {
  ACCEPTED,
  type Clock,
  errors,
  failed,
  kindOf,
  type MessageBatch,
  MqbError,
  type Outcome,
  orAborted,
  replied,
} from "@mqb/sdk";
import { httpErrors, reasonOf, systemCodeOf } from "../errors.ts";
import { markBadGateway } from "../wire/bad-gateway.ts";
import type { DroppedHeaders } from "../wire/dropped-headers.ts";
import { classifyStatus, type Overrides } from "./classify.ts";
import { ReplySource } from "./response.ts";
import type { SinkSettings } from "./settings.ts";
import { StreamedResponse } from "./streamed-response.ts";
import { methodOf, pathOf } from "./target.ts";

/** The publisher on whose behalf a batch is sent. */
export interface SendHost {
  readonly settings: SinkSettings;
  readonly clock: Clock;
  readonly dropped: DroppedHeaders;
  dispatch(exchange: ClientExchange, headers: string[], body: Uint8Array): void;
  untrack(exchange: ClientExchange): void;
  finished(send: BatchSend, lastError: string | undefined): void;
}

const IDEMPOTENT_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "PUT", "DELETE"]);
/** Error codes for a connection that the server closed during a request. */
const DISCONNECTS: ReadonlySet<string> = new Set(["ECONNRESET", "EPIPE", "UND_ERR_SOCKET"]);

const NO_BODY = new Uint8Array(0);
const INVALID_REQUEST: ReadonlySet<string> = new Set(["UND_ERR_INVALID_ARG", "UND_ERR_NOT_SUPPORTED"]);

/** Sends the requests of one batch, without a promise per message. */
export class BatchSend implements ExchangeEvents {
  private readonly batch: MessageBatch;
  private readonly signal: AbortSignal;
  private readonly publisher: SendHost;
  private readonly outcomes: Outcome[];
  private readonly inFlight = new Set<ClientExchange>();
  private next = 0;
  private filling = false;
  private hasRenewedToken = false;
  private unsettled: number;
  private cancellation: Error | undefined;
  private lastError: string | undefined;
  private resolve!: (outcomes: readonly Outcome[]) => void;

  constructor(batch: MessageBatch, signal: AbortSignal, publisher: SendHost) {
    this.batch = batch;
    this.signal = signal;
    this.publisher = publisher;
    this.outcomes = new Array<Outcome>(batch.length);
    this.unsettled = batch.length;
  }

  run(): Promise<readonly Outcome[]> {
    return new Promise((resolve) => {
      this.resolve = resolve;
      if (this.signal.aborted) return this.aborted();
      this.signal.addEventListener("abort", this.aborted, { once: true });
      this.fill();
    });
  }

  /** Fails the messages that have no outcome yet. */
  cancel(error: Error): void {
    this.cancellation = error;
    for (const exchange of [...this.inFlight]) {
      exchange.abort(error);
      // The response may be complete while its items are still being forwarded.
      if (exchange.sink instanceof StreamedResponse) exchange.sink.cancel(error);
    }
    while (this.next < this.batch.length) this.settle(this.next++, failed(error));
  }

  started(exchange: ClientExchange): BodySink | undefined {
    const { stream, maxResponseBytes, passThroughStatus, target, trustsMetadata } = this.publisher.settings;
    const isSuccess = exchange.status < 300 || passThroughStatus;
    if (!stream || !isSuccess || needsNewToken(exchange)) return undefined;
    const done = (outcome: Outcome): void => this.finish(exchange, outcome);
    const { batch, signal } = this;
    const { clock, dropped } = this.publisher;
    return new StreamedResponse(exchange, {
      batch,
      stream,
      limit: maxResponseBytes,
      signal,
      clock,
      dropped,
      trustsMetadata,
      display: target.display,
      done,
    });
  }

  ended(exchange: ClientExchange): void {
    if (exchange.sink instanceof StreamedResponse) {
      exchange.sink.end();
      return;
    }
    if (needsNewToken(exchange)) {
      // At most one renewal per batch, in case the server rejects every token.
      if (!this.hasRenewedToken) this.publisher.settings.tokens?.invalidate(exchange.authorization!);
      this.hasRenewedToken = true;
      this.untrack(exchange);
      this.start(exchange.index, true);
      return;
    }
    const { body, headers } = exchange;
    const encoding = headers["content-encoding"];
    const codings = encoding === undefined || !this.publisher.settings.compress ? [] : codingsOf(encoding);
    if (codings.length === 0 || body.length === 0 || codings.some((coding) => !CODINGS.has(coding))) {
      this.complete(exchange, body, false);
      return;
    }
    const { codings: codecs, maxResponseBytes, target } = this.publisher.settings;
    codecs.decode(body, codings, maxResponseBytes).then(
      (plain) => this.complete(exchange, plain, true),
      (error: unknown) => {
        const reason = error instanceof TooLarge ? error.message : `it cannot be decompressed: ${reasonOf(error)}`;
        const failure = this.statusError(exchange, NO_BODY);
        this.finish(
          exchange,
          failed(failure ?? httpErrors.INVALID_RESPONSE({ target: target.display, reason }, { cause: error })),
        );
      },
    );
  }

  failed(exchange: ClientExchange, error: unknown): void {
    if (exchange.sink instanceof StreamedResponse) {
      if (error === this.cancellation) exchange.sink.cancel(error);
      else exchange.sink.fail(this.classify(exchange, error));
      return;
    }
    const { settings } = this.publisher;
    const canRetry = settings.repeatable || IDEMPOTENT_METHODS.has(exchange.method);
    const isDisconnect = exchange.status === 0 && DISCONNECTS.has(systemCodeOf(error) ?? "");
    if (isDisconnect && canRetry && !exchange.retried && !this.cancellation) {
      this.untrack(exchange);
      this.start(exchange.index, true);
      return;
    }
    this.finish(exchange, failed(this.classify(exchange, error)));
  }

  /** Starts requests up to the concurrency limit. */
  private fill(): void {
    // A request that fails synchronously calls this method again.
    if (this.filling) return;
    this.filling = true;
    const { length } = this.batch;
    const { concurrency } = this.publisher.settings;
    while (this.next < length && !this.cancellation && this.next - (length - this.unsettled) < concurrency)
      this.start(this.next++);
    this.filling = false;
  }

  private start(index: number, isRetry = false): void {
    const { compress, codings, tokens } = this.publisher.settings;
    const payload = this.batch.payload(index);
    const codec = compress && payload.length >= compress.from ? compress.codec : undefined;
    if (!codec && !tokens) {
      this.request(index, payload, [], isRetry);
      return;
    }
    Promise.all([codec && codings.encode(payload, codec), tokens && this.authorize(tokens)]).then(
      ([body = payload, authorization]) => {
        const headers: [string, string][] = codec ? [["content-encoding", codec]] : [];
        if (authorization) headers.push(["authorization", authorization]);
        this.request(index, body, headers, isRetry);
      },
      (error: unknown) => this.settle(index, failed(error)),
    );
  }

  /** If there is no token, the messages that have not started fail too, without further token requests. */
  private async authorize(tokens: TokenSource): Promise<string> {
    try {
      return await orAborted(tokens.authorization(), this.signal);
    } catch (cause) {
      const error = this.cancellation ?? cause;
      this.lastError = reasonOf(error);
      while (this.next < this.batch.length) this.settle(this.next++, failed(error));
      throw error;
    }
  }

  private request(index: number, body: Uint8Array, extra: [string, string][], isRetry: boolean): void {
    if (this.cancellation) {
      this.settle(index, failed(this.cancellation));
      return;
    }
    const { settings, clock } = this.publisher;
    const metadata = settings.overrides.apply(this.batch.metadata(index));
    let exchange: ClientExchange | undefined;
    try {
      const method = methodOf(metadata, settings.method, settings.target);
      const signed = settings.sign?.(body, this.batch.id(index), clock.now()) ?? [];
      const headers = settings.headers.of(this.batch, index, metadata, [...extra, ...signed]);
      const request = { index, method, path: pathOf(metadata, settings.target), since: clock.monotonic() };
      exchange = new ClientExchange(request, settings.maxResponseBytes, this);
      exchange.retried = isRetry;
      exchange.authorization = extra.find(([name]) => name === "authorization")?.[1];
      this.inFlight.add(exchange);
      this.publisher.dispatch(exchange, headers, body);
    } catch (error) {
      const reason = reasonOf(error);
      const { display } = settings.target;
      const thrown = isInvalidRequest(error) ? errors.REJECTED({ target: display, reason }, { cause: error }) : error;
      if (exchange) this.finish(exchange, failed(thrown));
      else this.settle(index, failed(thrown));
    }
  }

  private complete(exchange: ClientExchange, body: Uint8Array, wasDecoded: boolean): void {
    const { status, headers, index } = exchange;
    const { stream, trustsMetadata } = this.publisher.settings;
    const error = this.statusError(exchange, body);
    if (error) {
      this.finish(exchange, failed(error));
      return;
    }
    if (stream) {
      this.finish(exchange, ACCEPTED);
      return;
    }
    const request = { batch: this.batch, index, dropped: this.publisher.dropped, trustsMetadata };
    this.finish(exchange, replied(new ReplySource(request, status, headers, body, wasDecoded).message()));
  }

  private statusError(exchange: ClientExchange, body: Uint8Array): MqbError | undefined {
    const { status, headers, method } = exchange;
    const { passThroughStatus, target, hasWaitingCallers } = this.publisher.settings;
    if (status < 300 || passThroughStatus) return undefined;
    const response = { method, target: this.urlOf(exchange), status, headers, body };
    const error = classifyStatus(response, this.overrides(exchange), hasWaitingCallers(), this.publisher.clock.now());
    // An invalid message says nothing about the server, and any sender could otherwise make the route unhealthy.
    if (error.kind !== "permanent") this.lastError = `${target.display} responded with ${status}`;
    return error;
  }

  private overrides({ index, method, path }: ClientExchange): Overrides {
    const { settings } = this.publisher;
    const metadata = this.batch.metadata(index);
    return {
      path: path !== settings.target.path,
      method: method !== settings.method,
      accept: settings.headers.comesFrom(metadata, "accept"),
      contentType: settings.headers.comesFrom(metadata, "content-type"),
    };
  }

  private classify(exchange: ClientExchange, error: unknown): unknown {
    const { target, tls } = this.publisher.settings;
    if (error === this.cancellation || systemCodeOf(error)?.startsWith("MQB_")) return error;
    const display = target.display;
    const reason = reasonOf(error);
    if (error instanceof ResponseTooLarge) {
      return (
        this.statusError(exchange, NO_BODY) ??
        httpErrors.INVALID_RESPONSE({ target: display, reason }, { cause: error })
      );
    }
    if (isInvalidRequest(error)) return errors.REJECTED({ target: display, reason }, { cause: error });
    this.lastError = `${display}: ${reason}`;
    const tlsError = target.secure ? tlsFailure(error, new URL(target.origin).host, tls) : undefined;
    // A certificate can expire or be replaced while the route runs, so the route retries instead of failing.
    if (tlsError)
      return new MqbError(tlsError.code, "connection", tlsError.message, {
        cause: error,
        ...(tlsError.hint ? { hint: tlsError.hint } : {}),
      });
    const createError = exchange.status === 0 ? httpErrors.UNREACHABLE : httpErrors.INTERRUPTED;
    return createError({ target: display, reason }, { cause: error });
  }

  private urlOf({ path }: ClientExchange): string {
    return this.publisher.settings.target.origin + path.replace(/\?.*$/s, "");
  }

  private untrack(exchange: ClientExchange): void {
    this.inFlight.delete(exchange);
    this.publisher.untrack(exchange);
  }

  private finish(exchange: ClientExchange, outcome: Outcome): void {
    this.untrack(exchange);
    this.settle(exchange.index, outcome);
  }

  private settle(index: number, outcome: Outcome): void {
    if (outcome.type === "failed" && this.publisher.settings.passThroughStatus) markBadGateway(outcome.error);
    this.outcomes[index] = outcome;
    this.unsettled -= 1;
    if (outcome.type === "failed") this.skipRestAfter(outcome.error);
    if (this.unsettled === 0) {
      this.signal.removeEventListener("abort", this.aborted);
      this.publisher.finished(this, this.lastError);
      this.resolve(this.outcomes);
    } else this.fill();
  }

  private skipRestAfter(error: unknown): void {
    const { stopsAtFailure, target } = this.publisher.settings;
    if (!stopsAtFailure || kindOf(error, "retryable") !== "permanent") return;
    this.outcomes.fill(failed(errors.NOT_ATTEMPTED({ target: target.display })), this.next);
    this.unsettled -= this.batch.length - this.next;
    this.next = this.batch.length;
  }

  private readonly aborted = (): void => {
    this.cancel(errors.ABORTED({ target: this.publisher.settings.target.display }, { cause: this.signal.reason }));
  };
}

/** Whether undici rejected the request itself, so that a retry cannot succeed. */
function isInvalidRequest(error: unknown): boolean {
  return INVALID_REQUEST.has(systemCodeOf(error) ?? "");
}

function needsNewToken({ status, authorization, retried }: ClientExchange): boolean {
  return status === 401 && authorization !== undefined && !retried;
}
