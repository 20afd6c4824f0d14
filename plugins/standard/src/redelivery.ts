import { createHash } from "node:crypto";
import { asBuffer, type MessageBatch, type Metadata, SOURCE_PREFIX } from "@mqb/sdk";
import { DEAD_LETTER } from "@mqb/sdk/commands";

/** Source metadata that is not a position: request credentials, sender marks and the subject. */
const NON_POSITION_KEYS = /^mqb\.src\.(?:http_|received\.|nats_subject$)/;

/** The metadata that identifies a message's position in its source. */
export function positionOf(metadata: Metadata): [string, string][] {
  return [...metadata].filter(([name]) => name.startsWith(SOURCE_PREFIX) && !NON_POSITION_KEYS.test(name));
}

/**
 * Identifies a message across redeliveries by its payload and its source position, or else its id. A dead letter that is
 * read as input has a different key, because it carries the time of its failure.
 */
export function redeliveryKey(batch: MessageBatch, index: number): string {
  const metadata = batch.metadata(index);
  const position = positionOf(metadata);
  const identity = position.length > 0 ? JSON.stringify(position.sort()) : batch.id(index);
  const payload = createHash("sha1")
    .update(asBuffer(batch.payload(index)))
    .digest("base64");
  return `${identity} ${metadata.get(DEAD_LETTER.time) ?? ""} ${payload}`;
}
