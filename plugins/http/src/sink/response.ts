import type { IncomingHttpHeaders } from "node:http";
import { decodeValue } from "@mqb/net/http-client";
import { acceptMetadata, Message, type MessageBatch, type MessageId, type Metadata } from "@mqb/sdk";
import { ERROR_REPLY_KEY, type MessageSource, WITHHELD_PREFIX } from "@mqb/sdk/unstable";
import { type DroppedHeaders, OWN_KEYS, STATUS, VERSION } from "../wire/headers.ts";

/** How the headers of a response become metadata. */
export interface ResponseOptions {
  readonly dropped: DroppedHeaders;
  readonly trustsMetadata: boolean;
  /** The headers that hold the route's session. The reply has them only under `WITHHELD_PREFIX`. */
  readonly sessionHeaders: readonly string[];
}

/** A response as a message with the id of its request. The metadata is created on first access. */
export class ReplySource implements MessageSource {
  private readonly batch: MessageBatch;
  private readonly index: number;
  private readonly status: number;
  private readonly headers: IncomingHttpHeaders;
  private readonly body: Uint8Array;
  private readonly wasDecoded: boolean;
  private readonly options: ResponseOptions;

  constructor(
    request: ResponseOptions & { readonly batch: MessageBatch; readonly index: number },
    status: number,
    headers: IncomingHttpHeaders,
    body: Uint8Array,
    wasDecoded: boolean,
  ) {
    this.batch = request.batch;
    this.index = request.index;
    this.options = request;
    this.status = status;
    this.headers = headers;
    this.body = body;
    this.wasDecoded = wasDecoded;
  }

  message(): Message {
    return Message.in(this, 0);
  }

  payload(): Uint8Array {
    return this.body;
  }

  id(): MessageId {
    return this.batch.id(this.index);
  }

  metadata(): Metadata {
    const metadata = responseMetadata(this.status, this.headers, this.options);
    if (this.wasDecoded) {
      metadata.delete("content-encoding");
      metadata.delete("content-length");
    }
    return metadata;
  }
}

/** Converts response headers. A repeated header keeps its last value, except that cookies are joined by line breaks. */
export function responseMetadata(
  status: number,
  headers: IncomingHttpHeaders,
  { dropped, trustsMetadata, sessionHeaders }: ResponseOptions,
): Map<string, string> {
  const received = new Map<string, string>();
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined) continue;
    const values = typeof value === "string" ? [value] : value;
    const text = name === "set-cookie" ? values.join("\n") : (values.at(-1) ?? "");
    if (name !== "set-cookie" && values.some((other) => other !== text)) dropped.repeated(name);
    // undici decodes header bytes as Latin-1.
    received.set(name, decodeValue(text) ?? text);
  }
  const metadata = acceptMetadata(received, trustsMetadata);
  for (const key of OWN_KEYS) metadata.delete(key);
  // Only `pass_through_status` gets here with an error reply, which must then remain a response.
  metadata.delete(ERROR_REPLY_KEY);
  for (const name of sessionHeaders) {
    const value = metadata.get(name);
    if (value === undefined) continue;
    metadata.delete(name);
    metadata.set(WITHHELD_PREFIX + name, value);
  }
  metadata.set(VERSION, "HTTP/1.1");
  metadata.set(STATUS, String(status));
  return metadata;
}
