import { CODEC_NAMES, type DecompressionLimits, openPayloadCodec, type PayloadCodec, type Payloads } from "@mqb/codecs";
import { payloadsOf } from "@mqb/formats";
import {
  defineMiddleware,
  inputStage,
  type MessageBatch,
  type OpenContext,
  outputStage,
  type Rejection,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import { fieldsFrom, GrowingBuffer, type OnError, slabBatch } from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors } from "./errors.ts";

/** A portion ends with the payload that exceeds this size. */
const PORTION_BYTES = 32 * 1024 * 1024;
const MAX_DECOMPRESSED_BYTES = 100 * 1024 * 1024;
const MAX_RATIO = 1000;

const positive = (error: string) => z.int({ error }).min(1, { error });

/** The options of the `compression` middleware. */
const compressionSchema = z
  .strictObject({
    algorithm: z.enum(CODEC_NAMES).nullish().meta({
      default: "zstd",
      description: "The codec, which must match on both sides; `none` leaves payloads unchanged",
    }),
    max_decompressed_bytes: positive("expected a number of bytes, of at least 1")
      .nullish()
      .meta({
        default: MAX_DECOMPRESSED_BYTES,
        description: "Input: reject a payload whose decompressed size exceeds this",
        examples: [67_108_864],
        "x-mqb-side": "input",
      }),
    max_ratio: positive("expected an integer of at least 1").nullish().meta({
      default: MAX_RATIO,
      description:
        "Input: reject a payload whose decompressed size exceeds both 16 MiB and this multiple of its compressed size",
      "x-mqb-side": "input",
    }),
    on_error: z.enum(["fail", "drop"]).nullish().meta({
      default: "fail",
      description:
        "Input: action for an invalid or oversized payload: `fail` stops the route, `drop` drops the message with a warning",
      "x-mqb-side": "input",
    }),
  })
  .meta({
    "x-mqb-examples": [{ algorithm: "gzip" }],
    "x-mqb-order": [
      {
        side: "output",
        others: ["pack"],
        handles: "after",
        consequence: "each message is compressed alone, which saves less",
        level: "note",
      },
    ],
  });

/** The options before defaults are applied. */
export type CompressionConfig = z.input<typeof compressionSchema>;
type Settings = z.output<typeof compressionSchema>;

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly compression: CompressionConfig;
  }
}

export const compression = defineMiddleware({
  description: "Compresses each payload for a target, and decompresses it from a source",
  schema: compressionSchema,
  readOnly: true,
  commands: { role: "codec" },
  effects: () => ({ writes: { payload: ["payload"] } }),
  unsafeBufferReuse: true,
  outputCapabilities: (inner) => ({ ...inner, encodesPayloads: true }),
  input: inputStage(decompress),
  output: outputStage(compress),
});

async function compress(settings: Settings): Promise<Stage | undefined> {
  const algorithm = settings.algorithm ?? "zstd";
  if (algorithm === "none") return undefined;
  const codec = await openPayloadCodec(algorithm);
  return {
    async process(batch) {
      const { bytes, starts, ends } = await codec.compress(payloadsOf(batch));
      return { batch: slabBatch({ bytes, starts, ends }, fieldsFrom(batch), batch.shared) };
    },
  };
}

async function decompress(settings: Settings, { hasDeadLetter, accounting }: OpenContext): Promise<Stage | undefined> {
  const algorithm = settings.algorithm ?? "zstd";
  if (algorithm === "none") return undefined;
  const onError = settings.on_error ?? "fail";
  const options: DecompressOptions = {
    algorithm,
    codec: await openPayloadCodec(algorithm),
    limits: {
      maxBytes: settings.max_decompressed_bytes ?? MAX_DECOMPRESSED_BYTES,
      maxRatio: settings.max_ratio ?? MAX_RATIO,
    },
    onError,
    stopsAtInvalid: !hasDeadLetter && !accounting.requests?.responds && accounting.stopsAtInvalid(onError),
  };
  return { process: (batch, { max }) => decompressPortion({ batch, payloads: payloadsOf(batch), options }, 0, max) };
}

interface DecompressOptions {
  readonly algorithm: string;
  readonly codec: PayloadCodec;
  readonly limits: DecompressionLimits;
  readonly onError: OnError;
  /** An invalid payload stops the route, so the payloads after it are not needed. */
  readonly stopsAtInvalid: boolean;
}

interface Received {
  readonly batch: MessageBatch;
  readonly payloads: Payloads;
  readonly options: DecompressOptions;
}

/**
 * Decompresses up to `max` messages, starting at the index `from`. A batch that expands greatly is returned in portions, so
 * that memory use is bounded by the limits rather than by the input.
 */
function decompressPortion(received: Received, from: number, max: number): StageResult {
  const { batch, payloads } = received;
  const { algorithm, codec, limits, onError, stopsAtInvalid } = received.options;
  const limit = Math.min(batch.length, from + max);
  const out = new GrowingBuffer(Math.min(PORTION_BYTES, 4 * batch.byteLength));
  const indices = new Uint32Array(limit - from);
  const starts = new Uint32Array(limit - from);
  const ends = new Uint32Array(limit - from);
  const rejected: Rejection[] = [];
  let count = 0;
  let index = from;
  for (; index < limit && out.length < PORTION_BYTES; index++) {
    const mark = out.length;
    try {
      codec.decompress(payloads.bytes, payloads.starts[index]!, payloads.ends[index]!, limits, out);
    } catch (cause) {
      out.length = mark;
      rejected.push({ index, error: errors.UNREADABLE({ algorithm }, { cause }), onError });
      if (stopsAtInvalid) break;
      continue;
    }
    indices[count] = index;
    starts[count] = mark;
    ends[count] = out.length;
    count += 1;
  }
  const origins = count < batch.length ? indices.subarray(0, count) : undefined;
  const slab = { bytes: out.written(), starts: starts.subarray(0, count), ends: ends.subarray(0, count) };
  const next = (nextMax: number): StageResult => decompressPortion(received, index, nextMax);
  return {
    batch: slabBatch(slab, fieldsFrom(batch, origins), batch.shared),
    origins,
    rejected,
    rest: index < batch.length ? { from: index, next } : undefined,
  };
}
