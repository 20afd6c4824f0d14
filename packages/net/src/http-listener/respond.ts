import type { EventEmitter } from "node:events";
import { type OutgoingHttpHeaders, STATUS_CODES } from "node:http";
import { constants } from "node:http2";
import type { Duplex } from "node:stream";
import type { Request, Response } from "./protocol.ts";

const TEXT = "text/plain; charset=utf-8";
/** How long an unread request body is drained. */
const LINGER_MS = 2000;

/** Sends a plain-text response, unless the client has disconnected or a response has already started. */
export function respond(response: Response, status: number, text: string, headers: OutgoingHttpHeaders = {}): void {
  if (response.headersSent || response.writableEnded || isDisconnected(response)) return;
  const body = Buffer.from(text);
  response.writeHead(status, { "content-type": TEXT, "content-length": body.length, ...headers });
  response.end(body);
}

/**
 * Responds without reading the request body. The body is drained for up to two seconds so that the client receives the
 * response instead of a reset.
 */
export function respondEarly(
  request: Request,
  response: Response,
  status: number,
  text: string,
  headers?: OutgoingHttpHeaders,
): void {
  respond(response, status, text, headers);
  if (request.complete) return;
  request.resume();
  const linger = setTimeout(() => {
    // Close only this stream, not the HTTP/2 connection.
    if ("stream" in request) request.stream.close(constants.NGHTTP2_NO_ERROR);
    else request.destroy();
  }, LINGER_MS);
  linger.unref();
  request.once("close", () => clearTimeout(linger));
}

/** Responds to an upgrade request with an error and closes the connection. `headers` are complete lines. */
export function rejectUpgrade(socket: Duplex, status: number, text: string, headers: readonly string[] = []): void {
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    "Connection: close",
    `Content-Type: ${TEXT}`,
    `Content-Length: ${Buffer.byteLength(text)}`,
    ...headers,
  ];
  socket.end(`${head.join("\r\n")}\r\n\r\n${text}`, () => socket.destroy());
}

/** Whether the client has disconnected. `response.destroyed` misses HTTP/2 and pipelined HTTP/1 responses. */
export function isDisconnected(response: Response): boolean {
  if ("stream" in response) return response.stream?.destroyed ?? true;
  return response.destroyed || (response.req.socket?.destroyed ?? true);
}

/** Whether further writes would be buffered in memory. */
export function needsDrain(response: Response): boolean {
  return "stream" in response ? (response.stream?.writableNeedDrain ?? false) : response.writableNeedDrain;
}

/** The object that emits `close` for a response. An HTTP/2 response does not emit it after a reset HEAD request. */
export function closeEmitter(response: Response): EventEmitter {
  return "stream" in response ? response.stream : response;
}

/** Aborts the response after `ms` milliseconds without activity. */
export function setIdleTimeout(request: Request, response: Response, ms: number): void {
  if (!("stream" in response)) request.socket.setTimeout(ms);
  else {
    const { stream } = response;
    stream?.setTimeout(ms, () => stream.close(constants.NGHTTP2_CANCEL));
  }
}
