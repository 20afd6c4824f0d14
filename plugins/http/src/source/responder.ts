import type { OutgoingHttpHeaders, ServerResponse } from "node:http";
import type { CodecName } from "@mqb/codecs";
import type { Codings } from "@mqb/codecs/content-encoding";
import type { Request, Response } from "@mqb/net/http-listener";
import { isDisconnected, respond } from "@mqb/net/http-listener";
import { asBuffer, decodeErrorReply, type Disposition, ERROR_REPLIES, kindOf, type Message } from "@mqb/sdk";
import { ERROR_REPLY_KEY, isForRequester, rejectionText } from "@mqb/sdk/unstable";
import { isBadGateway } from "../errors.ts";
import { type HeadOptions, type ReplyHead, replyHead } from "./reply-head.ts";
import type { SourceSettings } from "./settings.ts";

const PROCESSED = "Message processed";
export const FAILED = "Message processing failed";
const ACCEPTED = "Message accepted for processing";
const OCTET_STREAM = "application/octet-stream";
/** Bodies up to this size share one write with the headers, which saves about 20% per request. */
const SINGLE_WRITE_BYTES = 4096;

/** The response to a nacked message. */
export interface Failure {
  readonly status: number;
  readonly text: string;
  /** Set for an error reply. */
  readonly code?: string;
}

type RequestFailure = NonNullable<Extract<Disposition, { type: "reply" }>["failure"]>;

/** Writes the responses of one source. */
export class Responder {
  private readonly settings: SourceSettings;
  private readonly codings: Codings;
  /** Whether no extra headers are configured. */
  private readonly isPlain: boolean;
  readonly headOptions: HeadOptions;
  private readonly decodedHeadOptions: HeadOptions;
  /** Called for metadata that cannot be a header. */
  readonly dropped: (name: string) => void;

  constructor(settings: SourceSettings, codings: Codings, dropped: (name: string) => void) {
    this.settings = settings;
    this.codings = codings;
    this.dropped = dropped;
    this.isPlain = settings.customHeaders.length === 0 && settings.requestIdHeader === undefined;
    const { omitsRequestHeaders } = settings;
    this.headOptions = { omitsRequestHeaders, wasDecoded: false, dropped };
    this.decodedHeadOptions = { omitsRequestHeaders, wasDecoded: true, dropped };
  }

  processed(request: Request, response: Response, message: Message): void {
    this.accept(request, response, message, PROCESSED);
  }

  accepted(request: Request, response: Response, message: Message): void {
    this.accept(request, response, message, ACCEPTED);
  }

  failed(request: Request, response: Response, message: Message, error: unknown): void {
    const { status, text } = this.failureOf(error);
    respond(response, status, text, this.extraHeaders(request, message));
  }

  /** 422 for an invalid message, 502 for a transient failure if statuses are passed through, and otherwise 500. */
  failureOf(error: unknown): Failure {
    const rejection = rejectionText(error);
    if (rejection !== undefined) return { status: 422, text: rejection };
    const passesThrough = error !== undefined && (this.settings.passThroughStatus || isBadGateway(error));
    const isTransient = ["retryable", "connection"].includes(kindOf(error, "retryable"));
    return { status: passesThrough && isTransient ? 502 : 500, text: FAILED };
  }

  errorReply(request: Request, response: Response, received: Message, reply: Message, failure: RequestFailure): void {
    const { status, text, code } = this.errorReplyOf(reply, failure);
    const headers = { ...this.extraHeaders(request, received), [ERROR_REPLY_KEY]: code };

    if (isForRequester(failure.error))
      respond(response, status, reply.text(), { ...headers, "content-type": "application/json" });
    else respond(response, status, text, headers);
  }

  /** Failures that mq-bridge has too keep its status and text, even 202 for a dropped message. The code marks all of them. */
  errorReplyOf(reply: Message, { type, error }: RequestFailure): Required<Failure> {
    const { code, message, retryable } = decodeErrorReply(reply) ?? ERROR_REPLIES.internal;
    if (isForRequester(error)) {
      const rejection = code === ERROR_REPLIES.invalid.code ? 400 : 422;
      return { status: retryable ? 500 : rejection, text: message, code };
    }
    return type === "nack" ? { ...this.failureOf(error), code } : { status: 202, text: PROCESSED, code };
  }

  reject(request: Request, response: Response, status: number, text: string, headers: OutgoingHttpHeaders = {}): void {
    respond(response, status, text, { ...this.extraHeaders(request, undefined), ...headers });
  }

  /** Returns a promise only if the body must be compressed first. */
  reply(
    request: Request,
    response: Response,
    received: Message,
    reply: Message,
    wasDecoded: boolean,
  ): Promise<void> | undefined {
    const { payload } = reply;
    const { compressFrom, omitsRequestHeaders } = this.settings;
    // Fast path for an echoed request, which avoids building its metadata.
    if (reply === received && omitsRequestHeaders && this.isPlain && compressFrom === undefined) {
      echo(request, response, payload);
      return undefined;
    }
    const head = replyHead(request, received, reply, wasDecoded ? this.decodedHeadOptions : this.headOptions);
    if (!this.isPlain) Object.assign(head.headers, this.extraHeaders(request, received));
    if (compressFrom !== undefined && !head.streams && !head.bodyless && payload.length >= compressFrom) {
      const coding =
        "content-encoding" in head.headers ? undefined : negotiateEncoding(request.headers["accept-encoding"]);
      head.headers["vary"] ??= "accept-encoding";
      if (coding) {
        return this.codings.encode(payload, coding).then(
          (body) => write(response, { ...head, headers: { ...head.headers, "content-encoding": coding } }, body),
          () => write(response, head, payload),
        );
      }
    }
    write(response, head, payload);
    return undefined;
  }

  /** The configured headers and the request id. */
  extraHeaders(request: Request, message: Message | undefined): Record<string, string> {
    const headers: Record<string, string> = Object.create(null);
    for (const [name, value] of this.settings.customHeaders) headers[name] = value;
    const { requestIdHeader } = this.settings;
    if (requestIdHeader === undefined) return headers;
    const value = request.headers[requestIdHeader];
    const id = typeof value === "string" ? value : message?.id;
    if (id !== undefined) headers[requestIdHeader] = id;
    return headers;
  }

  private accept(request: Request, response: Response, message: Message, text: string): void {
    if (response.writableEnded || isDisconnected(response)) return;
    const length = { "content-length": text.length };
    response.writeHead(202, this.isPlain ? length : { ...length, ...this.extraHeaders(request, message) });
    // With any other encoding, Node would re-encode the headers when it joins them with the body.
    (response as ServerResponse).end(text, "latin1");
  }
}

function write(response: Response, head: ReplyHead, body: Uint8Array): void {
  if (response.headersSent || response.writableEnded || isDisconnected(response)) return;
  if (!head.streams && !head.bodyless) head.headers["content-length"] = body.length;
  if (head.trailers) head.headers["trailer"] = Object.keys(head.trailers).join(", ");
  response.writeHead(head.status, head.headers);
  if (head.trailers) response.addTrailers(head.trailers);
  if (head.bodyless) response.end();
  else end(response, body);
}

function echo(request: Request, response: Response, body: Uint8Array): void {
  if (response.writableEnded || isDisconnected(response)) return;
  const type = request.headers["content-type"] ?? OCTET_STREAM;
  response.writeHead(200, { "content-type": type, "content-length": body.length });
  if (request.method === "HEAD") response.end();
  else end(response, body);
}

function end(response: Response, body: Uint8Array): void {
  if (body.length > SINGLE_WRITE_BYTES || "stream" in response) response.end(body);
  // Node joins a latin1 string with the headers in one write.
  else (response as ServerResponse).end(asBuffer(body).toString("latin1"), "latin1");
}

/** The supported response encodings, in order of preference. */
const SUPPORTED: readonly CodecName[] = ["gzip", "zstd", "lz4"];

/** Selects an encoding from `Accept-Encoding`; `undefined` means identity. */
function negotiateEncoding(header: string | string[] | undefined): CodecName | undefined {
  if (header === undefined) return undefined;
  const weights = new Map<string, number>();
  for (const part of String(header).split(",")) {
    const [name = "", ...parameters] = part.split(";").map((text) => text.trim().toLowerCase());
    const quality = parameters.find((parameter) => parameter.startsWith("q="));
    const weight = quality === undefined ? 1 : Number(quality.slice(2));
    if (name !== "" && weight >= 0) weights.set(name === "x-gzip" ? "gzip" : name, weight);
  }
  let best: CodecName | undefined;
  let bestWeight = 0;
  for (const codec of SUPPORTED) {
    const weight = weights.get(codec) ?? (codec === "gzip" ? (weights.get("*") ?? 0) : 0);
    if (weight > bestWeight) [best, bestWeight] = [codec, weight];
  }
  return bestWeight >= (weights.get("identity") ?? 0) ? best : undefined;
}
