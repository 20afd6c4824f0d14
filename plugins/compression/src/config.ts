import { CODEC_NAMES } from "@mqb/codecs";
import * as z from "zod";

export const MAX_DECOMPRESSED_BYTES = 100 * 1024 * 1024;
export const MAX_RATIO = 1000;

const positive = (error: string) => z.int({ error }).min(1, { error });

/** The options of the `compression` middleware. */
export const compressionSchema = z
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

declare module "@mqb/sdk" {
  interface MiddlewareConfigs {
    readonly compression: CompressionConfig;
  }
}
