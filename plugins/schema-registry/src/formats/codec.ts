/** Converts between JSON and the bytes that follow the schema id. Both functions throw if the input is invalid. */
export interface Codec {
  decode(body: Uint8Array): Decoded;
  encode(json: Uint8Array, hints?: EncodeHints): Uint8Array;
}

export interface Decoded {
  readonly json: Uint8Array;
  /** The full name of the Protobuf message or Avro record. */
  readonly type?: string | undefined;
}

export interface EncodeHints {
  /** The type that the metadata names. A sender can set it, and a transform can make it stale. */
  readonly claimedType?: string | undefined;
  /** The type from which this process decoded exactly this JSON. */
  readonly decodedType?: string | undefined;
  /** The bytes from which this process decoded exactly this JSON, with the same schema. */
  readonly original?: Uint8Array | undefined;
}
