import type { IncomingHttpHeaders } from "node:http";
import { Message, type MessageBatch, type MessageId, type MessageSource, type Metadata } from "@mqb/core/plugin";
import type { DroppedHeaders } from "../wire/dropped-headers.ts";
import { decodeValue, SOURCE_PREFIX, STATUS, VERSION } from "../wire/headers.ts";

/** A response as a message with the id of its request. The metadata is created on first access. */
export class ReplySource implements MessageSource {
  private readonly batch: MessageBatch;
  private readonly index: number;
  private readonly status: number;
  private readonly headers: IncomingHttpHeaders;
  private readonly body: Uint8Array;
  private readonly wasDecoded: boolean;
  private readonly dropped: DroppedHeaders;

  constructor(
    request: { readonly batch: MessageBatch; readonly index: number; readonly dropped: DroppedHeaders },
    status: number,
    headers: IncomingHttpHeaders,
    body: Uint8Array,
    wasDecoded: boolean,
  ) {
    this.batch = request.batch;
    this.index = request.index;
    this.dropped = request.dropped;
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
    const metadata = responseMetadata(this.status, this.headers, this.dropped);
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
  dropped: DroppedHeaders,
): Map<string, string> {
  const metadata = new Map<string, string>();
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined || name.startsWith(SOURCE_PREFIX)) continue;
    const values = typeof value === "string" ? [value] : value;
    const text = name === "set-cookie" ? values.join("\n") : (values.at(-1) ?? "");
    if (name !== "set-cookie" && values.some((other) => other !== text)) dropped.repeated(name);
    // undici decodes header bytes as Latin-1.
    metadata.set(name, decodeValue(text) ?? text);
  }
  metadata.set(VERSION, "HTTP/1.1");
  metadata.set(STATUS, String(status));
  return metadata;
}
