import {
  ACCEPTED,
  defineMiddleware,
  failed,
  field,
  integer,
  type MessageBatch,
  type Metadata,
  type MiddlewareContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
  wrapPublisher,
} from "@mqb/sdk";
import { slabBatch } from "@mqb/sdk/unstable";
import * as z from "zod";
import { BenthosWriter, COUNT, FRAME_FORMATS, type Frame, type FrameWriter, MqbWriter } from "./pack-format.ts";
import { sendPortions } from "./portions.ts";

export const packSchema = z.strictObject({
  format: field(z.enum(FRAME_FORMATS), "mqb", {
    description:
      "Frame format: `mqb` preserves payload, id and metadata; `benthos_binary` only payloads, like `archive: binary` in Redpanda Connect.",
  }),
  max_messages: field(integer(1), 1000, { description: "Maximum number of messages per packed message." }),
  max_bytes: field(integer(1), 4 * 1024 * 1024, {
    description: "Maximum size of a packed message. A larger single message is packed alone.",
  }),
  drop_message_id: field(z.boolean(), false, {
    description: "Omit message ids, saving 16 bytes per message. The reader generates new ids.",
  }),
});

export type PackConfig = z.input<typeof packSchema>;
type PackSettings = z.output<typeof packSchema>;

export const pack = defineMiddleware({
  description: "Combines the messages of a batch into packed messages, which `unpack` restores",
  schema: packSchema,
  readOnly: true,
  effects: () => ({
    losesPositions: true,
    keepsBatches: true,
    writes: { "metadata:mqb.pack.count": ["generated"] },
    hazard: { reason: "may combine other messages on a replay", remedy: "remove it" },
  }),
  commands: { packs: true },
  output: (inner, settings, context) => packPublisher(inOrder(inner, context), settings),
  // One reply cannot serve several messages.
  outputCapabilities: (inner) => ({ ...inner, replies: false, savesMetadata: true }),
});

/** On an ordered route, sends one packed message at a time to a concurrent sink, which cannot see the keys inside them. */
function inOrder(publisher: Publisher, context: MiddlewareContext<OutputCapabilities>): Publisher {
  if (!context.keepsOrder || context.below.ordered) return publisher;
  const portions = { publisher, context, target: "the pack middleware", size: 1 };
  return wrapPublisher(publisher, { send: (frames, signal) => sendPortions(frames, portions, signal) });
}

/**
 * Sends packed messages. Each message gets the outcome of its frame; a message that cannot be packed fails permanently.
 */
export function packPublisher(inner: Publisher, settings: PackSettings): Publisher {
  return wrapPublisher(inner, {
    // The inner publisher receives a different batch.
    unsafePrepareSend() {},
    async send(batch, signal) {
      if (batch.length === 0) return undefined;
      const { packed, frameOf, rejections } = packBatch(batch, settings);
      const sent = packed.length > 0 ? await inner.send(packed, signal) : undefined;
      if (!sent && !rejections) return undefined;
      return Array.from(frameOf, (frame, index) =>
        frame === REJECTED ? failed(rejections!.get(index)) : memberOutcome(packed, sent?.[frame], frame),
      );
    },
  });
}

/** A reply is forwarded only for a frame with a single message, because it is ambiguous otherwise. */
function memberOutcome(packed: MessageBatch, outcome: Outcome = ACCEPTED, frame: number): Outcome {
  if (outcome.type !== "replied" || packed.metadata(frame).get(COUNT) === "1") return outcome;
  return ACCEPTED;
}

interface Packed {
  /** The packed messages, in one slab. */
  readonly packed: MessageBatch;
  /** The index of each message's frame, or `REJECTED`. */
  readonly frameOf: Int32Array;
  /** Errors of rejected messages, by index. */
  readonly rejections: ReadonlyMap<number, unknown> | undefined;
}

const REJECTED = -1;

/** Packs a batch in order, without per-message allocations. */
function packBatch(batch: MessageBatch, settings: PackSettings): Packed {
  const writer = writerFor(batch, settings);
  const { frames, frameOf } = splitIntoFrames(batch.length, writer, settings);
  let size = 0;
  for (const frame of frames) size += writer.sizeOf(frame);
  const bytes = Buffer.allocUnsafe(size);
  const starts = new Uint32Array(frames.length);
  const ends = new Uint32Array(frames.length);
  let at = 0;
  for (const [index, frame] of frames.entries()) {
    starts[index] = at;
    at = writer.write(frame, bytes, at);
    ends[index] = at;
  }
  return { packed: countedBatch({ bytes, starts, ends }, frames), frameOf, rejections: writer.rejections };
}

function splitIntoFrames(length: number, writer: FrameWriter, { max_messages, max_bytes }: PackSettings) {
  const frames: Frame[] = [];
  const frameOf = new Int32Array(length).fill(REJECTED);
  let frame: Frame | undefined;
  for (let index = 0; index < length; index++) {
    if (writer.rejections?.has(index)) continue;
    const bytes = writer.recordBytes(index);
    const metadataBytes = writer.metadataBytes(index);
    const fits =
      frame && frame.count < max_messages && frame.bytes + frame.metadataBytes + bytes + metadataBytes <= max_bytes;
    if (!fits) {
      frame = { from: index, to: index, count: 0, bytes: 0, metadataBytes: 0, withMetadata: 0 };
      frames.push(frame);
    }
    frame!.to = index + 1;
    frame!.count += 1;
    frame!.bytes += bytes;
    frame!.metadataBytes += metadataBytes;
    if (metadataBytes > 0) frame!.withMetadata += 1;
    frameOf[index] = frames.length - 1;
  }
  return { frames, frameOf };
}

function countedBatch(slab: Parameters<typeof slabBatch>[0], frames: readonly Frame[]): MessageBatch {
  const [first] = frames;
  if (first && frames.every((frame) => frame.count === first.count))
    return slabBatch(slab, undefined, countMetadata(first));
  return slabBatch(slab, { metadata: (index) => countMetadata(frames[index]!) });
}

function countMetadata({ count }: Frame): Metadata {
  return new Map([[COUNT, String(count)]]);
}

function writerFor(batch: MessageBatch, { format, drop_message_id }: PackSettings): FrameWriter {
  return format === "mqb" ? new MqbWriter(batch, !drop_message_id) : new BenthosWriter(batch);
}
