import {
  ACK,
  asBuffer,
  defineMiddleware,
  type Disposition,
  field,
  type InputCapabilities,
  inputStage,
  integer,
  type MessageBatch,
  type MiddlewareContext,
  type Rejection,
  type Stage,
  type StageCall,
  type StageResult,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors } from "../errors.ts";
import { FRAME_FORMATS } from "../pack-format.ts";
import { BenthosReader } from "./benthos-reader.ts";
import type { FrameReader } from "./frame-reader.ts";
import { MqbReader } from "./mqb-reader.ts";
import { FramePortions, type Frames } from "./portions.ts";

/** Number of frames to request until the average frame size is known. */
const INITIAL_FRAMES = 16;

export const unpackSchema = z.strictObject({
  format: field(z.enum(FRAME_FORMATS), "mqb", { description: "Frame format; must match the sender's." }),
  max_messages: integer(0)
    .nullish()
    .meta({
      description:
        "Reject a packed message that contains more messages than this. By default, only its size limits the count.",
      examples: [100_000],
    }),
  on_error: field(z.enum(["fail", "drop"]), "fail", {
    description:
      "Action for an invalid packed message or one over `max_messages`: `fail` stops the route, `drop` drops all of it with a warning.",
  }),
});

export type UnpackConfig = z.input<typeof unpackSchema>;
export type UnpackSettings = z.output<typeof unpackSchema>;

export const unpack = defineMiddleware({
  description: "Restores the messages that `pack` combined",
  schema: unpackSchema,
  readOnly: true,
  commands: { role: "split", packs: true },
  effects: () => ({
    writes: {
      payload: ["payload"],
      metadata: ["payload"],
      // A packed message may omit the ids.
      id: ["generated"],
      position: ["generated"],
    },
  }),
  restoresMetadata: true,
  input: inputStage((settings: UnpackSettings, context) => new Unpacker(settings, context)),
  inputCapabilities: (inner, { format }) => ({
    ...inner,
    // A packed message has one reply and one position for all of its messages.
    replies: false,
    positions: "none",
    stableIds: inner.stableIds && format === "mqb",
  }),
});

/** Unpacks frames into batches of the requested size. A batch is validated before any of its messages is returned. */
class Unpacker implements Stage {
  private readonly settings: UnpackSettings;
  private readonly context: MiddlewareContext<InputCapabilities>;
  private readonly reader: FrameReader;
  /** Average number of messages per frame in the last batch. */
  private perFrame: number | undefined;

  constructor(settings: UnpackSettings, context: MiddlewareContext<InputCapabilities>) {
    this.settings = settings;
    this.context = context;
    this.reader = readerFor(settings.format);
  }

  /** Requests only enough frames to fill the batch, because buffered frames do not count against the in-flight limit. */
  beforeRead({ max }: StageCall): number {
    if (this.perFrame === undefined) return Math.min(max, INITIAL_FRAMES);
    return Math.max(1, Math.floor(max / this.perFrame));
  }

  process(batch: MessageBatch, { max }: StageCall): StageResult {
    const { accounting, below } = this.context;
    const onError = this.settings.on_error;
    const counts = new Uint32Array(batch.length);
    const frames = { ...toContiguous(batch), counts, trusted: !below.untrusted };
    const rejected: Rejection[] = [];
    let total = 0;
    let nonEmpty = 0;
    let empty = 0;
    for (let index = 0; index < batch.length; index++) {
      try {
        const count = this.validateFrame(frames, index);
        counts[index] = count;
        total += count;
        if (count > 0) nonEmpty += 1;
        else empty += 1;
      } catch (cause) {
        rejected.push({ index, error: errors.UNPACK_FAILED({}, { cause }), onError });
        if (!this.context.hasDeadLetter && accounting.stopsAtInvalid(onError)) break;
      }
    }
    // Counted before they are returned, so that a stop accounts for the messages that are still buffered.
    accounting.settle("filtered", empty);
    accounting.receive(total - nonEmpty);
    this.perFrame = Math.max(1, total / batch.length);

    // Only a frame with a single message can carry a reply.
    const forFrame = (disposition: Disposition, frame: number): Disposition =>
      disposition.type === "reply" && counts[frame] !== 1 ? ACK : disposition;
    return {
      ...new FramePortions(frames, total, rejected, this.reader).next(max),
      onCommit: (dispositions) => dispositions?.map(forFrame),
      onCommitPart: (dispositions) => dispositions.map((given, frame) => given && forFrame(given, frame)),
    };
  }

  /** Validates one frame and returns its message count. */
  private validateFrame({ bytes, starts, ends }: Frames, index: number): number {
    const { reader } = this;
    const { format, max_messages: limit } = this.settings;
    const end = ends[index]!;
    reader.open(bytes, starts[index]!, end);
    if (limit != null && reader.count > limit) throw errors.UNPACK_TOO_MANY({ count: reader.count, limit });
    for (let i = 0; i < reader.count; i++) reader.next();
    if (reader.at !== end) {
      const reason = `${end - reader.at} bytes follow the last message`;
      throw errors.UNPACK_MALFORMED({ format, reason, offset: reader.at - starts[index]! });
    }
    return reader.count;
  }
}

/** Returns the payloads in one buffer, copying them unless they are a slab. */
function toContiguous(batch: MessageBatch): Omit<Frames, "counts" | "trusted"> {
  if (batch.unsafeSlab) return batch.unsafeSlab;
  const starts = new Uint32Array(batch.length);
  const ends = new Uint32Array(batch.length);
  const single = batch.length === 1 ? batch.payload(0) : undefined;
  if (single) {
    ends[0] = single.length;
    return { bytes: asBuffer(single), starts, ends };
  }
  const bytes = Buffer.allocUnsafe(batch.byteLength);
  let at = 0;
  for (let index = 0; index < batch.length; index++) {
    const payload = batch.payload(index);
    bytes.set(payload, at);
    starts[index] = at;
    at += payload.length;
    ends[index] = at;
  }
  return { bytes, starts, ends };
}

function readerFor(format: UnpackSettings["format"]): FrameReader {
  return format === "mqb" ? new MqbReader() : new BenthosReader();
}
