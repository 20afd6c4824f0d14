import type { GrowingBuffer } from "@mqb/sdk/unstable";

/**
 * Converts between JSON and the bytes that follow the schema id. Both functions append their result to `out`. They throw if the
 * input is invalid, and the caller then discards what they have appended.
 */
export interface Codec {
  /** Returns the full name of the Protobuf message or Avro record. */
  decode(body: Uint8Array, out: GrowingBuffer): string | undefined;
  encode(json: Uint8Array, out: GrowingBuffer, hints?: EncodeHints): void;
}

export interface EncodeHints {
  /** The type that the metadata names. A sender can set it, and a transform can make it stale. */
  readonly claimedType?: string | undefined;
  /** The type from which this process decoded exactly this JSON. */
  readonly decodedType?: string | undefined;
  /** The bytes from which this process decoded exactly this JSON, with the same schema. */
  readonly original?: Uint8Array | undefined;
}
