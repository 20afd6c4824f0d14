import type { ServerResponse } from "node:http";
import type { StreamFormat } from "@mqb/net/http-client";
import { isDisconnected, type Request, type Response } from "@mqb/net/http-listener";
import type { Disposition, Message } from "@mqb/sdk";
import { replyHead } from "./reply-head.ts";
import { FAILED, type Failure, type Responder } from "./responder.ts";

/** The response to a streamed request: the replies to its items, in order and in the format of the request. */
export class StreamResponse {
  private readonly request: Request;
  private readonly response: Response;
  private readonly format: StreamFormat;
  private readonly responder: Responder;
  /** Frames that wait for earlier items; `null` if an item has no frame. */
  private readonly held = new Map<number, Frame | null>();
  /** The error frames of items that failed before the headers were sent. */
  private earlyFailures: Buffer[] = [];
  private next = 0;
  private failures = 0;
  /** The response that all failures have in common, or else 500. */
  private common: Failure | undefined;

  constructor(request: Request, response: Response, format: StreamFormat, responder: Responder) {
    this.request = request;
    this.response = response;
    this.format = format;
    this.responder = responder;
  }

  settle(index: number, received: Message, disposition: Disposition | undefined): void {
    let frame: Frame | null = null;
    if (disposition?.type === "reply" && disposition.failure) {
      const failure = this.responder.errorReplyOf(disposition.message, disposition.failure);
      // A dropped item must not change the status of the whole request.
      if (failure.status >= 400) frame = failure;
    } else if (disposition?.type === "reply") frame = { received, reply: disposition.message };
    else if (disposition?.type === "nack") frame = this.responder.failureOf(disposition.error);
    this.held.set(index, frame);
    for (let held = this.held.get(this.next); held !== undefined; held = this.held.get(this.next)) {
      this.held.delete(this.next);
      const at = this.next++;
      if (held === null || isDisconnected(this.response)) continue;
      if ("reply" in held) this.reply(held.received, held.reply);
      else this.fail(at, held);
    }
  }

  /** Called when all items are settled. If the headers are still unsent, the status reports any failures. */
  end(): void {
    const { request, response } = this;
    if (isDisconnected(response) || response.writableEnded) return;
    if (!response.headersSent && this.common) {
      const text = `${this.common.text}: ${this.failures} of ${this.next}`;
      this.responder.reject(request, response, this.common.status, text);
      return;
    }
    if (!response.headersSent) {
      const headers = this.responder.extraHeaders(request, undefined);
      response.writeHead(200, { "content-type": "application/octet-stream", ...headers });
    }
    response.end();
  }

  private reply(received: Message, reply: Message): void {
    // Raw chunks have no error frame, so `end` reports earlier failures in the status.
    if (this.earlyFailures.length > 0 && this.format === "raw_chunks") return;
    if (!this.response.headersSent) this.begin(received, reply);
    this.write(this.frame(reply));
  }

  private fail(index: number, failure: Failure): void {
    this.failures += 1;
    this.common ??= failure;
    if (this.common.status !== failure.status) this.common = { status: 500, text: FAILED };
    // Until the headers are sent, the status can report the failure.
    if (!this.response.headersSent) this.earlyFailures.push(this.errorFrame(index, failure));
    else if (this.format === "raw_chunks") this.response.destroy();
    else this.write(this.errorFrame(index, failure));
  }

  private begin(received: Message, reply: Message): void {
    const { status, headers } = replyHead(this.request, received, reply, this.responder.headOptions);
    // Later replies may have a body even if the first does not.
    const streamStatus = status === 204 || status === 304 ? 200 : status;
    this.response.writeHead(streamStatus, { ...headers, ...this.responder.extraHeaders(this.request, undefined) });
    for (const frame of this.earlyFailures) this.write(frame);
    this.earlyFailures = [];
  }

  private write(bytes: Uint8Array): void {
    (this.response as ServerResponse).write(bytes);
  }

  private frame({ payload, metadata }: Message): Uint8Array {
    if (this.format === "raw_chunks") return payload;
    const text = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
    if (this.format === "ndjson") return Buffer.concat([text, Buffer.from("\n")]);
    const event = metadata.get("sse_event");
    const head = event === undefined || /[\r\n]/.test(event) ? "" : `event: ${event}\n`;
    const data = text.toString("utf8").split(/\r\n|\r|\n/);
    return Buffer.from(`${head}${data.map((line) => `data: ${line}\n`).join("")}\n`);
  }

  private errorFrame(index: number, { text, code }: Failure): Buffer {
    const oneLine = text.replace(/[\r\n]+/g, " ");
    const isLine = this.format === "ndjson";
    return Buffer.from(
      isLine ? `${JSON.stringify({ error: text, code, index })}\n` : `event: error\ndata: ${oneLine}\n\n`,
    );
  }
}

/** A reply or a failure. */
type Frame = { readonly received: Message; readonly reply: Message } | Failure;
