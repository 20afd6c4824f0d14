import {
  createSplitter,
  formatOfStream,
  ItemTooLarge,
  type ResponseHead,
  type Splitter,
  type StreamItem,
  type Target,
} from "@mqb/net/http-client";
import {
  batchOf,
  describeError,
  errors,
  Message,
  type MessageBatch,
  type Metadata,
  orAborted,
  type Publisher,
} from "@mqb/sdk";
import { itemMetadata } from "../wire/headers.ts";
import { responseMetadata, type ResponseOptions } from "./response.ts";

export interface StreamOptions extends ResponseOptions {
  /** The request is the message at `index` of `batch`. */
  readonly batch: MessageBatch;
  readonly index: number;
  /** Receives the items. */
  readonly stream: Publisher;
  /** Maximum size of an item in bytes. */
  readonly maxResponseBytes: number;
  readonly signal: AbortSignal;
  readonly target: Target;
}

/**
 * Forwards the items of a response as they arrive, and then an end marker. Batches are sent one at a time and in order; after
 * one fails, nothing more is sent. The request fails in that case, if the response is interrupted before its first item, or if
 * mqb cancels it.
 */
export class StreamedResponse {
  private readonly options: StreamOptions;
  private readonly splitter: Splitter;
  private readonly shared: Metadata;
  private count = 0;
  private sending: Promise<void> = Promise.resolve();

  /** @throws `INVALID_RESPONSE` if the response is compressed. */
  constructor({ status, headers }: ResponseHead, options: StreamOptions) {
    const { batch, index } = options;
    this.options = options;
    if ((headers["content-encoding"] ?? "identity") !== "identity")
      throw this.invalid("a streamed response must not be compressed", undefined);
    const format = formatOfStream(headers["content-type"]);
    this.splitter = createSplitter(format, options.maxResponseBytes);
    const id = batch.id(index).replaceAll("-", "");
    const metadata = responseMetadata(status, headers, options);
    metadata.set("correlation_id", batch.metadata(index).get("correlation_id") ?? id);
    metadata.set("http_stream_id", id);
    metadata.set("http_stream_format", format);
    this.shared = metadata;
  }

  /** Returns a promise while items of the chunk are being forwarded. */
  readonly push = (chunk: Buffer): Promise<void> | undefined => {
    try {
      const items = this.splitter.push(chunk);
      this.forward(items);
      return items.length > 0 ? this.sending : undefined;
    } catch (error) {
      if (error instanceof ItemTooLarge) this.forward(error.before);
      throw this.invalid((error as Error).message, error);
    }
  };

  /** Waits until the items so far are forwarded. Rejects if one was not accepted. */
  flush(): Promise<void> {
    return orAborted(this.sending, this.options.signal);
  }

  /** Sends the last item and the end marker. `error` is set if the response was interrupted or invalid. */
  async end(error: unknown): Promise<void> {
    if (error === undefined) this.forward(this.splitter.end());
    else if (this.count === 0) throw error;
    const metadata = itemMetadata(this.shared, this.count, {}).set("http_stream_end", "true");
    if (error !== undefined) metadata.set("http_stream_error", describeError(error));
    this.send([new Message("", metadata)]);
    await this.flush();
  }

  private forward(items: readonly StreamItem[]): void {
    if (items.length === 0) return;
    // Payloads are copied, because undici reuses its buffer.
    this.send(
      items.map((item) => new Message(Buffer.from(item.payload), itemMetadata(this.shared, this.count++, item))),
    );
  }

  private send(messages: readonly Message[]): void {
    const { stream, signal } = this.options;
    this.sending = this.sending.then(async () => {
      signal.throwIfAborted();
      const outcomes = await stream.send(batchOf(messages), signal);
      const failure = outcomes?.find((outcome) => outcome.type === "failed");
      if (failure) throw failure.error ?? new Error("an item was not accepted");
    });
  }

  private invalid(reason: string, cause: unknown): Error {
    return errors.INVALID_RESPONSE({ target: this.options.target.display, reason }, { cause });
  }
}
