import type { OutgoingHttpHeaders } from "node:http";
import { encodeValue, FRAMING, isHeaderName } from "@mqb/net/http-client";
import type { Request } from "@mqb/net/http-listener";
import { type Message, SOURCE_PREFIX } from "@mqb/sdk";
import { STATUS, TRAILER_PREFIX } from "../wire/headers.ts";

export interface ReplyHead {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  /** The body is chunked and has no Content-Length. */
  readonly streams: boolean;
  /** The status or method forbids a body. */
  readonly bodyless: boolean;
  readonly trailers: Readonly<Record<string, string>> | undefined;
}

export interface HeadOptions {
  readonly omitsRequestHeaders: boolean;
  /** The request body was decompressed, so its Content-Encoding must not be echoed. */
  readonly wasDecoded: boolean;
  /** Called for metadata that cannot be a header. */
  readonly dropped: (name: string) => void;
}

const OCTET_STREAM = "application/octet-stream";
const CONTENT_TYPE = "content-type";

/** Builds the status and headers of a response from the reply's metadata. */
export function replyHead(request: Request, received: Message, reply: Message, options: HeadOptions): ReplyHead {
  const headers: OutgoingHttpHeaders = Object.create(null);
  // Fast path for an echoed request, which avoids building its metadata.
  if (options.omitsRequestHeaders && reply === received) {
    headers[CONTENT_TYPE] = request.headers[CONTENT_TYPE] ?? OCTET_STREAM;
    return { status: 200, headers, streams: false, bodyless: request.method === "HEAD", trailers: undefined };
  }
  const { metadata } = reply;
  const sent = received.metadata;
  const trailers: Record<string, string> = Object.create(null);
  let chunked = false;
  for (const [key, text] of metadata) {
    const name = key.toLowerCase();
    const isEcho = sent.get(key) === text;
    if (name === "transfer-encoding") chunked ||= /chunked/i.test(text) && !isEcho;
    if (!isOmitted(name, isEcho, options) && !addField(name, text, headers, trailers)) options.dropped(key);
  }
  const status = statusOf(metadata.get(STATUS));
  // A reply with an explicit status gets no default content type.
  if (!(CONTENT_TYPE in headers) && !metadata.has(STATUS)) headers[CONTENT_TYPE] = OCTET_STREAM;
  const bodyless = status === 204 || status === 304 || request.method === "HEAD";
  // Trailers require a chunked body.
  const isHttp10 = request.httpVersionMajor === 1 && request.httpVersionMinor < 1;
  const hasTrailers = !bodyless && !isHttp10 && Object.keys(trailers).length > 0;
  const streams = chunked || hasTrailers || /^text\/event-stream\b/i.test(String(headers[CONTENT_TYPE]));
  return { status, headers, streams, bodyless, trailers: hasTrailers ? trailers : undefined };
}

/** @param isEcho The request had the same metadata. */
function isOmitted(name: string, isEcho: boolean, { omitsRequestHeaders, wasDecoded }: HeadOptions): boolean {
  if (name.startsWith(SOURCE_PREFIX) || FRAMING.has(name) || name === STATUS) return true;
  return isEcho && name !== CONTENT_TYPE && (omitsRequestHeaders || (wasDecoded && name === "content-encoding"));
}

/** Adds a header or trailer. Returns `false` if the name or value is invalid. */
function addField(name: string, text: string, headers: OutgoingHttpHeaders, trailers: Record<string, string>): boolean {
  const value = name === "set-cookie" ? cookies(text) : encodeValue(text);
  const isTrailer = name.startsWith(TRAILER_PREFIX);
  const bare = isTrailer ? name.slice(TRAILER_PREFIX.length) : name;
  if (value === undefined || !isHeaderName(bare) || (isTrailer && FRAMING.has(bare))) return false;
  if (!isTrailer) headers[bare] = value;
  else if (typeof value === "string") trailers[bare] = value;
  return true;
}

function statusOf(text: string | undefined): number {
  return text !== undefined && /^[2-5]\d\d$/.test(text) ? Number(text) : 200;
}

/** Metadata has one cookie per line. */
function cookies(text: string): string[] | undefined {
  const values = text.split("\n").map(encodeValue);
  return values.every((value) => value !== undefined) ? values : undefined;
}
