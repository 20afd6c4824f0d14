import type { IncomingMessage } from "node:http";
import { acceptMetadata, idFromText, Message, type MessageId, type Metadata, outgoingMetadata } from "@mqb/sdk";
import * as z from "zod";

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
   * @throws If a preamble is invalid.
   */
  read(data: Buffer, own: Metadata): Message | undefined {
    const { preamble } = this;
    this.preamble = preamble ? undefined : preambleSchema.parse(JSON.parse(data.toString()));
    if (!preamble) return undefined;
    return new Message(data, new Map([...acceptMetadata(preamble.metadata, true), ...own]), idFromText(preamble.id));
  }
}
