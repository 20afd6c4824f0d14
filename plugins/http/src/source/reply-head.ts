import type { OutgoingHttpHeaders } from "node:http";
import type { Request } from "@mqb/net/http-listener";
import { type Message, SOURCE_PREFIX } from "@mqb/sdk";
import { encodeValue, FRAMING, isHeaderName, STATUS, TRAILER_PREFIX } from "../wire/headers.ts";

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
  const requestMetadata = received.metadata;
  let trailers: Record<string, string> | undefined;
  let chunked = false;
  for (const [key, text] of metadata) {
    const name = key.toLowerCase();
    if (name === "transfer-encoding") chunked ||= /chunked/i.test(text) && requestMetadata.get(key) !== text;
    if (name.startsWith(SOURCE_PREFIX) || FRAMING.has(name) || name === STATUS) continue;
    if (name !== CONTENT_TYPE && requestMetadata.get(key) === text) {
      if (options.omitsRequestHeaders || (options.wasDecoded && name === "content-encoding")) continue;
    }
    const value = name === "set-cookie" ? cookies(text) : encodeValue(text);
    const isTrailer = name.startsWith(TRAILER_PREFIX);
    const bare = isTrailer ? name.slice(TRAILER_PREFIX.length) : name;
    if (value === undefined || !isHeaderName(bare) || (isTrailer && FRAMING.has(bare))) {
      options.dropped(key);
      continue;
    }
    if (!isTrailer) headers[bare] = value;
    else if (typeof value === "string") (trailers ??= Object.create(null) as Record<string, string>)[bare] = value;
  }
  const status = statusOf(metadata.get(STATUS));
  // A reply with an explicit status gets no default content type.
  if (!(CONTENT_TYPE in headers) && !metadata.has(STATUS)) headers[CONTENT_TYPE] = OCTET_STREAM;
  const bodyless = status === 204 || status === 304 || request.method === "HEAD";
  // Trailers require a chunked body.
  if (bodyless || (request.httpVersionMajor === 1 && request.httpVersionMinor < 1)) trailers = undefined;
  const streams = chunked || trailers !== undefined || /^text\/event-stream\b/i.test(String(headers[CONTENT_TYPE]));
  return { status, headers, streams, bodyless, trailers };
}

function statusOf(text: string | undefined): number {
  return text !== undefined && /^[2-5]\d\d$/.test(text) ? Number(text) : 200;
}

/** Metadata has one cookie per line. */
function cookies(text: string): string[] | undefined {
  const values = text.split("\n").map(encodeValue);
  return values.every((value) => value !== undefined) ? values : undefined;
}
