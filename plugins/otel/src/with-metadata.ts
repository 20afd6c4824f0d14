import { batchOf, Message, type MessageBatch, type Metadata } from "@mqb/core/plugin";
import { fieldsFrom, slabBatch } from "@mqb/core/unstable";

/** The batch with other metadata, which is made when somebody asks for it. Payloads and ids stay what they are. */
export function withMetadata(batch: MessageBatch, metadata: (index: number) => Metadata): MessageBatch {
  if (!batch.unsafeSlab) {
    return batchOf(Array.from(batch, (message, index) => new Message(message.payload, metadata(index), message.id)));
  }
  const known = new Array<Metadata | undefined>(batch.length);
  const of = (index: number): Metadata => (known[index] ??= metadata(index));
  return slabBatch(batch.unsafeSlab, { ...fieldsFrom(batch), metadata: of });
}
