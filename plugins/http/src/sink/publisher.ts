import type { CodecName } from "@mqb/codecs";
import { CODINGS, type Codings, codingsOf, TooLarge } from "@mqb/codecs/content-encoding";
import {
  BatchTokens,
  type ExchangeRequest,
  type ExchangeResult,
  type HttpClient,
  type ResponseHead,
  ResponseTooLarge,
  type Target,
} from "@mqb/net/http-client";
import {
  AbortScope,
  ACCEPTED,
  type Clock,
  type EndpointStatus,
  errors,
  failed,
  isMqbError,
  kindOf,
  type Logger,
  type MessageBatch,
  type Metadata,
  type MqbError,
  type Outcome,
  onAbort,
  once,
  type Publisher,
  replied,
  type Slice,
  type SlowStep,
} from "@mqb/sdk";
import { ERROR_REPLY_KEY, outageOf, parseErrorReply, receivedError } from "@mqb/sdk/unstable";
import { httpErrors, markBadGateway, reasonOf } from "../errors.ts";
import type { Signer } from "../webhook.ts";
import type { DroppedHeaders } from "../wire/headers.ts";
import { type Bodies, failureIn } from "./body.ts";
import { classifyStatus } from "./classify.ts";
import type { ConcurrencyLimit } from "./concurrency.ts";
import type { HeaderPolicy } from "./header-policy.ts";
import type { OverridePolicy } from "./overrides.ts";
import type { PathTemplate } from "./path-template.ts";
import type { RequestHeaders } from "./request-headers.ts";
import { ReplySource } from "./response.ts";
import { SendQueue } from "./send-queue.ts";
import { StreamedResponse } from "./streamed-response.ts";
import { methodOf, pathOf } from "./target.ts";

/** Sink settings derived from the configuration. */
export interface SinkSettings {
  readonly client: HttpClient;
  readonly clock: Clock;
  readonly target: Target;
  readonly pathTemplate: PathTemplate | undefined;
  readonly method: string;
  readonly bodies: Bodies | undefined;
  readonly checksResponse: boolean;
  readonly headers: RequestHeaders;
  readonly policy: HeaderPolicy;
  readonly dropped: DroppedHeaders;
  readonly overrides: OverridePolicy;
  readonly deadline: NonNullable<ExchangeRequest["deadline"]>;
  readonly concurrency: ConcurrencyLimit;
  readonly step: SlowStep;
  readonly log: Logger;
  /** The metadata that holds the key of a message, if the messages of a key are sent one at a time. */
  readonly orderKeys: readonly string[] | undefined;
  /** See `OpenContext.keepsOrder`. */
  readonly keepsOrder: boolean;
  /** The route retries messages itself, so the rest of a batch can wait for the end of an outage. */
  readonly stopsAtOutage: boolean;
  readonly passThroughStatus: boolean;
  readonly trustsMetadata: boolean;
  /** See `OpenContext.stopsAtFailure`. Requests that are in flight still complete. */
  readonly stopsAtFailure: boolean;
  /** A response may go back to the sender of its message. */
  readonly repliesToSenders: boolean;
  /** The route reads from an HTTP input whose callers wait for the outcome. */
  readonly hasWaitingCallers: () => boolean;
  /** The codec of request bodies, and the minimum size to compress. */
  readonly compress: { readonly codec: CodecName; readonly from: number } | undefined;
  readonly codings: Codings;
  readonly maxResponseBytes: number;
  readonly sign: Signer | undefined;
  /** Requests have an idempotency key, so they can be repeated safely. */
  readonly repeatable: boolean;
  /** Receives the items of streamed responses. */
  readonly stream: Publisher | undefined;
}

const IDEMPOTENT_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "PUT", "DELETE"]);
/** undici's codes for a request that it rejects itself, so that a retry cannot succeed. */
const INVALID_REQUEST: ReadonlySet<unknown> = new Set(["UND_ERR_INVALID_ARG", "UND_ERR_NOT_SUPPORTED"]);
/** The codes of a connection that the server accepted and then closed. */
const DISCONNECTS: ReadonlySet<unknown> = new Set(["ECONNRESET", "EPIPE", "UND_ERR_SOCKET"]);
/** After this many outage errors in a row, the other requests of a batch would only add to the server's load. */
const MAX_CONSECUTIVE_OUTAGES = 5;
/** If this many messages of a batch wait for one key, the keys limit the requests in flight. */
const FEW_KEYS_WAITING = 200;
const NO_BODY = Buffer.alloc(0);

/**
 * Sends one request per message, concurrently, and replies with the responses. It is unhealthy while the last batch that
 * finished had a failure of the server. `close` fails the messages that have no outcome yet.
 */
export class HttpPublisher implements Publisher {
  private readonly settings: SinkSettings;
  private readonly closed = new AbortScope();
  private readonly sends = new Set<BatchSend>();
  private lastError: string | undefined;
  private hasReportedFewKeys = false;

  constructor(settings: SinkSettings) {
    this.settings = settings;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    this.closed.signal.throwIfAborted();
    if (batch.length === 0) return undefined;
    const target = this.settings.target.display;
    const scope = new AbortScope(this.closed.signal);
    const removeListener = onAbort(signal, () => scope.abort(errors.ABORTED({ target }, { cause: signal.reason })));
    const send = new BatchSend(batch, scope.signal, this.settings, this.sends);
    this.sends.add(send);
    try {
      return await send.run();
    } finally {
      removeListener();
      scope.release();
      this.sends.delete(send);
      this.lastError = send.lastError;
      if (send.queue.mostWaiting >= FEW_KEYS_WAITING) this.reportFewKeys();
    }
  }

  private reportFewKeys(): void {
    if (this.hasReportedFewKeys) return;
    this.hasReportedFewKeys = true;
    this.settings.log.info(
      "the http output sends few requests at a time, because many messages have the same key; if their order does not matter, set order_by_key: false",
    );
  }

  readonly close = once(async () => {
    const { target, stream, client } = this.settings;
    this.closed.abort(errors.CLOSED({ target: target.display }));
    await stream?.close();
    await client.close();
  });

  status(): EndpointStatus {
    const { lastError } = this;
    const { details } = this.settings.dropped;
    return {
      healthy: !this.closed.signal.aborted && lastError === undefined,
      target: this.settings.target.display,
      pending: [...this.sends].reduce((sum, { inFlight }) => sum + inFlight, 0),
      ...(lastError === undefined ? {} : { error: lastError }),
      ...(details.dropped_headers ? { details } : {}),
    };
  }
}

/** The request for one message, or for several, of which `index` is the first. */
interface Call {
  readonly index: number;
  readonly payload: Uint8Array;
  readonly method: string;
  readonly path: string;
  /** The metadata that may become headers. */
  readonly metadata: Metadata;
}

/** Converts the messages of one batch to requests, and their responses to outcomes. Requests start in the order of `queue`. */
class BatchSend {
  readonly queue: SendQueue;
  inFlight = 0;
  /** The latest failure that was not the fault of its message. */
  lastError: string | undefined;
  private readonly batch: MessageBatch;
  private readonly signal: AbortSignal;
  private readonly settings: SinkSettings;
  private readonly tokens: BatchTokens | undefined;
  private readonly outcomes: (Outcome | undefined)[];
  /** All batches that are being sent, which share the concurrency limit. */
  private readonly sends: ReadonlySet<BatchSend>;
  /** The promises of all workers so far. Each sends one request at a time. */
  private readonly workers: Promise<void>[] = [];
  private activeWorkers = 0;
  private consecutiveOutages = 0;

  constructor(batch: MessageBatch, signal: AbortSignal, settings: SinkSettings, sends: ReadonlySet<BatchSend>) {
    this.sends = sends;
    this.batch = batch;
    this.signal = signal;
    this.settings = settings;
    this.tokens = settings.client.tokens && new BatchTokens(settings.client.tokens);
    this.outcomes = new Array<Outcome | undefined>(batch.length);
    this.queue = new SendQueue(batch, settings.orderKeys);
  }

  async run(): Promise<readonly Outcome[]> {
    const slice = this.settings.step.begin();
    this.addWorkers(slice);
    // The loop also awaits the workers that are added meanwhile.
    for (const worker of this.workers) await worker;
    slice.end();

    if (this.tokens?.failure !== undefined) this.lastError = reasonOf(this.tokens.failure);

    // The route sends the messages that have not started again.
    let skipped: Outcome | undefined;
    const target = this.settings.target.display;
    return Array.from(this.outcomes, (outcome) => outcome ?? (skipped ??= failed(errors.NOT_ATTEMPTED({ target }))));
  }

  private get limit(): number {
    return this.settings.concurrency.perBatch(this.sends.size);
  }

  private addWorkers(slice: Slice): void {
    while (this.activeWorkers < this.limit && this.queue.hasReady()) this.workers.push(this.work(slice));
  }

  /** Sends requests until no message may start, or the limit has fallen below the number of workers. */
  private async work(slice: Slice): Promise<void> {
    const { bodies, clock, concurrency } = this.settings;
    this.activeWorkers += 1;
    while (this.activeWorkers <= this.limit && this.queue.hasReady()) {
      if (slice.isOver(this.queue.scanned - 1)) {
        this.queue.close();
        break;
      }

      const indices: number[] = [];
      try {
        // `take` throws synchronously, so that an invalid message can stop the requests after it.
        const call = this.take(indices);
        if (!call) break;
        const startedAt = clock.monotonic();
        this.inFlight += 1;
        const outcome = await this.request(call).finally(() => (this.inFlight -= 1));
        this.consecutiveOutages = 0;
        for (const index of indices) {
          this.outcomes[index] = bodies?.batchSize ? ACCEPTED : outcome;
          this.queue.release(index);
        }
        concurrency.succeeded(startedAt);
        this.addWorkers(slice);
      } catch (error) {
        this.consecutiveOutages = outageOf(error) ? this.consecutiveOutages + 1 : 0;
        if (kindOf(error, "retryable") !== "permanent" && !this.signal.aborted) concurrency.failed();
        for (const index of indices) this.fail(index, error);
      }
    }
    this.activeWorkers -= 1;
  }

  /** Takes the messages of the next request, and adds them to `indices`. One that does not fit fails alone. */
  private take(indices: number[]): Call | undefined {
    const { batch } = this;
    const { bodies } = this.settings;
    if (!bodies?.batchSize) {
      const index = this.queue.take();
      indices.push(index);
      return this.callOf(index, bodies?.render(batch, index) ?? batch.payload(index), batch.metadata(index));
    }
    const parts: Uint8Array[] = [];
    while (parts.length < bodies.batchSize && this.queue.hasReady()) {
      const index = this.queue.take();
      try {
        parts.push(bodies.render(batch, index));
        indices.push(index);
      } catch (error) {
        this.fail(index, error);
      }
    }
    // The metadata of one message does not describe the others.
    return parts.length === 0 ? undefined : this.callOf(indices[0]!, bodies.join(parts), new Map());
  }

  private fail(index: number, error: unknown): void {
    const { passThroughStatus, stopsAtFailure, keepsOrder, stopsAtOutage } = this.settings;
    if (passThroughStatus) markBadGateway(error);
    this.outcomes[index] = failed(error);

    const blocksLater = kindOf(error, "retryable") === "permanent" ? stopsAtFailure : keepsOrder;
    const isServerDown = stopsAtOutage && this.consecutiveOutages >= MAX_CONSECUTIVE_OUTAGES;
    if (blocksLater || isServerDown) this.queue.close();
  }

  private callOf(index: number, payload: Uint8Array, own: Metadata): Call {
    this.signal.throwIfAborted();
    const { policy, overrides, method, pathTemplate, target: configured } = this.settings;
    const target = pathTemplate ? { ...configured, path: pathTemplate(this.batch, index) } : configured;
    const metadata = policy.withNamedCredentials(overrides.apply(own));
    return { index, payload, method: methodOf(metadata, method, target), path: pathOf(metadata, target), metadata };
  }

  private async request(call: Call): Promise<Outcome> {
    const { batch, settings, signal, tokens } = this;
    const { compress, deadline, maxResponseBytes, stream } = settings;
    const { index, method, path, payload } = call;
    const codec = compress && payload.length >= compress.from ? compress.codec : undefined;
    const body = codec ? await settings.codings.encode(payload, codec) : payload;
    const extra = settings.sign?.(body, batch.id(index), settings.clock.now()) ?? [];
    if (codec) extra.unshift(["content-encoding", codec]);
    const headers = settings.headers.of(batch, index, call.metadata, extra);
    let streamed: StreamedResponse | undefined;
    const consume = (head: ResponseHead) => {
      if (!stream || !this.isSuccess(head) || this.errorCode(head)) return undefined;
      streamed = new StreamedResponse(head, {
        ...settings,
        batch,
        index,
        stream,
        signal,
        sessionHeaders: this.sessionHeaders(call, head),
      });
      return streamed.push;
    };
    let response: ExchangeResult;
    try {
      response = await settings.client.exchange({
        method,
        path,
        headers,
        body: body.length > 0 ? body : undefined,
        isRepeatable: settings.repeatable || IDEMPOTENT_METHODS.has(method),
        signal,
        tokens,
        deadline,
        maxResponseBytes,
        consume,
      });
    } catch (error) {
      throw this.classify(call, error, undefined);
    }
    if (streamed) {
      await streamed.flush();
      await streamed.end(response.error && this.classify(call, response.error, response));
      return ACCEPTED;
    }
    if (response.error !== undefined) throw this.classify(call, response.error, response);
    const decoding = compress && this.decode(call, response);
    return this.toOutcome(call, response, decoding ? await decoding : undefined);
  }

  /** Returns `undefined` if the body is not compressed with supported codings. */
  private decode(call: Call, response: ExchangeResult): Promise<Uint8Array> | undefined {
    const encoding = response.headers["content-encoding"];
    const codings = encoding === undefined ? [] : codingsOf(encoding);
    if (codings.length === 0 || response.body.length === 0 || codings.some((coding) => !CODINGS.has(coding)))
      return undefined;
    const { codings: codecs, maxResponseBytes } = this.settings;
    return codecs.decode(response.body, codings, maxResponseBytes).catch((cause: unknown) => {
      const reason = cause instanceof TooLarge ? cause.message : `it cannot be decompressed: ${reasonOf(cause)}`;
      throw this.invalidResponse(call, response, reason, cause);
    });
  }

  private toOutcome(call: Call, response: ExchangeResult, decoded: Uint8Array | undefined): Outcome {
    const body = decoded ?? response.body;
    const errorCode = this.errorCode(response);
    if (errorCode) {
      // The status tells the route whether the server has an outage.
      const cause = response.status >= 500 ? this.statusError(call, response, body) : undefined;
      throw receivedError(parseErrorReply(errorCode, body), this.settings.target.display, cause);
    }
    if (!this.isSuccess(response)) throw this.statusError(call, response, body);
    const { dropped, trustsMetadata, checksResponse, target } = this.settings;
    const failure = checksResponse && failureIn(body, call.payload);
    if (failure)
      throw errors.REJECTED(
        { target: target.display, reason: `the response reports a failure: ${failure}` },
        { hint: "check_response=false accepts every 2xx response" },
      );
    const sessionHeaders = this.sessionHeaders(call, response);
    const request = { batch: this.batch, index: call.index, dropped, trustsMetadata, sessionHeaders };
    return replied(new ReplySource(request, response.status, response.headers, body, decoded !== undefined).message());
  }

  private sessionHeaders({ metadata }: Call, { headers }: ResponseHead): string[] {
    const { settings } = this;
    return settings.repliesToSenders ? settings.policy.sessionHeaders(metadata, Object.keys(headers)) : [];
  }

  /** The code of an error reply. With `pass_through_status`, a status that shows the failure is passed on like any other. */
  private errorCode({ status, headers }: ResponseHead): string | undefined {
    if (this.settings.passThroughStatus && status >= 300) return undefined;
    return headers[ERROR_REPLY_KEY]?.toString();
  }

  private isSuccess({ status }: ResponseHead): boolean {
    return status < 300 || this.settings.passThroughStatus;
  }

  private statusError({ index, method, path }: Call, { status, headers }: ResponseHead, body: Uint8Array): MqbError {
    const { settings } = this;
    const { target } = settings;
    const metadata = this.batch.metadata(index);
    const overrides = {
      path: path !== target.path,
      method: method !== settings.method,
      accept: settings.headers.comesFrom(metadata, "accept"),
      contentType: settings.headers.comesFrom(metadata, "content-type"),
    };
    const response = { method, target: target.origin + path.replace(/\?.*$/s, ""), status, headers, body };
    const error = classifyStatus(response, overrides, settings.hasWaitingCallers(), settings.clock.now());
    // An invalid message says nothing about the server, and any sender could otherwise make the route unhealthy.
    if (error.kind !== "permanent") this.lastError = `${target.display} responded with ${status}`;
    return error;
  }

  /** The status of a failed response takes precedence over its unusable body. */
  private invalidResponse(call: Call, head: ResponseHead, reason: string, cause: unknown): MqbError {
    if (!this.isSuccess(head)) return this.statusError(call, head, NO_BODY);
    return errors.INVALID_RESPONSE({ target: this.settings.target.display, reason }, { cause });
  }

  /** Classifies the failure of a request. `head` is set if its response had begun. */
  private classify(call: Call, cause: unknown, head: ResponseHead | undefined): MqbError {
    if (isMqbError(cause)) return cause;
    const { client, target } = this.settings;
    const failure = { target: target.display, reason: reasonOf(cause) };
    if (cause instanceof ResponseTooLarge) return this.invalidResponse(call, head!, failure.reason, cause);
    const { code } = cause as { code?: unknown };
    if (INVALID_REQUEST.has(code)) return errors.REJECTED(failure, { cause });
    this.lastError = `${failure.target}: ${failure.reason}`;
    const tlsFault = target.secure ? client.tlsFault(cause) : undefined;
    if (tlsFault) return tlsFault;
    if (head || code === "UND_ERR_HEADERS_OVERFLOW") return httpErrors.INTERRUPTED(failure, { cause });

    // A proxy without a backend closes connections, but so does a server that crashes on this message. The route waits
    // for both, and an explicit `retry` can give up.
    return httpErrors.UNREACHABLE(failure, { cause, outage: DISCONNECTS.has(code) ? "overloaded" : "unreachable" });
  }
}
