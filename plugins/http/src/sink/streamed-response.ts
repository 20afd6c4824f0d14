import type { BodySink, ClientExchange } from "@mqb/net/http-client";
import {
  ACCEPTED,
  batchOf,
  type Clock,
  describeError,
  failed,
  Message,
  type MessageBatch,
  type Metadata,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { httpErrors } from "../errors.ts";
import {
  createSplitter,
  formatOfStream,
  ItemTooLarge,
  type Splitter,
  type StreamFormat,
  type StreamItem,
} from "../stream/splitter.ts";
import { type ResponseOptions, responseMetadata } from "./response.ts";

export interface StreamOptions extends ResponseOptions {
  readonly batch: MessageBatch;
  /** Receives the items. */
  readonly stream: Publisher;
  /** Maximum size of an item in bytes. */
  readonly limit: number;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  /** The URL for errors. */
  readonly display: string;
  readonly done: (outcome: Outcome) => void;
}

/**
 * Forwards the items of a response as they arrive, with backpressure, and then an end marker. The request fails if the
 * response is interrupted before its first item, or if mqb cancels it.
 */
export class StreamedResponse implements BodySink {
  private readonly exchange: ClientExchange;
  private readonly options: StreamOptions;
  private readonly splitter: Splitter;
  private readonly shared: Metadata;
  private readonly id: string;
  private count = 0;
  private sending: Promise<void> = Promise.resolve();
  /** The number of batches being forwarded. */
  private pending = 0;
  /** No further items are read. */
  private ended = false;
  private unusable = false;
  private settled = false;

  constructor(exchange: ClientExchange, options: StreamOptions) {
    this.exchange = exchange;
    this.options = options;
    const { headers, status, index } = exchange;
    const type = headers["content-type"];
    const format: StreamFormat = formatOfStream(type);
    this.splitter = createSplitter(format, options.limit);
    const request = options.batch.metadata(index);
    this.id = options.batch.id(index).replaceAll("-", "");
    const metadata = responseMetadata(status, headers, options);
    metadata.set("correlation_id", request.get("correlation_id") ?? this.id);
    metadata.set("http_stream_id", this.id);
    metadata.set("http_stream_format", format);
    this.shared = metadata;
    if (headers["content-encoding"] !== undefined && headers["content-encoding"] !== "identity") {
      this.reject("a streamed response must not be compressed", undefined);
    }
  }

  get isBusy(): boolean {
    return this.pending > 0;
  }

  data(chunk: Buffer): void {
    if (this.ended || this.unusable) return;
    try {
      this.forward(this.splitter.push(chunk));
    } catch (error) {
      if (error instanceof ItemTooLarge) this.forward(error.before);
      this.reject((error as Error).message, error);
    }
  }

  end(): void {
    if (this.ended || this.unusable) return;
    this.forward(this.splitter.end());
    this.finish({ http_stream_end: "true" });
  }

  /** Reports an interrupted or invalid response. */
  fail(error: unknown): void {
    if (this.ended) return;
    if (this.count === 0) this.cancel(error);
    else this.finish({ http_stream_end: "true", http_stream_error: describeError(error) });
  }

  /** Fails the request without an end marker. */
  cancel(error: unknown): void {
    this.ended = true;
    this.done(failed(error));
  }

  private reject(reason: string, cause: unknown): void {
    this.unusable = true;
    const error = httpErrors.INVALID_RESPONSE({ target: this.options.display, reason }, { cause });
    // Deferred, because undici is still calling the handler.
    queueMicrotask(() => {
      this.fail(error);
      this.exchange.abort(error);
    });
  }

  private forward(items: readonly StreamItem[]): void {
    if (items.length === 0) return;
    const { controller } = this.exchange;
    controller?.pause();
    const messages = items.map((item) => this.message(item));
    this.pending += 1;
    this.sending = this.sending.then(async () => {
      await this.send(messages);
      this.pending -= 1;
      this.exchange.since = this.options.clock.monotonic();
      controller?.resume();
    });
  }

  private finish(metadata: Readonly<Record<string, string>>): void {
    this.ended = true;
    const last = new Message(
      "",
      new Map([...this.shared, ["http_stream_index", String(this.count)], ...Object.entries(metadata)]),
    );
    void this.sending.then(() => this.send([last])).then(() => this.done(ACCEPTED));
  }

  private async send(messages: readonly Message[]): Promise<void> {
    if (this.settled) return;
    try {
      const outcomes = await this.options.stream.send(batchOf(messages), this.options.signal);
      const failure = outcomes?.find((outcome) => outcome.type === "failed");
      if (failure) this.forwardingFailed(failure.error);
    } catch (error) {
      this.forwardingFailed(error);
    }
  }

  private forwardingFailed(error: unknown): void {
    const reason = error ?? new Error("an item was not accepted");
    this.cancel(reason);
    this.exchange.abort(reason as Error);
  }

  private done(outcome: Outcome): void {
    if (this.settled) return;
    this.settled = true;
    this.options.done(outcome);
  }

  private message({ payload, event, id }: StreamItem): Message {
    const metadata = new Map(this.shared);
    metadata.set("http_stream_index", String(this.count++));
    if (event !== undefined) metadata.set("sse_event", event);
    if (id !== undefined) metadata.set("sse_id", id);
    // Copied because undici reuses its buffer.
    return new Message(Buffer.from(payload), metadata);
  }
}
