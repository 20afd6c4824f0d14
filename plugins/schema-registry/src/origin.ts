import { type PayloadOrigin, payloadOrigin } from "@mqb/sdk/unstable";

/** The metadata key for the full name of a decoded Protobuf message or Avro record. */
export const TYPE_KEY = "mqb.schema.type";

/**
 * What a JSON payload was decoded from. Both binary formats have several encodings of one value, so only the original
 * bytes are certain to be the same.
 *
 * It is attached to the payload's memory rather than to the metadata: a sender cannot forge it, a transform drops it
 * with the payload that it replaces, and no sink can leak a field that was removed.
 */
export interface Origin extends PayloadOrigin {
  /** The schema's id or GUID. */
  readonly id: number | string;
  /** Identifies the schema's content, because an id means another schema in another registry. */
  readonly fingerprint: string;
  readonly type: string | undefined;
  /** Returns the original bytes after the schema id. */
  body(): Uint8Array;
}

/** The part of an origin that messages share. */
export type DecodedType = Omit<Origin, "body">;

export function originOf(payload: Uint8Array): Origin | undefined {
  return payloadOrigin(payload) as Origin | undefined;
}
