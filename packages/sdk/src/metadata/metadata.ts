import {
  batchOf,
  inheritPositions,
  Message,
  type MessageBatch,
  type Metadata,
  SOURCE_PREFIX,
  savedKey,
} from "@mqb/core/plugin";
import { fieldsFrom, slabBatch } from "@mqb/core/unstable";

/** Returns the metadata that a sink writes: everything except the `mqb.src.*` keys. */
export function outgoingMetadata(metadata: Metadata): [name: string, value: string][] {
  const entries: [string, string][] = [];
  for (const entry of metadata) if (!entry[0].startsWith(SOURCE_PREFIX)) entries.push(entry);
  return entries;
}

/**
 * Like `outgoingMetadata`, for a sink that declares `savesMetadata`. It renames a key such as `mqb.kafka.topic` if a sender chose
 * its value, so that restoring the message cannot select a destination.
 */
export function savedMetadata(metadata: Metadata): [name: string, value: string][] {
  return outgoingMetadata(metadata).map(([name, value]) => [savedKey(metadata, name), value]);
}

/**
 * Replaces the metadata of each message for which `change` returns a value. For slab-backed batches, `change` is called
 * lazily, once per message.
 */
export function withMetadata(batch: MessageBatch, change: (index: number) => Metadata | undefined): MessageBatch {
  if (!batch.unsafeSlab) {
    const messages = Array.from(batch, (message, index) => replaceMetadata(message, change(index)));
    return inheritPositions(batchOf(messages), batch);
  }
  const cache = new Array<Metadata | undefined>(batch.length);
  const metadata = (index: number): Metadata => (cache[index] ??= change(index) ?? batch.metadata(index));
  return inheritPositions(slabBatch(batch.unsafeSlab, { ...fieldsFrom(batch), metadata }), batch);
}

function replaceMetadata(message: Message, metadata: Metadata | undefined): Message {
  return metadata ? new Message(message.payload, metadata, message.id) : message;
}
