import { isUtf8 } from "node:buffer";
import type { Metadata } from "@mqb/sdk";

export const MESSAGE_TYPE = "ws_message_type";

/** The arguments of `WebSocket.send`. */
export type Frame = readonly [payload: Uint8Array, options: { readonly binary: boolean }];

const TEXT = { binary: false };
const BINARY = { binary: true };

/** Uses a text frame unless the metadata requests binary or the payload is not UTF-8, which RFC 6455 forbids in text. */
export function toFrame(payload: Uint8Array, metadata: Metadata): Frame {
  return [payload, metadata.get(MESSAGE_TYPE) === "binary" || !isUtf8(payload) ? BINARY : TEXT];
}
