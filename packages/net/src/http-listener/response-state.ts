import type { EventEmitter } from "node:events";
import { constants } from "node:http2";
import type { Request, Response } from "./protocol.ts";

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
