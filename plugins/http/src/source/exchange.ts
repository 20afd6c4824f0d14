import type { IncomingHttpHeaders } from "node:http";
import { Interrupted, TooLarge } from "@mqb/codecs/content-encoding";
import { Body, REQUEST_OVERHEAD_BYTES, type Reservation } from "@mqb/net/unstable";
import {
  closeEmitter,
  isDisconnected,
  type Request,
  type Response,
  respondEarly,
  setIdleTimeout,
} from "@mqb/net/http-listener";
import { type Disposition, freshId, hashId, idFromText, Message, type MessageId, type Metadata } from "@mqb/sdk";
import type { MessageSource } from "@mqb/sdk/unstable";
import { slackChallenge } from "../webhook.ts";
import type { SourceContext, TlsInfo } from "./context.ts";
import { type Entry, type OpenRequest, OUT_OF_MEMORY, type Owner } from "./entry.ts";
import { formAsJson } from "./form.ts";
import { requestMetadata } from "./request-metadata.ts";
import type { SourceSettings } from "./settings.ts";

const EXCHANGE = Symbol("mqb.http.exchange");
const EMPTY = Buffer.alloc(0);
/** How long a response that its client does not read may keep a concurrency slot from other requests. */
const UNREAD_RESPONSE_MS = 1000;

interface Tagged {
  [EXCHANGE]: Exchange;
}

/**
 * One request, its message and its response. It receives and verifies the body, waits for a concurrency slot, decodes the
 * body and enters the queue. Its memory stays reserved until both the response is sent and the route has let go of the
 * message, which may happen in either order.
 */
export class Exchange implements Entry, MessageSource, OpenRequest {
  since = 0;
  readonly isStreamed = false;
  readonly message: Message = Message.in(this, 0);
  private readonly request: Request;
  private readonly response: Response;
  private readonly context: SourceContext;
  private readonly owner: Owner;
  private readonly tls: TlsInfo | undefined;
  private readonly codings: readonly string[];
  private readonly reservation: Reservation;
  private body: Buffer = EMPTY;
  private chunks: Body | undefined;
  private size = 0;
  private cachedMetadata: Metadata | undefined;
  private cachedId: MessageId | undefined;
  /** A response has started, but may not have been sent completely. */
  private responded = false;
  /** The response was sent, or the client has disconnected. */
  private done = false;
  private canceled = false;
  private isComplete = false;
  /** The queue or the route holds the message. */
  private inRoute = false;
  private wasQueued = false;
  private replyBytes = 0;

  constructor(request: Request, response: Response, codings: readonly string[], context: SourceContext, owner: Owner) {
    this.request = request;
    this.response = response;
    this.codings = codings;
    this.context = context;
    this.owner = owner;
    this.reservation = context.budget.reserve(context.settings.budgetBytes, this);
    this.tls = context.tls.of(request);
    const closing = closeEmitter(response);
    (closing as unknown as Tagged)[EXCHANGE] = this;
    closing.on("close", onClose);
  }

  get isCanceled(): boolean {
    return this.canceled;
  }

  get isAbandoned(): boolean {
    return isDisconnected(this.response);
  }

  /** Reads the body and then queues the entry. */
  read(expectsContinue: boolean): void {
    if (!this.reserve(REQUEST_OVERHEAD_BYTES)) return;
    if (expectsContinue) this.response.writeContinue();
    if (!mayHaveBody(this.request)) {
      this.end();
      return;
    }
    (this.request as unknown as Tagged)[EXCHANGE] = this;
    this.request.on("data", onData);
    // An aborted request also closes its response, so no error listener is needed.
    this.request.on("end", onEnd);
  }

  payload(): Uint8Array {
    return this.body;
  }

  id(): MessageId {
    return (this.cachedId ??= messageId(this.request.headers, this.context.settings));
  }

  metadata(): Metadata {
    return (this.cachedMetadata ??= requestMetadata(this.request, this.tls, this.context));
  }

  accepted(): void {
    if (!this.context.settings.fireAndForget || !this.claimResponse()) return;
    this.context.responder.accepted(this.request, this.response, this.message);
  }

  settle(disposition: Disposition | undefined): Promise<void> | undefined {
    this.discarded();
    if (!this.claimResponse()) return undefined;
    const { request, response, message } = this;
    const { responder } = this.context;
    if (disposition?.type === "reply" && disposition.failure) {
      responder.errorReply(request, response, message, disposition.message, disposition.failure);
      return undefined;
    }
    if (disposition?.type === "reply") {
      this.replyBytes = disposition.message.payload.length;
      return responder.reply(request, response, message, disposition.message, this.codings.length > 0);
    }
    if (disposition?.type === "nack") responder.failed(request, response, message, disposition.error);
    else responder.processed(request, response, message);
    return undefined;
  }

  discarded(): void {
    this.inRoute = false;
    if (this.done) this.reservation.release();
  }

  admitted(): void {
    if (this.codings.length === 0 || this.body.length === 0) this.enqueue();
    else void this.decode();
  }

  yieldSlot(now: number): void {
    if (!this.responded || this.inRoute || now - this.since < UNREAD_RESPONSE_MS) return;
    this.reservation.resize(this.reservation.bytes + this.replyBytes);
    this.reservation.setPinned(false);
    this.owner.releaseSlot(this);
  }

  evict(): void {
    if (this.responded) this.response.destroy();
    else this.reject(503, OUT_OF_MEMORY);
  }

  abort(): void {
    if (this.done) return;
    try {
      this.context.responder.failed(this.request, this.response, this.message, undefined);
    } catch {
      // The connection is closed below.
    }
    if (!this.response.writableEnded) this.response.destroy();
  }

  reject(status: number, text: string): void {
    if (!this.claimResponse()) return;
    this.context.responder.reject(
      this.request,
      this.response,
      status,
      text,
      status === 503 ? { "retry-after": "1" } : {},
    );
    if (!this.isComplete) respondEarly(this.request, this.response, status, text);
    this.canceled = true;
    this.finish();
  }

  /** Handles a timeout while reading the body, waiting for the route or sending the response. */
  expire(): void {
    if (this.responded) {
      this.since = Number.POSITIVE_INFINITY;
      setIdleTimeout(this.request, this.response, this.context.settings.timeoutMs);
    } else if (this.isComplete) this.reject(504, "No reply in time");
    else this.reject(408, "The request body was not received in time");
  }

  chunk(bytes: Buffer): void {
    if (this.responded || this.done) return;
    this.size += bytes.length;
    const { maxBodyBytes } = this.context.settings;
    if (this.size > maxBodyBytes) {
      this.reject(413, `Request body exceeds maximum of ${maxBodyBytes} bytes`);
      return;
    }
    if (!this.reserve(bytes.length)) return;
    if (this.size === bytes.length) this.body = bytes;
    else {
      if (!this.chunks) {
        this.chunks = new Body(Number(this.request.headers["content-length"] ?? 0));
        this.chunks.add(this.body);
      }
      this.chunks.add(bytes);
    }
  }

  end(): void {
    if (this.responded || this.done) return;
    this.isComplete = true;
    if (this.chunks) this.body = this.chunks.toBuffer();
    this.chunks = undefined;
    const { signature, verifiesSlack } = this.context.settings;
    const problem = signature?.(this.body, headersOf(this.request), this.context.clock.now());
    if (problem !== undefined) {
      this.context.unverified(problem);
      this.reject(401, problem);
      return;
    }
    const challenge = verifiesSlack ? slackChallenge(this.body) : undefined;
    if (challenge !== undefined) {
      this.reject(200, challenge);
      return;
    }
    this.reservation.setPinned(true);
    this.owner.requestSlot(this);
  }

  /** Called when the response is complete or the client disconnects. */
  closed(): void {
    if (!this.responded) this.canceled = true;
    this.finish();
  }

  private async decode(): Promise<void> {
    const { codings, settings } = this.context;
    const reserve = (bytes: number): boolean => this.reservation.grow(bytes);
    try {
      this.body = await codings.decode(this.body, this.codings, settings.maxBodyBytes, reserve);
    } catch (error) {
      if (error instanceof Interrupted) return this.reject(503, OUT_OF_MEMORY);
      if (error instanceof TooLarge) {
        return this.reject(413, `Request body exceeds maximum of ${settings.maxBodyBytes} bytes: ${error.message}`);
      }
      return this.reject(400, `Failed to decompress request body: ${(error as Error).message}`);
    }
    this.reservation.resize(REQUEST_OVERHEAD_BYTES + this.body.length);
    if (!this.responded && !this.done) this.enqueue();
  }

  private enqueue(): void {
    const form = this.context.settings.decodesForms && formAsJson(this.request.headers["content-type"], this.body);
    if (form) {
      if (!this.reserve(Math.max(0, form.length - this.body.length))) return;
      this.body = form;
      const metadata = (this.cachedMetadata = requestMetadata(this.request, this.tls, this.context));
      if (metadata.has("content-type")) metadata.set("content-type", "application/json");
    }
    this.wasQueued = true;
    this.inRoute = true;
    this.owner.enqueue(this);
  }

  /** Rejects the request if the listener has no memory for `bytes` more. */
  private reserve(bytes: number): boolean {
    const fits = this.reservation.grow(bytes);
    if (!fits) this.reject(503, OUT_OF_MEMORY);
    return fits;
  }

  /** Claims the response. Returns `false` if there already is one or the client has disconnected. */
  private claimResponse(): boolean {
    if (this.responded || this.done) return false;
    this.responded = true;
    this.since = this.context.clock.monotonic();
    return true;
  }

  private finish(): void {
    if (this.done) return;
    this.done = true;
    this.chunks = undefined;
    // A rejection that its client does not read keeps this object alive.
    if (!this.wasQueued) this.body = EMPTY;
    if (!this.inRoute) this.reservation.release();
    this.owner.finished(this);
  }
}

/** Whether a body can follow the headers. In HTTP/2, no header has to announce it. */
export function mayHaveBody(request: Request): boolean {
  const { headers } = request;
  if (headers["content-length"] !== undefined || headers["transfer-encoding"] !== undefined) return true;
  return request.httpVersionMajor === 2 && !("stream" in request && request.stream.endAfterHeaders);
}

// Shared listeners: a closure per request would double its cost.
function onData(this: Request, chunk: Buffer): void {
  (this as unknown as Tagged)[EXCHANGE].chunk(chunk);
}

function onEnd(this: Request): void {
  (this as unknown as Tagged)[EXCHANGE].end();
}

function onClose(this: unknown): void {
  (this as unknown as Tagged)[EXCHANGE].closed();
}

function headersOf({ headers }: Request): (name: string) => string | undefined {
  return (name) => {
    const value = headers[name];
    return typeof value === "string" ? value : undefined;
  };
}

const UUID = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;
const NUMBER = /^(0x[0-9a-f]{1,32}|[0-9]{1,38})$/i;

/** The id from the id header, or one derived from the idempotency key, or a new one. */
function messageId(
  headers: IncomingHttpHeaders,
  { messageIdHeader, idempotencyHeader }: Pick<SourceSettings, "messageIdHeader" | "idempotencyHeader">,
): MessageId {
  const value = headers[messageIdHeader];
  if (typeof value === "string" && (UUID.test(value) || NUMBER.test(value))) return idFromText(value);
  const key = idempotencyHeader === undefined ? undefined : headers[idempotencyHeader];
  if (typeof key !== "string" || key === "") return freshId();
  return UUID.test(key) ? idFromText(key) : hashId(key);
}
