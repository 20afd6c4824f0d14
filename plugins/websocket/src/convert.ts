import { isUtf8 } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { acceptMetadata, idFromText, Message, type MessageId, type Metadata, outgoingMetadata } from "@mqb/sdk";
import { addReceivedHeader, parsePlainJson } from "@mqb/sdk/unstable";
import * as z from "zod";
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

/**
 * WebSocket messages have no headers, so two mqb processes negotiate a link: an output offers this handshake header, and
 * a listener with `trust_metadata` repeats it. Each payload is then preceded by a text message with its id and metadata.
 */
export const LINK_HEADER = "mqb-link";
export const LINK_VERSION = "1";

const preambleSchema = z.strictObject({ id: z.string(), metadata: z.array(z.tuple([z.string(), z.string()])) });

/** Whether a handshake request offers a link, or its response accepts one. */
export function isLink({ headers }: IncomingMessage): boolean {
  return headers[LINK_HEADER] === LINK_VERSION;
}

/** Returns the text message that precedes a payload. */
export function toPreamble(id: MessageId, metadata: Metadata): Buffer {
  return Buffer.from(JSON.stringify({ id, metadata: outgoingMetadata(metadata) }));
}

/** Pairs the preambles of one connection with their payloads. */
export class LinkReader {
  private preamble: z.output<typeof preambleSchema> | undefined;

  /**
   * Returns the message that `data` completes, or `undefined` for a preamble.
   * @param own The listener's metadata, which takes precedence.
   * @throws If a preamble is invalid, or too large for the heap.
   */
  read(data: Buffer, own: Metadata): Message | undefined {
    const { preamble } = this;
    this.preamble = preamble ? undefined : preambleSchema.parse(parsePlainJson(data));
    if (!preamble) return undefined;

    const metadata = new Map<string, string>();
    for (const [name, value] of acceptMetadata(preamble.metadata, true)) addReceivedHeader(metadata, name, value);
    return new Message(data, new Map([...metadata, ...own]), idFromText(preamble.id));
  }
}
