import { CODINGS, codingsOf, TooLarge } from "@mqb/codecs/content-encoding";
import { ACCEPTED, failed, type MessageBatch, MqbError, type Outcome, orAborted, replied } from "@mqb/core/plugin";
import { tlsFailure } from "@mqb/net";
import {
  type BodySink,
  ClientExchange,
  type ExchangeEvents,
  ResponseTooLarge,
  type TokenSource,
} from "@mqb/net/http-client";
import { codeOfSystem, errors, reasonOf } from "../errors.ts";
import { markBadGateway } from "../wire/bad-gateway.ts";
import { classifyStatus, type Overrides } from "./classify.ts";
import type { HttpPublisher } from "./publisher.ts";
import { ReplySource } from "./response.ts";
import { StreamedAnswer } from "./streamed-answer.ts";
import { methodOf, pathOf } from "./target.ts";

/** Methods that have the same effect when they are sent twice. */
const SAFE_AGAIN: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "PUT", "DELETE"]);
/** The server closed a connection that was kept, while a request was on its way. */
const CUT: ReadonlySet<string> = new Set(["ECONNRESET", "EPIPE", "UND_ERR_SOCKET"]);

const NO_BODY = new Uint8Array(0);
const ARGUMENT: ReadonlySet<string> = new Set(["UND_ERR_INVALID_ARG", "UND_ERR_NOT_SUPPORTED"]);

/** The requests of one batch. One promise for all of them. */
export class BatchSend implements ExchangeEvents {
  private readonly batch: MessageBatch;
  private readonly signal: AbortSignal;
  private readonly publisher: HttpPublisher;
  private readonly outcomes: Outcome[];
  private readonly flights = new Set<ClientExchange>();
  private next = 0;
  private filling = false;
  private hasRenewedToken = false;
  private open: number;
  private stop: Error | undefined;
  private trouble: string | undefined;
  private resolve!: (outcomes: readonly Outcome[]) => void;

  constructor(batch: MessageBatch, signal: AbortSignal, publisher: HttpPublisher) {
    this.batch = batch;
    this.signal = signal;
    this.publisher = publisher;
    this.outcomes = new Array<Outcome>(batch.length);
    this.open = batch.length;
  }

  run(): Promise<readonly Outcome[]> {
    return new Promise((resolve) => {
      this.resolve = resolve;
      if (this.signal.aborted) return this.aborted();
      this.signal.addEventListener("abort", this.aborted, { once: true });
      this.fill();
    });
  }

  /** Fails what is not answered yet. */
  giveUp(error: Error): void {
    this.stop = error;
    for (const flight of [...this.flights]) {
      flight.abort(error);
      // Its answer may be whole, and its items not taken yet.
      if (flight.sink instanceof StreamedAnswer) flight.sink.giveUp(error);
    }
    while (this.next < this.batch.length) this.settle(this.next++, failed(error));
  }

  started(exchange: ClientExchange): BodySink | undefined {
    const { stream, maxAnswerBytes, passThroughStatus, target } = this.publisher.settings;
    const isGood = exchange.status < 300 || passThroughStatus;
    if (!stream || !isGood || needsNewToken(exchange)) return undefined;
    const done = (outcome: Outcome): void => this.landed(exchange, outcome);
    const { batch, signal } = this;
    const { clock, dropped } = this.publisher;
    return new StreamedAnswer(exchange, {
      batch,
      stream,
      limit: maxAnswerBytes,
      signal,
      clock,
      dropped,
      shown: target.shown,
      done,
    });
  }

  ended(exchange: ClientExchange): void {
    if (exchange.sink instanceof StreamedAnswer) {
      exchange.sink.end();
      return;
    }
    if (needsNewToken(exchange)) {
      // At most one renewal per batch, in case the server rejects every token.
      if (!this.hasRenewedToken) this.publisher.settings.tokens?.invalidate(exchange.authorization!);
      this.hasRenewedToken = true;
      this.drop(exchange);
      this.start(exchange.index, true);
      return;
    }
    const { body, headers } = exchange;
    const encoding = headers["content-encoding"];
    const codings = encoding === undefined || !this.publisher.settings.compress ? [] : codingsOf(encoding);
    if (codings.length === 0 || body.length === 0 || codings.some((one) => !CODINGS.has(one))) {
      this.answered(exchange, body, false);
      return;
    }
    const { codings: codecs, maxAnswerBytes, target } = this.publisher.settings;
    codecs.decode(body, codings, maxAnswerBytes).then(
      (plain) => this.answered(exchange, plain, true),
      (error: unknown) => {
        const reason = error instanceof TooLarge ? error.message : `it cannot be decompressed: ${reasonOf(error)}`;
        const failure = this.statusError(exchange, NO_BODY);
        this.landed(
          exchange,
          failed(failure ?? errors.BAD_RESPONSE({ target: target.shown, reason }, { cause: error })),
        );
      },
    );
  }

  failed(exchange: ClientExchange, error: unknown): void {
    if (exchange.sink instanceof StreamedAnswer) {
      if (error === this.stop) exchange.sink.giveUp(error);
      else exchange.sink.fail(this.coded(exchange, error));
      return;
    }
    const { settings } = this.publisher;
    const mayRepeat = settings.repeatable || SAFE_AGAIN.has(exchange.method);
    const isCut = exchange.status === 0 && CUT.has(codeOfSystem(error) ?? "");
    if (isCut && mayRepeat && !exchange.retried && !this.stop) {
      this.drop(exchange);
      this.start(exchange.index, true);
      return;
    }
    this.landed(exchange, failed(this.coded(exchange, error)));
  }

  /** Starts as many requests as there may be at a time. */
  private fill(): void {
    // One that fails at once is settled within this loop, which goes on by itself.
    if (this.filling) return;
    this.filling = true;
    const { length } = this.batch;
    const { concurrency } = this.publisher.settings;
    while (this.next < length && !this.stop && this.next - (length - this.open) < concurrency) this.start(this.next++);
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
      const error = this.stop ?? cause;
      this.trouble = reasonOf(error);
      while (this.next < this.batch.length) this.settle(this.next++, failed(error));
      throw error;
    }
  }

  private request(index: number, body: Uint8Array, extra: [string, string][], isRetry: boolean): void {
    if (this.stop) {
      this.settle(index, failed(this.stop));
      return;
    }
    const { settings, clock } = this.publisher;
    const metadata = this.batch.metadata(index);
    let exchange: ClientExchange | undefined;
    try {
      const method = methodOf(metadata, settings.method, settings.target);
      const signed = settings.sign?.(body, this.batch.id(index), clock.now()) ?? [];
      const headers = settings.headers.of(this.batch, index, [...extra, ...signed]);
      const request = { index, method, path: pathOf(metadata, settings.target), since: clock.monotonic() };
      exchange = new ClientExchange(request, settings.maxAnswerBytes, this);
      exchange.retried = isRetry;
      exchange.authorization = extra.find(([name]) => name === "authorization")?.[1];
      this.flights.add(exchange);
      this.publisher.dispatch(exchange, headers, body);
    } catch (error) {
      const reason = reasonOf(error);
      const { shown } = settings.target;
      const thrown = isArgument(error) ? errors.BAD_REQUEST({ target: shown, reason }, { cause: error }) : error;
      if (exchange) this.landed(exchange, failed(thrown));
      else this.settle(index, failed(thrown));
    }
  }

  private answered(exchange: ClientExchange, body: Uint8Array, wasDecoded: boolean): void {
    const { status, headers, index } = exchange;
    const { stream } = this.publisher.settings;
    const error = this.statusError(exchange, body);
    if (error) {
      this.landed(exchange, failed(error));
      return;
    }
    if (stream) {
      this.landed(exchange, ACCEPTED);
      return;
    }
    const request = { batch: this.batch, index, dropped: this.publisher.dropped };
    this.landed(exchange, replied(new ReplySource(request, status, headers, body, wasDecoded).message()));
  }

  private statusError(exchange: ClientExchange, body: Uint8Array): MqbError | undefined {
    const { status, headers, method } = exchange;
    const { passThroughStatus, target, hasWaitingCallers } = this.publisher.settings;
    if (status < 300 || passThroughStatus) return undefined;
    this.trouble = `${target.shown} responded with ${status}`;
    const response = { method, target: this.shown(exchange), status, headers, body };
    return classifyStatus(response, this.overrides(exchange), hasWaitingCallers(), this.publisher.clock.now());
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

  private coded(exchange: ClientExchange, error: unknown): unknown {
    const { target, tls } = this.publisher.settings;
    if (error === this.stop || codeOfSystem(error)?.startsWith("MQB_")) return error;
    const shown = target.shown;
    const reason = reasonOf(error);
    if (error instanceof ResponseTooLarge) {
      return this.statusError(exchange, NO_BODY) ?? errors.BAD_RESPONSE({ target: shown, reason }, { cause: error });
    }
    if (isArgument(error)) return errors.BAD_REQUEST({ target: shown, reason }, { cause: error });
    this.trouble = `${shown}: ${reason}`;
    const wrong = target.secure ? tlsFailure(error, new URL(target.origin).host, tls) : undefined;
    // A certificate can expire or be replaced while the route runs, so the route retries instead of failing.
    if (wrong)
      return new MqbError(wrong.code, "connection", wrong.message, {
        cause: error,
        ...(wrong.hint ? { hint: wrong.hint } : {}),
      });
    const row = exchange.status === 0 ? errors.UNREACHABLE : errors.BROKEN_OFF;
    return row({ target: shown, reason }, { cause: error });
  }

  private shown({ path }: ClientExchange): string {
    return this.publisher.settings.target.origin + path.replace(/\?.*$/s, "");
  }

  private drop(exchange: ClientExchange): void {
    this.flights.delete(exchange);
    this.publisher.landed(exchange);
  }

  private landed(exchange: ClientExchange, outcome: Outcome): void {
    this.drop(exchange);
    this.settle(exchange.index, outcome);
  }

  private settle(index: number, outcome: Outcome): void {
    if (outcome.type === "failed" && this.publisher.settings.passThroughStatus) markBadGateway(outcome.error);
    this.outcomes[index] = outcome;
    this.open -= 1;
    if (this.open === 0) {
      this.signal.removeEventListener("abort", this.aborted);
      this.publisher.finished(this, this.trouble);
      this.resolve(this.outcomes);
    } else this.fill();
  }

  private readonly aborted = (): void => {
    this.giveUp(errors.GIVEN_UP({ target: this.publisher.settings.target.shown }, { cause: this.signal.reason }));
  };
}

/** The driver cannot make a request of it, now or later. */
function isArgument(error: unknown): boolean {
  return ARGUMENT.has(codeOfSystem(error) ?? "");
}

function needsNewToken({ status, authorization, retried }: ClientExchange): boolean {
  return status === 401 && authorization !== undefined && !retried;
}
