import { asBuffer, idFromText, Message, outgoingMetadata } from "@mqb/sdk";
import * as z from "zod";
import type { Entry } from "./client.ts";
import { pigeonholeErrors } from "./errors.ts";

const headerSchema = z.object({ id: z.string(), metadata: z.array(z.tuple([z.string(), z.string()])) });

/** Encodes a message as one line of JSON with the id and metadata, followed by the unchanged payload. */
export function toBytes(message: Message): Uint8Array {
  const header = JSON.stringify({ id: message.id, metadata: outgoingMetadata(message.metadata) });
  return Buffer.concat([Buffer.from(`${header}\n`), message.payload]);
}

/** The inverse of `toBytes`. */
export function toMessage({ name, bytes }: Entry): Message {
  const headerEnd = bytes.indexOf(0x0a) + 1;
  try {
    const { id, metadata } = headerSchema.parse(JSON.parse(asBuffer(bytes).toString("utf8", 0, headerEnd)));
    return new Message(bytes.subarray(headerEnd), new Map(metadata), idFromText(id));
  } catch (cause) {
    throw pigeonholeErrors.INVALID_FILE({ name }, { cause });
  }
}
