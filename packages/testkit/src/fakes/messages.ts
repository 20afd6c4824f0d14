import {
  batchOf,
  type Delivery,
  isEndOfInput,
  Message,
  type MessageBatch,
  type MessageId,
  type Slab,
} from "@mqb/core/plugin";
import { slabBatch } from "@mqb/core/unstable";

export interface MessagesOptions {
  /** The number of the first message. Default: 0. */
  readonly from?: number;
  /** Pads each payload with dots to this length. */
  readonly bytes?: number;
  /** Adds the number as metadata `n`. Default: false. */
  readonly metadata?: boolean;
  readonly id?: (n: number) => MessageId;
}

/** Creates messages with the payloads `message 0`, `message 1`, and so on. */
export function messages(count: number, options: MessagesOptions = {}): Message[] {
  const { from = 0, bytes = 0, metadata = false, id } = options;
  return Array.from({ length: count }, (_, i) => {
    const n = from + i;
    const pairs = metadata ? new Map([["n", String(n)]]) : undefined;
    return new Message(`message ${n}`.padEnd(bytes, "."), pairs, id?.(n));
  });
}

/** The same messages as a batch of message objects. */
export function messageBatch(count: number, options?: MessagesOptions): MessageBatch {
  return batchOf(messages(count, options));
}

/** The same messages as a slab of newline-terminated payloads, as a file source returns them. */
export function lineBatch(count: number, options?: MessagesOptions): MessageBatch {
  return slabOf(messages(count, options));
}

/** Copies messages into one newline-separated slab, preserving IDs and metadata. */
export function slabOf(list: readonly Message[]): MessageBatch {
  const terminator = Buffer.from("\n");
  const starts = new Uint32Array(list.length);
  const ends = new Uint32Array(list.length);
  const parts: Uint8Array[] = [];
  let at = 0;
  let ambiguous = false;
  for (const [i, { payload }] of list.entries()) {
    starts[i] = at;
    ends[i] = at += payload.length;
    at += terminator.length;
    parts.push(payload, terminator);
    ambiguous ||= payload.includes(terminator[0]!);
  }
  const slab: Slab = { bytes: Buffer.concat(parts), starts, ends, ...(!ambiguous && { terminator }) };
  return slabBatch(slab, { id: (i) => list[i]!.id, metadata: (i) => list[i]!.metadata });
}

/** The payloads as strings. */
export function texts(batch: Iterable<Message>): string[] {
  return Array.from(batch, (message) => message.text());
}

/**
 * Converts the end of input into an empty delivery, for tests that read a draining source in a loop.
 * @example
 * const { batch } = await consumer.receive(100, signal).catch(emptyAtEnd);
 */
export function emptyAtEnd(error: unknown): Delivery {
  if (!isEndOfInput(error)) throw error;
  return { batch: batchOf([]), commit: async () => {} };
}
