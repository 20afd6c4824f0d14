import { batchOf, fieldsFrom, type MessageBatch, slabBatch } from "../../message/batch.ts";
import { GrowingBuffer } from "../../message/buffers.ts";
import { Message } from "../../message/message.ts";
import { hasPayloadOrigins } from "../../message/payload-origin.ts";

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const EMPTY = new Uint8Array(0);
const MAX_SLAB_BYTES = 16 * 1024 * 1024;
/** Leaves room for line feeds, and for the characters that take more than one byte. */
const HEADROOM = 1.25;

/** A value that a handler has returned, with the id and metadata of the original. Its text is usually encoded only into a slab. */
export class JsonResult extends Message {
  readonly #text: string;
  #payload: Buffer | undefined;

  constructor(text: string, original: Message) {
    super(EMPTY, original.metadata, original.id);
    this.#text = text;
  }

  override get payload(): Uint8Array {
    return (this.#payload ??= Buffer.from(this.#text));
  }

  override text(): string {
    return this.#text;
  }
}

/** Copies messages into one slab, which later steps and sinks read faster than a list. Large payloads gain nothing from that. */
export function copyToSlab(results: readonly Message[]): MessageBatch {
  const list = batchOf(results);
  const size = results.reduce((sum, result) => sum + contentOf(result).length, 0);
  if (results.length < 2 || size > MAX_SLAB_BYTES || results.some(hasOrigin)) return list;

  const out = new GrowingBuffer(Math.ceil(size * HEADROOM));
  const starts = new Uint32Array(results.length);
  const ends = new Uint32Array(results.length);
  let areLines = true;

  for (let index = 0; index < results.length; index++) {
    const content = contentOf(results[index]!);
    starts[index] = out.length;
    if (typeof content === "string") out.text(content);
    else out.put(content);
    ends[index] = out.length;
    out.byte(LINE_FEED);
    areLines &&= typeof content === "string" || isLine(content);
  }

  const slab = { bytes: out.written(), starts, ends, ...(areLines && { terminator: Uint8Array.of(LINE_FEED) }) };

  // Keep the message objects, because an output step recognizes a retried message by its identity.
  return slabBatch(slab, { ...fieldsFrom(list), message: (index) => list.at(index) });
}

/** A copy of a decoded payload would not know the Avro or Protobuf that it came from. */
function hasOrigin(result: Message): boolean {
  return !(result instanceof JsonResult) && hasPayloadOrigins(result.payload.buffer);
}

/** Returns compact JSON, or any bytes. */
function contentOf(result: Message): string | Uint8Array {
  return result instanceof JsonResult ? result.text() : result.payload;
}

/** Whether a payload is read back unchanged from a file of lines. A sink checks that only in a slab without a terminator. */
function isLine(payload: Uint8Array): boolean {
  return payload.length > 0 && payload.at(-1) !== CARRIAGE_RETURN && !payload.includes(LINE_FEED);
}
