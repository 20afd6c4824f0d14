export { CODEC_NAMES, CODEC_SUFFIX, type CodecName, type Compressor, type Decompressor, sniffCodec } from "./codec.ts";
export { codecErrors } from "./errors.ts";
export { InputQueue } from "./input-queue.ts";
export { type DecompressionLimits, RATIO_EXEMPT_BYTES } from "./limits.ts";
export {
  type BlockCompressor,
  openBlockCompressor,
  openCompressor,
  openDecompressor,
  openPayloadCodec,
  requireCodec,
} from "./open.ts";
export type { PayloadCodec, Payloads } from "./payload-codec.ts";
