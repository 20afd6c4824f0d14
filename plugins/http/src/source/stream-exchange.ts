import { REQUEST_OVERHEAD_BYTES, type Reservation } from "@mqb/net/unstable";
import {
  createSplitter,
  formatOfStream,
  type Splitter,
  type StreamFormat,
  type StreamItem,
} from "@mqb/net/http-client";
import {
  closeEmitter,
  isDisconnected,
  needsDrain,
  type Request,
  type Response,
  respondEarly,
  setIdleTimeout,
} from "@mqb/net/http-listener";
import { type Disposition, freshId, Message, type Metadata } from "@mqb/sdk";
import { itemMetadata } from "../wire/headers.ts";
import type { SourceContext } from "./context.ts";
import { type Entry, type OpenRequest, OUT_OF_MEMORY, type Owner } from "./entry.ts";
import { requestMetadata } from "./request-metadata.ts";
import { FAILED } from "./responder.ts";
import { StreamResponse } from "./stream-response.ts";

/** The approximate memory of a parsed item without its payload. */
const ITEM_OVERHEAD_BYTES = 64;
/** Reading pauses while the unsettled items of a request exceed this. */
const MAX_UNSETTLED_BYTES = 1024 * 1024;

/**
 * A request whose body is split into messages as it arrives, and whose response consists of their replies. It holds a
 * concurrency slot only while it has items in the route.
 */
export class StreamExchange implements OpenRequest {
  since = 0;
  readonly id: string = freshId();
  readonly format: StreamFormat;
  private readonly request: Request;
  private readonly response: Response;
  private readonly context: SourceContext;
  private readonly owner: Owner;
  private readonly reservation: Reservation;
  private splitter: Splitter;
  private readonly output: StreamResponse;
  /** Queued or delivered items that are not settled. */
  private readonly items = new Set<StreamEntry>();
  /** Parsed items that wait for buffer capacity. */
  private backlog: StreamItem[] = [];
  private backlogIndex = 0;
  private shared: Metadata | undefined;
  private count = 0;
  /** The memory of `items` and `backlog`. */
  private itemBytes = 0;
  private slot: "none" | "requested" | "held" = "none";
  private paused = false;
  private ended = false;
  /** The response is complete, but may not have been sent yet. */
  private responded = false;
  private done = false;

  constructor(request: Request, response: Response, context: SourceContext, owner: Owner) {
    this.request = request;
    this.response = response;
    this.context = context;
    this.owner = owner;
    this.reservation = context.budget.reserve(context.settings.budgetBytes, this);
    this.format = formatOfStream(request.headers["content-type"]);
    this.splitter = createSplitter(this.format, context.settings.maxBodyBytes);
    this.output = new StreamResponse(request, response, this.format, context.responder);
    closeEmitter(response).on("close", () => this.closed());
    response.on("drain", this.resume);
  }

  get isAbandoned(): boolean {
    return isDisconnected(this.response);
  }

  read(expectsContinue: boolean): void {
    if (!this.account()) return;
    if (expectsContinue) this.response.writeContinue();
    this.request.on("data", (chunk: Buffer) => this.add(() => this.splitter.push(chunk)));
    this.request.on("end", () => {
      this.ended = true;
      this.add(() => this.splitter.end());
      this.complete();
    });
    this.request.on("error", () => {});
  }

  /** The metadata that all items share. */
  get metadata(): Metadata {
    return (this.shared ??= this.describe());
  }

  settled(entry: StreamEntry, disposition: Disposition | undefined): void {
    if (!this.items.delete(entry) || this.responded) return;
    this.since = this.context.clock.monotonic();
    this.output.settle(entry.index, entry.message, disposition);
    this.itemBytes -= entry.bytes;
    this.account();
    this.resume();
    this.complete();
  }

  admitted(): void {
    this.slot = "held";
    this.resume();
  }

  yieldSlot(): void {
    if (this.slot !== "held" || this.items.size > 0) return;
    this.slot = "none";
    this.owner.releaseSlot(this);
  }

  evict(): void {
    if (this.responded) this.response.destroy();
    else this.reject(503, OUT_OF_MEMORY);
  }

  reject(status: number, text: string): void {
    if (this.responded) return;
    this.responded = true;
    if (this.response.headersSent) this.response.destroy();
    else {
      const headers = this.context.responder.extraHeaders(this.request, undefined);
      if (status === 503) headers["retry-after"] = "1";
      respondEarly(this.request, this.response, status, text, headers);
    }
    this.release();
  }

  expire(): void {
    if (this.responded) {
      this.since = Number.POSITIVE_INFINITY;
      setIdleTimeout(this.request, this.response, this.context.settings.timeoutMs);
    } else if (this.items.size > 0) this.reject(504, "No reply in time");
    else this.reject(408, "The request body was not received in time");
  }

  /** Called when the response is complete or the client disconnects. */
  closed(): void {
    this.responded = true;
    this.release();
  }

  private add(split: () => StreamItem[]): void {
    if (this.responded) return;
    this.since = this.context.clock.monotonic();
    try {
      for (const item of split()) {
        this.backlog.push(item);
        this.itemBytes += sizeOf(item);
      }
    } catch (error) {
      this.reject(413, (error as Error).message);
      return;
    }
    if (!this.account()) return;
    this.feed();
    const { bufferSize } = this.context.settings;
    const isFull = this.items.size >= bufferSize || this.isBackedUp;
    if (isFull && !this.ended && !this.responded) {
      this.paused = true;
      this.request.pause();
    }
  }

  private get isBackedUp(): boolean {
    return this.backlog.length > 0 || this.itemBytes > MAX_UNSETTLED_BYTES || needsDrain(this.response);
  }

  /** Updates the reservation, and rejects the request if it does not fit. */
  private account(): boolean {
    const bytes = REQUEST_OVERHEAD_BYTES + this.splitter.buffered + this.itemBytes;
    const fits = this.reservation.grow(bytes - this.reservation.bytes);
    if (!fits) this.reject(503, OUT_OF_MEMORY);
    return fits;
  }

  /** Queues items up to the buffer size. */
  private feed(): void {
    const { bufferSize } = this.context.settings;
    const canFeed = (): boolean =>
      this.backlogIndex < this.backlog.length && this.items.size < bufferSize && !needsDrain(this.response);
    if (this.slot === "none" && canFeed()) {
      this.slot = "requested";
      this.owner.requestSlot(this);
      return;
    }
    while (this.slot === "held" && canFeed()) {
      const entry = new StreamEntry(this, this.count++, this.backlog[this.backlogIndex++]!);
      this.items.add(entry);
      this.owner.enqueue(entry);
    }
    this.reservation.setPinned(this.items.size > 0);
    this.yieldSlot();
    if (this.backlogIndex < this.backlog.length) return;
    this.backlog = [];
    this.backlogIndex = 0;
  }

  /** Resumes reading once both the route and the client have caught up. */
  private readonly resume = (): void => {
    if (this.responded) return;
    this.feed();
    if (!this.paused || this.isBackedUp || this.items.size > this.context.settings.bufferSize / 2) return;
    this.paused = false;
    this.request.resume();
  };

  private complete(): void {
    if (!this.ended || this.items.size > 0 || this.backlog.length > 0 || this.responded) return;
    this.responded = true;
    this.since = this.context.clock.monotonic();
    this.output.end();
  }

  private release(): void {
    if (this.done) return;
    this.done = true;
    this.backlog = [];
    for (const entry of this.items) entry.isCanceled = true;
    this.items.clear();
    // The connection can outlive the request, and must not retain an incomplete item.
    this.splitter = createSplitter(this.format, 0);
    this.reservation.release();
    this.owner.finished(this);
  }

  private describe(): Metadata {
    const metadata = requestMetadata(this.request, this.context.tls.of(this.request), this.context);
    if (!metadata.has("correlation_id")) metadata.set("correlation_id", this.id);
    metadata.set("http_stream_id", this.id);
    metadata.set("http_stream_format", this.format);
    return metadata;
  }
}

function sizeOf({ payload, event = "", id = "" }: StreamItem): number {
  return payload.length + event.length + id.length + ITEM_OVERHEAD_BYTES;
}

/** One item of a streamed body. */
export class StreamEntry implements Entry {
  since = 0;
  readonly isStreamed = true;
  isCanceled = false;
  readonly index: number;
  /** Its share of the memory that the request has reserved. */
  readonly bytes: number;
  readonly message: Message;
  private readonly exchange: StreamExchange;

  constructor(exchange: StreamExchange, index: number, item: StreamItem) {
    this.bytes = sizeOf(item);
    this.exchange = exchange;
    this.index = index;
    this.message = new Message(item.payload, itemMetadata(exchange.metadata, index, item));
  }

  /** A streamed request is never acknowledged early. */
  accepted(): void {}

  /** The request has already released the memory of its items. */
  discarded(): void {}

  settle(disposition: Disposition | undefined): undefined {
    this.exchange.settled(this, disposition);
  }

  abort(): void {
    this.exchange.reject(500, FAILED);
  }

  reject(status: number, text: string): void {
    this.exchange.reject(status, text);
  }
}
