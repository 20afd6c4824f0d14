import { isUtf8 } from "node:buffer";
import type { Message, Metadata } from "@mqb/sdk";
import type { WebSocketSettings } from "./config.ts";

export const MESSAGE_TYPE = "ws_message_type";

/** Payload bytes that a source buffers before it pauses reading. */
export const MAX_BUFFERED_BYTES = 4 * 1024 * 1024;

/** A message and the connection that its reply goes to. */
export interface Received {
  readonly message: Message;
  readonly peer: { reply(message: Message): boolean };
}

export function toMessage({ message }: Received, { config }: { readonly config: WebSocketSettings }): Message {
  return config.execution_mode === "direct_only" ? message.with({ metadata: { correlation_id: message.id } }) : message;
}

/** Creates the metadata of a connection's text and binary messages once. */
export function frameMetadata(entries: readonly (readonly [string, string])[]): (binary: boolean) => Metadata {
  const [text, bytes] = ["text", "binary"].map((type) => new Map([[MESSAGE_TYPE, type], ...entries]));
  return (binary) => (binary ? bytes! : text!);
}

/** The arguments of `WebSocket.send`. */
export type Frame = readonly [payload: Uint8Array, options: { readonly binary: boolean }];

export const TEXT = { binary: false };
const BINARY = { binary: true };

/** Uses a text frame unless the metadata requests binary or the payload is not UTF-8, which RFC 6455 forbids in text. */
export function toFrame(payload: Uint8Array, metadata: Metadata): Frame {
  return [payload, metadata.get(MESSAGE_TYPE) === "binary" || !isUtf8(payload) ? BINARY : TEXT];
}
